#!/bin/sh
# Builds the container image as an OCI archive, without a container engine or a registry:
#   packaging/oci.sh FILE [ARCH...]
# The default architecture is this machine's. The image is named localhost/raftbank:VERSION, with
# "_" for a "+" in the version. It needs buildah, and what image.sh needs.
set -eu
if [ $# = 0 ] || [ -d "$1" ]; then
  echo "usage: packaging/oci.sh FILE [ARCH...]" >&2
  exit 2
fi
if ! command -v buildah >/dev/null; then
  echo "cannot build the image: buildah is not installed" >&2
  exit 1
fi
folder=$(cd "$(dirname "$1")" && pwd)
out=$folder/$(basename "$1")
shift
[ $# -gt 0 ] || set -- "$(go env GOHOSTARCH)"
cd "$(dirname "$0")/.."
umask 022
COMMIT=${COMMIT:-$(packaging/commit.sh)}
export COMMIT
if [ -z "$COMMIT" ]; then
  echo "cannot determine the image's version: build it in a git clone, or in a tree made by git archive" >&2
  exit 1
fi
epoch=$(echo "$COMMIT" | cut -d ' ' -f 2)
version=$(packaging/version.sh)
name=localhost/raftbank:$(echo "$version" | tr + _)
tmp=$(mktemp -d)

# The storage is private, so that the user's own images are neither read nor changed.
private_buildah() {
  TMPDIR=$tmp buildah --root "$tmp/storage" --runroot "$tmp/run" --storage-driver vfs "$@"
}

clean_up() {
  rm -f "$out.partial"
  # Without root, some files in the storage belong to the user's subordinate ids.
  rm -rf "$tmp" 2>/dev/null || buildah unshare rm -rf "$tmp"
}
trap clean_up EXIT
trap 'exit 1' HUP INT TERM

# A directory takes the place of the Dockerfile's first stage, whose base image is in a registry.
mkdir "$tmp/context"
sed -n '/^FROM scratch$/,$p' Dockerfile >"$tmp/context/Dockerfile"
first_stage=$(sed -n 's/^RUN //p' Dockerfile | sed "s, /made/, \"\$made\"/,g")
for arch; do
  GOOS=linux GOARCH=$arch made=$tmp/$arch/made sh -euc "$first_stage"
  private_buildah build --quiet --isolation chroot --pull-never --platform "linux/$arch" \
    --build-context "build=$tmp/$arch" --timestamp "$epoch" --identity-label=false \
    --label "org.opencontainers.image.version=$version" \
    --label "org.opencontainers.image.revision=${COMMIT%% *}" \
    --manifest "$name" "$tmp/context" >/dev/null
done
private_buildah manifest push --quiet --all --format oci "$name" "oci:$tmp/layout:$name"

# buildah's own archives record the time of the build.
tar --create --file "$out.partial" --directory "$tmp/layout" --sort=name --mtime "@$epoch" \
  --owner 0 --group 0 --numeric-owner --mode u=rwX,go=rX oci-layout index.json blobs
mv "$out.partial" "$out"
