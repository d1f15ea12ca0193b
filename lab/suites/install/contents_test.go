//go:build install

package install

import (
	"debug/buildinfo"
	"encoding/json"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
)

// checkPlatforms checks that each archive, package and image has programs for the platform that it
// names, and their licences.
func checkPlatforms(u user) {
	systems := []string{"linux", "darwin"}
	architectures := []string{"amd64", "arm64"}
	if *native {
		systems = []string{"linux"}
		architectures = []string{runtime.GOARCH}
	}
	if !*native {
		dir := u.t.TempDir()
		u.run(dir, `python3 -m zipfile --extract "$RELEASE_DIR/raftbank_$VERSION"_windows_amd64.zip .`)
		u.run(dir, "grep -q 'contains go.etcd.io/raft' licences.txt")
		wantPlatform(u, filepath.Join(dir, "raftbank.exe"), "windows", "amd64")
	}
	for _, arch := range architectures {
		for _, system := range systems {
			dir := u.t.TempDir()
			u.run(dir, `tar -xzf "$RELEASE_DIR/raftbank_$VERSION"_`+system+"_"+arch+".tar.gz")
			u.run(dir, "grep -q 'contains go.etcd.io/raft' licences")
			wantPlatform(u, filepath.Join(dir, "raftbank"), system, arch)
		}
		dir := u.t.TempDir()
		deb := `"$RELEASE_DIR/raftbank_$VERSION"_` + arch + ".deb"
		u.want(dir, "dpkg-deb --field "+deb+" Architecture", arch)
		u.run(dir, "dpkg-deb --extract "+deb+" .")
		wantPlatform(u, filepath.Join(dir, "usr/bin/raftbank"), "linux", arch)
		wantPlatform(u, filepath.Join(dir, "usr/bin/raftlab"), "linux", arch)
	}

	images := readOCI(u, readOCI(u, "index.json").Manifests[0].path()).Manifests
	if len(images) != len(architectures) {
		u.t.Fatalf("the OCI archive has the images %v, want %v", images, architectures)
	}
	for i, arch := range architectures {
		manifest := readOCI(u, images[i].path())
		config := readOCI(u, manifest.Config.path())
		want := platform{OS: "linux", Architecture: arch}
		if images[i].Platform != want || config.platform != want {
			u.t.Errorf("an image is listed as %v and configured as %v, want %v", images[i].Platform, config.platform, want)
		}
		dir := u.t.TempDir()
		u.run(dir, printFromOCI+manifest.Layers[0].path()+" | tar -xz usr/bin/raftbank usr/share/doc/raftbank/licences")
		wantPlatform(u, filepath.Join(dir, "usr/bin/raftbank"), "linux", arch)
		if arch == runtime.GOARCH {
			u.run(dir, `cmp usr/bin/raftbank "$(command -v raftbank)"`)
		}
	}
}

func wantPlatform(u user, program, system, arch string) {
	u.t.Helper()
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		u.t.Fatal(err)
	}
	for _, setting := range []string{"GOOS=" + system, "GOARCH=" + arch, "CGO_ENABLED=0"} {
		if !strings.Contains(info.String(), "build\t"+setting+"\n") {
			u.t.Errorf("%s was built with %v, want %s", program, info.Settings, setting)
		}
	}
}

// checkChartImage checks that all containers of the packaged chart use the packaged image.
func checkChartImage(u user) {
	name := readOCI(u, "index.json").Manifests[0].Annotations["org.opencontainers.image.ref.name"]
	manifests := u.run(u.t.TempDir(), `helm template bank "$RELEASE_DIR"/raftbank-chart-*.tgz --set image.repository=localhost/raftbank,keySecret=key`)
	images := regexp.MustCompile(`\bimage: "?([^"\s]+)`).FindAllStringSubmatch(manifests, -1)
	if len(images) == 0 {
		u.t.Fatal("the chart has no container")
	}
	for _, image := range images {
		if image[1] != name {
			u.t.Errorf("the chart uses the image %s, want %s", image[1], name)
		}
	}
}

// printFromOCI, followed by a path, is a command that prints a file of the OCI archive.
const printFromOCI = `tar -xOf "$RELEASE_DIR/raftbank_$VERSION"_oci.tar `

type platform struct{ OS, Architecture string }

type descriptor struct {
	Digest      string
	Platform    platform
	Annotations map[string]string
}

func (d descriptor) path() string { return "blobs/" + strings.Replace(d.Digest, ":", "/", 1) }

// ociDocument is an index, a manifest or an image's configuration.
type ociDocument struct {
	platform
	Manifests, Layers []descriptor
	Config            descriptor
}

func readOCI(u user, path string) ociDocument {
	u.t.Helper()
	var document ociDocument
	if err := json.Unmarshal([]byte(u.run(".", printFromOCI+path)), &document); err != nil {
		u.t.Fatal(err)
	}
	return document
}
