package s3store

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"

	"raftbank/internal/storage/backup"
	"raftbank/internal/support/platform"
)

// Store is a backup.Store whose files are the objects directly below a prefix of a bucket.
type Store struct {
	clients  *clients
	location string
	bucket   string
	prefix   string // empty, or ends with a slash
	patience time.Duration
	warn     func(string)
	warned   atomic.Bool // of an outage
}

// String implements backup.Store.
func (s *Store) String() string { return s.location }

// List implements backup.Store.
func (s *Store) List(ctx context.Context) (names []string, err error) {
	r := request{store: s, verb: "list"}
	err = r.do(ctx, func(c *minio.Core) error {
		names = nil
		for object := range c.ListObjectsIter(ctx, s.bucket, minio.ListObjectsOptions{Prefix: s.prefix}) {
			if object.Err != nil {
				return object.Err
			}
			if name := strings.TrimPrefix(object.Key, s.prefix); name != "" && !strings.Contains(name, "/") {
				names = append(names, name)
			}
		}
		return ctx.Err() // a canceled listing just ends
	})
	return names, err
}

// Remove implements backup.Store.
func (s *Store) Remove(ctx context.Context, name string) error {
	r := request{store: s, verb: "delete", name: name}
	err := r.do(ctx, func(c *minio.Core) error {
		return c.RemoveObject(ctx, s.bucket, s.prefix+name, minio.RemoveObjectOptions{})
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Create implements backup.Store.
func (s *Store) Create(context.Context) (backup.Draft, error) {
	f, err := os.CreateTemp("", "raftbank-upload-*")
	if err != nil {
		return nil, platform.TempDirError(err)
	}
	// Where an open file can be removed, a killed process leaves nothing behind.
	return &draft{File: f, store: s, removed: os.Remove(f.Name()) == nil}, nil
}

// draft is a temporary file that Commit uploads.
type draft struct {
	*os.File
	store   *Store
	removed bool
}

func (d *draft) Write(b []byte) (int, error) {
	n, err := d.File.Write(b)
	if err != nil {
		return n, platform.TempDirError(err)
	}
	return n, nil
}

func (d *draft) Commit(ctx context.Context, name string) error {
	defer func() { _ = d.Discard() }() // the outcome is that of the upload
	size, err := d.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	s := d.store
	r := request{store: s, verb: "write", name: name}
	return r.do(ctx, func(c *minio.Core) error {
		_, err := c.Client.PutObject(ctx, s.bucket, s.prefix+name, io.NewSectionReader(d.File, 0, size), size,
			minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true})
		return err
	})
}

func (d *draft) Discard() error {
	err := d.Close()
	if !d.removed {
		err = errors.Join(err, os.Remove(d.Name()))
	}
	return err
}
