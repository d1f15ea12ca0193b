# What a person needs; CI is .ci/run.

.PHONY: build deb test race lint fuzz e2e upgrade compat compat-record planted models demo bench ci chaos console clients screenshots

build:
	go build -ldflags "-X 'raftbank/internal/support/buildinfo.linked=$$(packaging/commit.sh)'" -o raftbank ./cmd/raftbank

# The Debian package, into this directory.
deb:
	packaging/deb.sh

test:
	go test ./...

race:
	go test -race ./...

lint:
	go vet ./...
	go test -count=1 ./lab/tidy

fuzz:
	go test -run '^$$' -fuzz '^$(NAME)$$' -fuzztime 60s $(PKG)

e2e:
	go test -tags e2e -count=1 -timeout 15m ./lab/e2e/...

# UPGRADE="-pace 1m" for a long one.
upgrade:
	go test -tags upgrade -count=1 -timeout 0 -v ./lab/upgrade $(UPGRADE)

compat:
	go test -tags compat -count=1 -timeout 20m ./lab/compat

# Adds a release to the compatibility suite: make compat-record COMMIT=1a2b3c4
compat-record:
	go test -tags compat -count=1 -timeout 30m -v -run TestRecord ./lab/compat -record $(or $(COMMIT),$(error name the release: COMMIT=...))

# Checks the console's JavaScript, and presses every button in Chromium.
console:
	internal/frontend/console/lint/run
	go test -tags browser -count=1 -timeout 10m ./lab/browser

# The HTTP API through generated clients, and schemathesis.
clients:
	go test -tags clients -count=1 -timeout 10m ./lab/clients

# The documents' pictures of the console, from a running demo. They use the font Inter if it is installed.
screenshots:
	go test -tags browser -count=1 -run TestPictures ./lab/browser -pictures $(CURDIR)/docs/pictures

# Faults for five minutes; CHAOS="-duration 2h -seed 7" for more, or the same again.
chaos:
	go test -tags chaos -count=1 -timeout 0 -v ./lab/chaos $(CHAOS)

# Plants every bug in turn and looks for the first seed that catches it; CI replays what this writes.
planted:
	go run ./cmd/raftlab planted --record lab/sim/testdata/planted.txt

models:
	models/run.sh

demo:
	go run ./cmd/raftbank demo

bench:
	go run ./cmd/raftlab bench suite --quick --runs 1

ci:
	.ci/run
