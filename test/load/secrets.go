package load

import (
	"context"
	"fmt"
	"time"

	authentication "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	client "k8s.io/client-go/kubernetes/typed/core/v1"
)

// secret writes a Secret anew and reads it over another connection: what one API server encrypts every other has to read.
func (w *worker) secret(ctx context.Context, round int) error {
	ctx, cancel := w.bounded(ctx)
	defer cancel()
	secrets := w.core.Secrets(w.options.Namespace)
	value := fmt.Sprint(round)
	object := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: w.name}, StringData: map[string]string{field: value}}
	write := func() error { _, err := secrets.Update(ctx, object, metav1.UpdateOptions{}); return err }
	if round == 1 {
		write = func() error { _, err := secrets.Create(ctx, object, metav1.CreateOptions{}); return err }
	}
	if err := write(); err != nil {
		return err
	}
	stands, err := w.beside.Secrets(w.options.Namespace).Get(ctx, w.name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	if got := string(stands.Data[field]); got != value {
		return w.wrong("the Secret holds %q and not %q", got, value)
	}
	return nil
}

// account is whose tokens are made; every namespace gets it a moment after it is there.
const account = "default"

// token has one API server make a token, and another one say whose it is.
func (w *worker) token(ctx context.Context, _ int) error {
	ctx, cancel := w.bounded(ctx)
	defer cancel()
	lasts := int64(10 * time.Minute / time.Second)
	made, err := w.core.ServiceAccounts(w.options.Namespace).CreateToken(ctx, account, &authentication.TokenRequest{
		Spec: authentication.TokenRequestSpec{ExpirationSeconds: &lasts},
	}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	review := authentication.TokenReview{Spec: authentication.TokenReviewSpec{Token: made.Status.Token}}
	if err := w.beside.RESTClient().Post().AbsPath("/apis/authentication.k8s.io/v1/tokenreviews").Body(&review).Do(ctx).Into(&review); err != nil {
		return err
	}
	if !review.Status.Authenticated {
		return w.wrong("a token that was made a moment ago is nobody's: %s", review.Status.Error)
	}
	return nil
}

// metrics asks for those of nodes, which an API server passes on to metrics-server.
func (w *worker) metrics(ctx context.Context, _ int) error {
	ctx, cancel := w.bounded(ctx)
	defer cancel()
	return w.core.RESTClient().Get().AbsPath("/apis/metrics.k8s.io/v1beta1/nodes").Do(ctx).Error()
}

// wrong counts an answer that came and does not say what it has to.
func (w *worker) wrong(format string, args ...any) error {
	err := fmt.Errorf(format, args...)
	w.tally.fail(Failure{Client: w.name, At: time.Now(), Err: err})
	return err
}

// awaitAccount waits until tokens can be made.
func (l *Load) awaitAccount(ctx context.Context, core client.CoreV1Interface) error {
	for deadline := time.Now().Add(l.options.Timeout); ; {
		_, err := core.ServiceAccounts(l.options.Namespace).Get(ctx, account, metav1.GetOptions{})
		if err == nil || !apierrors.IsNotFound(err) || time.Now().After(deadline) {
			return err
		}
		time.Sleep(l.options.Pause)
	}
}
