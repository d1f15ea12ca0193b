package restore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestRestoreIntoANewVolume(t *testing.T) {
	volume := t.TempDir()
	if err := os.Mkdir(filepath.Join(volume, "lost+found"), 0o700); err != nil {
		t.Fatal(err)
	}
	write := func(to string) error { return os.WriteFile(filepath.Join(to, "bank.key"), nil, 0o600) }
	if err := writeStaged(volume, write); err != nil {
		t.Fatal(err)
	}
	if err := writeStaged(volume, write); !errors.Is(err, fs.ErrExist) {
		t.Errorf("a second restore into the volume: %v", err)
	}
}
