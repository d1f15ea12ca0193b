package upgrade

import (
	"archive/tar"
	"compress/gzip"
	"io"
	"os"
	"path/filepath"
	"testing"
)

// unpack extracts an archive of data directories into a temporary directory.
func unpack(t *testing.T, name string) string {
	dir := t.TempDir()
	file, err := os.Open(name)
	must(t, err)
	defer file.Close()
	zipped, err := gzip.NewReader(file)
	must(t, err)
	for packed := tar.NewReader(zipped); ; {
		h, err := packed.Next()
		if err == io.EOF {
			return dir
		}
		must(t, err)
		path := filepath.Join(dir, filepath.FromSlash(h.Name))
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		content, err := io.ReadAll(packed)
		must(t, err)
		must(t, os.WriteFile(path, content, 0o600))
	}
}
