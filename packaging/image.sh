#!/bin/sh
# Builds the container image's file system: packaging/image.sh DIR. It needs Go, and apt on Debian or
# Ubuntu, from which it downloads the current time zones and CA certificates.
set -eu
"$(dirname "$0")/build.sh" "$1"
out=$(cd "$1" && pwd)
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
cd "$tmp"

# Package lists of our own are current, and need no root.
mkdir -p lists/partial cache
set -- -qq -o "Dir::State::Lists=$tmp/lists" -o "Dir::Cache=$tmp/cache" -o "APT::Sandbox::User=$(id -un)" -o Acquire::Languages=none
apt-get "$@" --error-on=any update
apt-get "$@" download tzdata ca-certificates
for package in *.deb; do dpkg-deb --extract "$package" files; done

mkdir -p "$out/etc/ssl/certs"
awk 1 files/usr/share/ca-certificates/mozilla/*.crt >"$out/etc/ssl/certs/ca-certificates.crt"
cp -a files/usr/share/zoneinfo "$out/usr/share/"
rm -rf "$out/usr/share/zoneinfo/right" "$out/usr/share/zoneinfo/posix" "$out/usr/share/zoneinfo/localtime"
for package in tzdata ca-certificates; do
  install -D -m 644 -t "$out/usr/share/doc/$package" "files/usr/share/doc/$package/copyright"
done
mkdir -m 1777 "$out/tmp"
