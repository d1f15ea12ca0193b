#!/bin/bash
# build.sh DIR COMMIT SHORT [IMAGE] writes what the cluster needs:
#
#   DIR/images/*.tar          the images of this tree (or IMAGE), of COMMIT, and of the pods' sandbox
#   DIR/new.tgz, DIR/old.tgz  their charts; if SHORT is true, both are of this tree
#   DIR/bin/raftbank          the workstation's program
set -euo pipefail
dir=$1 commit=$2 short=$3 image=${4:-}
cd "$(dirname "$0")/../../../.."
mkdir "$dir/images" "$dir/pause"
export CGO_ENABLED=0

# package_chart SOURCE NAME packages a tree's chart for the image NAME.tar.
package_chart() {
  local tag
  tag=$(tar -xOf "$dir/images/$2.tar" index.json | sed -E 's/.*"localhost\/raftbank:([^"]+)".*/\1/')
  helm package "$1/packaging/helm/raftbank" --app-version "$tag" --destination "$dir/chart" >/dev/null
  mv "$dir"/chart/*.tgz "$dir/$2.tgz"
}

go build -ldflags=-w -o "$dir/bin/raftbank" ./cmd/raftbank
if [ -n "$image" ]; then
  cp "$image" "$dir/images/new.tar"
else
  packaging/oci.sh "$dir/images/new.tar"
fi
package_chart . new

if $short; then
  cp "$dir/new.tgz" "$dir/old.tgz"
else
  mkdir "$dir/old"
  git archive "$commit" | tar -x -C "$dir/old"
  "$dir/old/packaging/oci.sh" "$dir/images/old.tar"
  package_chart "$dir/old" old
fi

go build -ldflags=-s -o "$dir/pause/pause" lab/suites/kube/testdata/pause/main.go
printf 'FROM scratch\nCOPY pause /\nUSER 65535\nENTRYPOINT ["/pause"]\n' >"$dir/pause/Dockerfile"
buildah=(buildah --root "$dir/storage" --runroot "$dir/run" --storage-driver vfs)
"${buildah[@]}" build --quiet --isolation chroot --pull-never --tag localhost/pause:1 "$dir/pause"
"${buildah[@]}" push --quiet localhost/pause:1 "oci-archive:$dir/images/pause.tar:localhost/pause:1"
