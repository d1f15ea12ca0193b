# What a person needs; CI is .ci/run.

.PHONY: build deb test race lint fuzz e2e upgrade compat compat-record planted models demo ci chaos console clients screenshots recording

# The same build flags as in CI, so that both use one build cache.
GO = . .ci/env && go

build:
	$(GO) build -ldflags "-X 'raftbank/internal/support/buildinfo.linked=$$(packaging/commit.sh)'" -o raftbank ./cmd/raftbank

# The Debian package, into this directory.
deb:
	packaging/deb.sh

test:
	$(GO) test ./...

race:
	. .ci/env && go_test_race -timeout 20m ./...

lint:
	$(GO) vet ./...
	$(GO) test -count=1 ./lab/tidy

fuzz:
	$(GO) test -run '^$$' -fuzz '^$(NAME)$$' -fuzztime 60s $(PKG)

e2e:
	$(GO) test -tags e2e -count=1 -timeout 15m ./lab/suites/e2e/...

# UPGRADE="-pace 1m" for a long one.
upgrade:
	$(GO) test -tags upgrade -count=1 -timeout 0 -v ./lab/suites/upgrade $(UPGRADE)

compat:
	$(GO) test -tags compat -count=1 -timeout 70m ./lab/suites/compat

# Adds a release to the compatibility suite: make compat-record COMMIT=1a2b3c4
compat-record:
	$(GO) test -tags compat -count=1 -timeout 30m -v -run TestRecord ./lab/suites/compat -record $(or $(COMMIT),$(error name the release: COMMIT=...))
	$(GO) test -tags clients -count=1 -run TestSDKKeepsReleasedNames ./lab/suites/clients -record

# Checks the console's JavaScript, and presses every button in Chromium.
console:
	internal/frontend/console/lint/run
	$(GO) test -tags browser -count=1 -timeout 30m ./lab/suites/browser

# The HTTP API through generated clients, and schemathesis.
clients:
	$(GO) test -tags clients -count=1 -timeout 60m ./lab/suites/clients

# The documents' pictures of the console, from a running demo. They use the font Inter if it is installed.
screenshots:
	$(GO) test -tags browser -count=1 -run TestPictures ./lab/suites/browser -pictures $(CURDIR)/docs/pictures

# docs/recording.html: the six scenes of the page Consensus, from a running demo. It needs Chromium.
recording:
	$(GO) test -tags browser -count=1 -run TestRecord ./lab/suites/browser -recording $(CURDIR)/docs/recording.html

# Faults for five minutes; CHAOS="-duration 2h -seed 7" for more, or the same again.
chaos:
	$(GO) test -tags chaos -count=1 -timeout 0 -v ./lab/suites/chaos $(CHAOS)

# Measures every planted bug's budget of seeds again. ".ci/run full planted" only checks them.
planted:
	$(GO) run ./cmd/raftlab planted --record lab/planted/mutations

models:
	models/run.sh

demo:
	$(GO) run ./cmd/raftbank demo

ci:
	.ci/run
