package datadir

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDiskWaitsForAnotherProgram(t *testing.T) {
	for name, operation := range map[string]func(path string) error{
		"replace": func(path string) error { return WriteAtomic(Disk(), path, []byte("new")) },
		"rename":  func(path string) error { return Disk().Rename(path, path+".free") },
		"remove":  func(path string) error { return Disk().Remove(path) },
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "CHECKPOINT")
			synctest.Test(t, func(t *testing.T) {
				// A virus scanner reads the file for two seconds.
				scanner, err := os.Create(path)
				require.NoError(t, err)
				time.AfterFunc(2*time.Second, func() { _ = scanner.Close() })

				began := time.Now()
				require.NoError(t, operation(path))
				require.GreaterOrEqual(t, time.Since(began), 2*time.Second)
			})
		})
	}
}
