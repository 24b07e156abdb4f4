# Everything a person or CI types. Tools that are not Debian packages are built once into .cache/tools.

export CGO_ENABLED ?= 0
TOOLS := $(CURDIR)/.cache/tools
export PATH := $(TOOLS):$(PATH)

.PHONY: build demo lab test e2e machines controlplane rotations image kubernetes crash bench lint golden tools

build: ## build hardway and hardway-lab into bin/
	go build -trimpath -o bin/ ./cmd/...

demo: build ## the main job on three hosts on this machine; KEEP=1 leaves them running
	./test/demo.sh $(if $(KEEP),--keep)

LAB ?= .lab
lab: build ## six machines with the real systemd, as containers, and Kubernetes for them; in LAB=.lab
	./test/lab.sh $(LAB)

TEST ?= . # which tests, as `go test -run` takes it
test: tools ## every test that needs no machines
	go vet ./...
	go test -timeout 30m -run '$(strip $(TEST))' ./...

CRASHED ?= . # which commands, as `go test -run` takes it
crash: tools ## kill and cut hardway at every point of its commands, and run it again; `make test` tries a sample of them
	go test -count 1 -timeout 180m -v ./test/crash -every -run '$(strip $(CRASHED))'

tools: ## install what the tests need, or say what is missing
	./test/install-tools.sh $(TOOLS)

E2E ?= ^Test(Machines|ControlPlane|Rotations) # which tests, as `go test -run` takes it
e2e: tools ## the three below, one after the other; builds the real Kubernetes first
	./test/install-docker.sh
	go vet -tags e2e ./test
# go test prints what was measured, too, where it is in the directory of the tests.
	HARDWAY_KUBERNETES=$$(./test/kubernetes/build.sh) && export HARDWAY_KUBERNETES && \
	  HARDWAY_ADDONS=$$(./test/kubernetes/addons/build.sh) && export HARDWAY_ADDONS && \
	  HARDWAY_PREVIOUS=$$(./test/kubernetes/previous/build.sh) && export HARDWAY_PREVIOUS && \
	  cd test && go test -tags e2e -count 1 -timeout 180m -run '$(strip $(E2E))'

machines: ## whole clusters on machines: brought up, broken, mended, taken off again
	$(MAKE) e2e E2E=^TestMachines

controlplane: ## the same Kubernetes without machines: API servers and etcd rolled, put back and brought back under load
	$(MAKE) e2e E2E=^TestControlPlane

rotations: ## everything that a cluster trusts, exchanged under load, each stage killed at every step and run again
	$(MAKE) e2e E2E=^TestRotations

kubernetes: ## build the real Kubernetes, etcd and add-ons that end-to-end tests run, once: minutes the first time
	./test/kubernetes/build.sh
	./test/kubernetes/addons/build.sh
	./test/kubernetes/previous/build.sh

ROUNDS ?= 15 # how often each comparison is repeated: five take a quarter of an hour
bench: build tools ## ours, the others' and the physical limit, side by side in one run
	./test/install-tools.sh --bench $(TOOLS)
	./test/install-docker.sh
	kubernetes=$$(./test/kubernetes/build.sh) && HARDWAY_ADDONS=$$(./test/kubernetes/addons/build.sh) && export HARDWAY_ADDONS && \
	  PATH="$$PATH:$$kubernetes" go run ./test/bench -rounds $(strip $(ROUNDS))

image: build ## hardway as an image for jobs inside of a cluster: IMAGE=hardway:latest
	docker build --tag $(or $(IMAGE),hardway:latest) .

lint: ## gofmt, go vet and the linters of .golangci.yml
	cd test/lint && go build -o $(TOOLS)/golangci-lint github.com/golangci/golangci-lint/v2/cmd/golangci-lint
	golangci-lint run ./...

golden: ## record the golden files anew; the run fails on purpose, so that recording cannot be left on
	-go test ./controlplane ./haproxy ./etcd ./worker -record
	-go test ./test -run Readme -record
	git status --short
