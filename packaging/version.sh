#!/bin/sh
# Prints the version that the programs of build.sh report, without building them. COMMIT has the
# same meaning as there.
set -eu
cd "$(dirname "$0")/.."
commit=${COMMIT:-$(packaging/commit.sh)}
GOOS=$(go env GOHOSTOS) GOARCH=$(go env GOHOSTARCH) CGO_ENABLED=0 \
  go run -trimpath -buildvcs=false -tags packaged \
  -ldflags="-X 'raftbank/internal/support/buildinfo.linked=$commit'" ./packaging/version
