package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"
)

// DamagedPoint is the error for a backup whose JSON file (see Point) is damaged. If several are
// damaged, it describes the latest by name.
type DamagedPoint struct {
	Time   time.Time // the time in the file's name
	path   string
	cause  error
	others int // earlier points that are damaged too
}

func damagedPoint(store Store, name string, cause error) error {
	t, _ := time.Parse(timeLayout+pointSuffix, name) // the name was made from a time
	return &DamagedPoint{Time: t, path: storedPath(store, name), cause: cause}
}

// Error names the file and the remedy.
func (e *DamagedPoint) Error() string {
	text := fmt.Sprintf("%s is damaged: %v. Replace it with an intact copy, or move it out of the directory", e.path, e.cause)
	if e.others > 0 {
		return fmt.Sprintf("%s; it is the latest of %d damaged backups", text, e.others+1)
	}
	return text + "; the other backups are not affected"
}

// undecryptable reports whether a read has failed because of the content of an encrypted file.
// Package age has no error type for that, so this rules out the other causes.
func undecryptable(ctx context.Context, store Store, err error) bool {
	if _, encrypted := store.(Encrypted); !encrypted || err == nil || ctx.Err() != nil {
		return false
	}
	unreachable := errors.As(err, new(*AccessError)) || errors.As(err, new(*fs.PathError))
	return !unreachable && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrEncrypted)
}
