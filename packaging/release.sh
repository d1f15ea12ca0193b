#!/usr/bin/env bash
# Builds the files of a release. CONTRIBUTING.md has the other steps of making one.
set -euo pipefail
shopt -s inherit_errexit

usage="\
usage: packaging/release.sh [--native] DIR [PART...]

Builds the release files and their SHA256SUMS from a git clone, on Linux. DIR must be empty or new.
Without a PART, it builds all. --native builds only for this machine instead of amd64 and arm64.

  archive   raftbank for Linux, macOS and Windows (needs zip, except with --native)
  deb       the Debian packages (needs dpkg-deb)
  image     the container image, as an OCI archive (needs buildah, apt-get and dpkg-deb)
  wheel     the Python SDK (needs Python 3.15 or later, with pip)
  npm       the TypeScript SDK (needs Node.js 26 or later, with npm)
  chart     the Helm chart (needs helm)"

all_parts=(archive deb image wheel npm chart)
systems=(linux darwin)
architectures=(amd64 arm64)

fail() {
  echo "release.sh: $*" >&2
  exit 1
}

usage_error() {
  printf 'release.sh: %s\n\n%s\n' "$1" "$usage" >&2
  exit 2
}

# parse_arguments sets native, out and parts.
parse_arguments() {
  local argument part words=()
  native=false
  for argument; do
    case $argument in
      -h | --help) echo "$usage" && exit ;;
      --native) native=true ;;
      -*) usage_error "unknown option $argument" ;;
      *) words+=("$argument") ;;
    esac
  done
  [ -n "${words[0]:-}" ] || usage_error "DIR is missing"
  if is_among "${words[0]}" "${all_parts[@]}"; then
    usage_error "DIR is missing; for a directory of that name, write ./${words[0]}"
  fi
  out=$(realpath -m "${words[0]}")
  parts=()
  for part in "${words[@]:1}"; do
    is_among "$part" "${all_parts[@]}" || usage_error "unknown part \"$part\""
    is_among "$part" "${parts[@]}" || parts+=("$part")
  done
  [ ${#parts[@]} -gt 0 ] || parts=("${all_parts[@]}")
}

# is_among WORD CANDIDATE...
is_among() {
  local candidate
  for candidate in "${@:2}"; do
    [ "$candidate" != "$1" ] || return 0
  done
  return 1
}

check_tools() {
  local part tool tools=(git go tar gzip sha256sum) missing=()
  for part in "${parts[@]}"; do
    case $part in
      archive) $native || tools+=(zip) ;;
      deb) tools+=(dpkg-deb) ;;
      image) tools+=(buildah apt-get dpkg-deb) ;;
      wheel) tools+=(python3) ;;
      npm) tools+=(node npm) ;;
      chart) tools+=(helm) ;;
    esac
  done
  for tool in "${tools[@]}"; do
    command -v "$tool" >/dev/null || is_among "$tool" "${missing[@]}" || missing+=("$tool")
  done
  if is_among wheel "${parts[@]}" && ! python3 -c 'import pip' 2>/dev/null; then
    missing+=(pip)
  fi
  [ ${#missing[@]} = 0 ] || fail "missing tools: ${missing[*]}; install them, or build fewer parts (see --help)"
}

check_directory() {
  if [ -e "$out" ] && [ -n "$(ls -A "$out")" ]; then
    fail "$out is not an empty directory; remove it or choose another"
  fi
  if [[ $out == "$PWD"/* ]] && ! git check-ignore --quiet "$out/"; then
    fail "$out would make the work tree dirty; use dist, or a directory outside the tree"
  fi
}

# check_manifest FILE FIELD fails unless the field has the version of the release.
check_manifest() {
  local found
  found=$(sed -nE "s/^(  \")?$2\"? *[:=] *\"?([^\", ]+).*/\2/p" "$1")
  [ "$found" = "$version" ] || fail "$2 in $1 is \"$found\", but the release is $version"
}

# Later commits keep a release's version until a maintainer raises it. They must not be built as that release.
check_release_commit() {
  local file=internal/support/buildinfo/version.go
  if [ "$(git log -1 --no-show-signature --format=%H -G '^const base ' -- "$file")" != "$(git rev-parse HEAD)" ]; then
    fail "there are commits after the release $version; check out the release, or raise base in $file"
  fi
}

# choose_versions sets the programs' version, and its forms for npm and Helm and for Python. Package
# managers ignore what follows a "+", so any build but a release gets a pre-release version.
choose_versions() {
  version=$(packaging/version.sh)
  semver=${version/+/-}
  case $version in
    *-dev.*)
      pep440=${version/-dev./.dev}
      pep440=${pep440/.g/+g}
      ;;
    *+dirty*) pep440=${version/+/.dev0+} ;;
    *)
      pep440=$version
      check_manifest sdk/python/pyproject.toml version
      check_manifest sdk/typescript/package.json version
      check_manifest packaging/helm/raftbank/Chart.yaml version
      check_manifest packaging/helm/raftbank/Chart.yaml appVersion
      check_release_commit
      ;;
  esac
}

