package webhook

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
)

// positions is a locked directory with one file per endpoint, NAME.position. The file is one line
// of text, the 'after' of the event feed, so that an operator can change it.
type positions struct {
	dir  string
	lock io.Closer
}

func openPositions(dir string) (*positions, error) {
	if err := datadir.MakeDir(vfs.Default, dir); err != nil {
		return nil, fmt.Errorf("cannot create the directory for the positions: %w", err)
	}
	lock, err := datadir.Lock(vfs.Default, dir)
	if errors.Is(err, datadir.ErrLocked) {
		return nil, fmt.Errorf("%s is in use by another process; stop that process, or use another directory", dir)
	} else if err != nil {
		return nil, err
	}
	return &positions{dir, lock}, nil
}

func (p *positions) file(endpoint string) string { return filepath.Join(p.dir, endpoint+".position") }

// load returns an endpoint's position, or "" if none was saved.
func (p *positions) load(endpoint string) (string, error) {
	content, err := os.ReadFile(p.file(endpoint))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	} else if err != nil {
		return "", fmt.Errorf("cannot read the position of endpoint %s: %w", endpoint, err)
	}
	position := strings.TrimSpace(string(content))
	if position == "" { // starting at "now" would skip events silently
		return "", fmt.Errorf("%s is empty; write an event position into it, or delete it to begin at the endpoint's start", p.file(endpoint))
	}
	return position, nil
}

// save replaces an endpoint's position atomically, and returns once it is durable.
func (p *positions) save(endpoint, position string) error {
	if err := datadir.WriteAtomic(vfs.Default, p.file(endpoint), []byte(position+"\n")); err != nil {
		return fmt.Errorf("cannot save the position of endpoint %s: %w", endpoint, err)
	}
	return nil
}
