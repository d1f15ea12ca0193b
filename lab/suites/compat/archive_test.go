//go:build compat

package compat

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// readTree returns the content of all files below a directory, by their relative paths.
func readTree(t *testing.T, dir string) map[string][]byte {
	files := map[string][]byte{}
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			files[name], err = os.ReadFile(filepath.Join(dir, name))
		}
		return err
	}))
	return files
}

// pack archives what a script has created in the bank's directory. The window is large enough for
// replicas to be compressed against each other.
func (b *bank) pack(name string) {
	files, inputs := readTree(b.t, b.dir), readTree(b.t, "testdata/files")
	var out bytes.Buffer
	compressed, err := zstd.NewWriter(&out, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(32<<20))
	must(b.t, err)
	w := tar.NewWriter(compressed)
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if inputs[path] == nil {
			must(b.t, w.WriteHeader(&tar.Header{Name: path, Mode: 0o600, Size: int64(len(files[path]))}))
			_, err := w.Write(files[path])
			must(b.t, err)
		}
	}
	must(b.t, errors.Join(w.Close(), compressed.Close(), os.WriteFile(name, out.Bytes(), 0o644)))
}

func (b *bank) unpack(name string) {
	file, err := os.Open(name)
	must(b.t, err)
	defer file.Close()
	compressed, err := zstd.NewReader(file)
	must(b.t, err)
	defer compressed.Close()
	extract(b.t, compressed, b.dir)
	b.stored = true
}

// extract writes the files of a tar stream below a directory.
func extract(t *testing.T, archive io.Reader, dir string) {
	for r := tar.NewReader(archive); ; {
		h, err := r.Next()
		if err == io.EOF {
			return
		}
		must(t, err)
		// A server ignores its file "clock" after a reboot. Without it, no test depends on whether there was one.
		if h.Typeflag != tar.TypeReg || filepath.Base(h.Name) == "clock" {
			continue
		}
		content, err := io.ReadAll(r)
		path := filepath.Join(dir, filepath.FromSlash(h.Name))
		must(t, errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)))
	}
}

// storedBank returns a stopped bank of this version on the data of an archive.
func storedBank(t *testing.T, archive string) *bank {
	b := newBank(t, current)
	b.unpack(archive)
	return b
}

func (b *bank) read(name string) string {
	text, err := os.ReadFile(filepath.Join(b.dir, name))
	must(b.t, err)
	return string(text)
}

func (b *bank) write(name, text string) {
	must(b.t, os.WriteFile(filepath.Join(b.dir, name), []byte(text), 0o600))
}

func (b *bank) readJSON(name string, v any) { must(b.t, json.Unmarshal([]byte(b.read(name)), v)) }

func (b *bank) writeJSON(name string, v any) {
	text, err := json.MarshalIndent(v, "", " ")
	must(b.t, err)
	b.write(name, string(text))
}
