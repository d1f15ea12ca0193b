#!/bin/sh
# Builds programs into DIR/usr/bin, and collects the licences of everything they contain:
#   packaging/build.sh DIR [PROGRAM...]
# The default program is raftbank. GOARCH selects another architecture. COMMIT, in the form that
# commit.sh prints, names the commit of a tree that cannot identify it.
set -eu
mkdir -p "$1/usr/bin" "$1/usr/share/doc/raftbank"
out=$(cd "$1" && pwd)
cd "$(dirname "$0")/.."
shift
programs=$(printf './cmd/%s ' "${@:-raftbank}")
commit=${COMMIT:-$(packaging/commit.sh)}
[ -n "$commit" ] || echo "warning: this tree is neither a git clone nor made by git archive, so the version will not name a commit" >&2

# Without cgo the programs are static. The other flags make the bytes the same for a clone, with or
# without tags, and for an archive.
CGO_ENABLED=0 go build -trimpath -buildvcs=false -tags packaged \
  -ldflags="-s -X 'raftbank/internal/support/buildinfo.linked=$commit'" -o "$out/usr/bin/" $programs

# A replacement without a version is a folder of this repository, which LICENSE covers.
contains='{{with .Module}}{{if not (or .Main (and .Replace (not .Replace.Version)))}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}'
{
  cat LICENSE
  { go env GOVERSION GOROOT | xargs echo Go && CGO_ENABLED=0 go list -buildvcs=false -deps -f "$contains" $programs; } | LC_ALL=C sort -u | while read -r name version dir; do
    files=$(find "$dir" -maxdepth 1 -type f \( -iname 'licen[cs]e*' -o -iname 'copying*' -o -iname 'notice*' \) | LC_ALL=C sort)
    [ -n "$files" ] || { echo "$name has no licence in $dir" >&2; exit 1; }
    printf '\n\n======== This software contains %s %s, under the following licence:\n\n' "$name" "$version"
    cat $files
  done
} >"$out/usr/share/doc/raftbank/licences"
