//go:build kube && linux

package kube

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
)

var imageFlag = flag.String("image", "", "test this archive from packaging/oci.sh instead of building one")

// buildImages returns the archives from which and to which the bank is upgraded. The second has
// the same source under another version, and with -short it is the first.
func buildImages(dir string) ([]string, error) {
	const build = "../../../packaging/oci.sh"
	first := *imageFlag
	if first == "" {
		first = filepath.Join(dir, "old.tar")
		if err := run(build, first); err != nil {
			return nil, err
		}
	}
	if testing.Short() {
		return []string{first, first}, nil
	}
	const asModified = `COMMIT="$(../../../packaging/commit.sh | cut -d ' ' -f 1,2) $(date +%s)" "$0" "$1"`
	second := filepath.Join(dir, "new.tar")
	return []string{first, second}, run("sh", "-c", asModified, build, second)
}

// image is an unpacked OCI image.
type image struct {
	root   string
	Config struct {
		User, WorkingDir string
		Entrypoint, Env  []string
	}
}

type descriptor struct {
	Digest   string
	Platform struct{ Architecture string }
}

// manifest is an OCI index or image manifest.
type manifest struct {
	Manifests, Layers []descriptor
	Config            descriptor
}

// unpackImage unpacks the image for this architecture from an OCI archive.
func unpackImage(t *testing.T, archive string) *image {
	layout := t.TempDir()
	must(t, run("tar", "-xf", archive, "-C", layout))
	blob := func(d descriptor) string {
		return filepath.Join(layout, "blobs", strings.Replace(d.Digest, ":", "/", 1))
	}
	m := readJSON[manifest](t, filepath.Join(layout, "index.json"))
	for len(m.Layers) == 0 {
		i := slices.IndexFunc(m.Manifests, func(d descriptor) bool {
			return d.Platform.Architecture == "" || d.Platform.Architecture == runtime.GOARCH
		})
		if i < 0 {
			t.Fatalf("%s has no image for %s", archive, runtime.GOARCH)
		}
		m = readJSON[manifest](t, blob(m.Manifests[i]))
	}
	unpacked := readJSON[image](t, blob(m.Config))
	unpacked.root = t.TempDir()
	for _, layer := range m.Layers {
		must(t, run("tar", "--numeric-owner", "-xf", blob(layer), "-C", unpacked.root))
	}
	return &unpacked
}

func readJSON[T any](t *testing.T, path string) T {
	text, err := os.ReadFile(path)
	must(t, err)
	var value T
	must(t, json.Unmarshal(text, &value))
	return value
}