# copy_source FOLDER copies a folder to the same path under $tmp, without the files that git
# ignores, such as the results of earlier builds.
copy_source() {
  git ls-files -z --cached --others --exclude-standard -- "$1" |
    tar --create --null --dereference --ignore-failed-read --mode u=rwX,go=rX --files-from - |
    tar --extract --directory "$tmp"
}

# pack FILE DIR NAME... writes a compressed archive that depends only on the files' contents.
pack() {
  tar --create --directory "$2" --sort=name --mtime "@$SOURCE_DATE_EPOCH" \
    --owner 0 --group 0 --numeric-owner --mode u=rwX,go=rX "${@:3}" | gzip -n >"$staging/$1"
}

build_archive() {
  local os arch root
  for os in "${systems[@]}"; do
    for arch in "${architectures[@]}"; do
      root=$tmp/$os-$arch
      GOOS=$os GOARCH=$arch packaging/build.sh "$root"
      mv "$root/usr/bin/raftbank" "$root/usr/share/doc/raftbank/licences" "$root"
      pack "raftbank_${version}_${os}_$arch.tar.gz" "$root" raftbank licences
    done
  done
  $native || build_windows_archive
}

# Windows on arm64 runs programs for amd64 too.
build_windows_archive() {
  local root=$tmp/windows
  GOOS=windows GOARCH=amd64 packaging/build.sh "$root"
  mv "$root/usr/bin/raftbank.exe" "$root"
  mv "$root/usr/share/doc/raftbank/licences" "$root/licences.txt"
  (
    cd "$root"
    touch --date "@$SOURCE_DATE_EPOCH" raftbank.exe licences.txt
    TZ=UTC zip -q -X "$staging/raftbank_${version}_windows_amd64.zip" raftbank.exe licences.txt
  )
}

build_deb() {
  local arch
  for arch in "${architectures[@]}"; do
    packaging/deb.sh "$arch" "$staging" >/dev/null
  done
}

build_image() { packaging/oci.sh "$staging/raftbank_${version}_oci.tar" "${architectures[@]}"; }

build_wheel() {
  copy_source sdk/python
  sed -i "s/^version = .*/version = \"$pep440\"/" "$tmp/sdk/python/pyproject.toml"
  python3 -m pip wheel --quiet --no-deps --wheel-dir "$tmp" "$tmp/sdk/python"
  mv "$tmp/raftbank-$pep440-py3-none-any.whl" "$staging"
}

build_npm() {
  copy_source sdk/typescript
  (
    cd "$tmp/sdk/typescript"
    export npm_config_loglevel=error npm_config_update_notifier=false
    npm ci --include=dev --ignore-scripts --prefer-offline --no-audit --no-fund
    npm pkg set "version=$semver"
    npm pack --ignore-scripts=false # a script compiles the package
    mv "raftbank-$semver.tgz" "$staging"
  )
}

# The chart's appVersion is the tag that oci.sh gives the image.
build_chart() {
  copy_source packaging/helm/raftbank
  helm package "$tmp/packaging/helm/raftbank" --destination "$tmp/chart" \
    --version "$semver" --app-version "${version/+/_}" >/dev/null
  # helm records the time of the build, and chooses the same file name as npm.
  tar --extract --touch --file "$tmp/chart/raftbank-$semver.tgz" --directory "$tmp/chart"
  pack "raftbank-chart-$semver.tgz" "$tmp/chart" raftbank
}

# tree_state prints the commit, and whether there are uncommitted changes.
tree_state() { packaging/commit.sh | awk '{ print $1, NF }'; }

parse_arguments "$@"
cd -P "$(dirname "$0")/.."
check_tools
[ -e .git ] || fail "$PWD is not a git clone"
check_directory
unset GOOS GOARCH
if $native; then
  systems=(linux)
  architectures=("$(go env GOHOSTARCH)")
fi

# All parts share one stamp, because a dirty tree's version includes the time of the build.
state=$(tree_state)
COMMIT=$(packaging/commit.sh)
read -r _ SOURCE_DATE_EPOCH _ <<<"$COMMIT"
export COMMIT SOURCE_DATE_EPOCH
choose_versions

# The files leave the staging directory only when all are built, and the checksums leave it last.
umask 022
staging=$out/incomplete
mkdir -p "$out"
mkdir "$staging"
tmp=$(mktemp -d)
trap 'rm -rf "$tmp" "$staging"' EXIT
trap 'exit 1' HUP INT TERM
for part in "${parts[@]}"; do
  echo "building $part" >&2
  "build_$part" >&2
done
[ "$(tree_state)" = "$state" ] || fail "the work tree changed during the build; run it again"
cd "$staging"
sha256sum raftbank* | LC_ALL=C sort -k 2 >SHA256SUMS
mv raftbank* SHA256SUMS "$out"
cd "$out"
rmdir "$staging"

if $native || [ ${#parts[@]} -lt ${#all_parts[@]} ]; then
  echo "Built a subset of the files of raftbank $version in $out:"
else
  echo "Built all files of raftbank $version in $out:"
fi
printf '  %s\n' *
