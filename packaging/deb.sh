#!/bin/sh
# Builds the Debian package: packaging/deb.sh [ARCH [DIR]]. ARCH is amd64, arm64 or any other
# architecture that has the same name in Go and Debian. It needs Go, dpkg-deb, and a git clone or a
# tree made by git archive. The same commit and tools give the same bytes.
# COMMIT has the same meaning as in build.sh.
set -eu
arch=${1:-$(dpkg --print-architecture)}
out=$(cd "${2:-.}" && pwd)
cd "$(dirname "$0")/.."
umask 022
COMMIT=${COMMIT:-$(packaging/commit.sh)}
if [ -z "$COMMIT" ]; then
  echo "cannot determine the package's version: build it in a git clone, or in a tree made by git archive" >&2
  exit 1
fi
SOURCE_DATE_EPOCH=$(echo "$COMMIT" | cut -d ' ' -f 2)
export COMMIT SOURCE_DATE_EPOCH
maintainer=$(packaging/commit.sh --author)
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
root=$tmp/root
share=$root/usr/share

GOARCH=$arch packaging/build.sh "$root" raftbank raftlab
raftbank=$root/usr/bin/raftbank
if [ "$arch" != "$(go env GOHOSTARCH)" ]; then # the steps below need one that runs on this machine
  GOARCH=$(go env GOHOSTARCH) packaging/build.sh "$tmp/here"
  raftbank=$tmp/here/usr/bin/raftbank
fi
version=$("$raftbank" --version | cut -d ' ' -f 2)

mkdir -p "$root/etc/raftbank"
install -D -m 644 -t "$root/usr/lib/systemd/system" internal/frontend/cli/deploy/systemd/*
install -D -m 644 packaging/deb/needrestart.conf "$root/etc/needrestart/conf.d/raftbank.conf"
mkdir -p "$share/bash-completion/completions" "$share/zsh/vendor-completions" "$share/fish/vendor_completions.d" "$share/man/man1"
"$raftbank" completion bash >"$share/bash-completion/completions/raftbank"
"$raftbank" completion zsh >"$share/zsh/vendor-completions/_raftbank"
"$raftbank" completion fish >"$share/fish/vendor_completions.d/raftbank.fish"
packaging/manual.sh "$version" | gzip -9n >"$share/man/man1/raftbank.1.gz"
sed "s/@VERSION@/$version/" packaging/raftlab.1 | gzip -9n >"$share/man/man1/raftlab.1.gz"

# Files that Debian policy requires.
mkdir -p "$share/lintian/overrides"
cat >"$share/lintian/overrides/raftbank" <<END
# The programs are written in Go.
raftbank: statically-linked-binary [usr/bin/raftbank]
raftbank: statically-linked-binary [usr/bin/raftlab]
# deb-systemd-invoke does not know which servers are running.
raftbank: maintainer-script-calls-systemctl [prerm:*]
END
cat >"$share/doc/raftbank/copyright" <<END
Copyright $(date -u -d "@$SOURCE_DATE_EPOCH" +%Y) the raftbank maintainers
License: Apache-2.0, in /usr/share/common-licenses/Apache-2.0
The licences of everything that the programs contain are in /usr/share/doc/raftbank/licences.gz.
END
gzip -9n "$share/doc/raftbank/licences"
gzip -9n <CHANGELOG.md >"$share/doc/raftbank/CHANGELOG.md.gz"
# The pages keep their folders, so that the links between them work. A link that leaves docs becomes
# the path of its target.
find docs -type f ! -name '.*' | while read -r file; do
  installed=$share/doc/raftbank/${file#docs/}
  install -D -m 644 "$file" "$installed"
  depth=$(printf %s "$file" | tr -cd / | wc -c)
  case $file in *.md) sed -i -E "s|\]\((\.\./){$depth}([^)#]*)[^)]*\)|] (\`\2\` in the source)|g" "$installed" ;; esac
done
case $version in *-*) changelog=changelog.Debian.gz ;; *) changelog=changelog.gz ;; esac
gzip -9n >"$share/doc/raftbank/$changelog" <<END
raftbank ($version) stable; urgency=medium

  * See CHANGELOG.md.gz.

 -- $maintainer  $(date -R -u -d "@$SOURCE_DATE_EPOCH")
END

install -D -m 755 -t "$root/DEBIAN" packaging/deb/postinst packaging/deb/prerm packaging/deb/postrm
echo /etc/needrestart/conf.d/raftbank.conf >"$root/DEBIAN/conffiles"
cat >"$root/DEBIAN/control" <<END
Package: raftbank
Version: $version
Architecture: $arch
Maintainer: $maintainer
Installed-Size: $(find "$root" -type f -printf '%s\n' | awk '{ kb += int(($1 + 1023) / 1024) } END { print kb }')
Depends: adduser, ca-certificates, tzdata
Section: net
Priority: optional
Description: replicated, sharded ledger for accounts and payments
 raftbank stores accounts in clusters of servers that replicate with Raft, and
 transfers money atomically between any two accounts. No money is lost when
 servers or clients crash.
 .
 The raftbank program is the server, the command-line client, the HTTP API and
 the demo. The raftlab program runs simulations, history checks and benchmarks.
 Installing the package does not start or restart any service.
END
# xz takes 30 s longer and saves only a few megabytes; gzip -9 saves even less.
dpkg-deb --root-owner-group -Zgzip -z6 --build "$root" "$out"
