package s3store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"strings"

	"github.com/minio/minio-go/v7"

	"raftbank/internal/storage/backup"
)

// Store is a backup.Store whose files are the objects directly below a prefix of a bucket.
type Store struct {
	client   *minio.Core
	location string
	bucket   string
	prefix   string // empty, or ends with a slash
}

// String implements backup.Store.
func (s *Store) String() string { return s.location }

// failure describes a failed request. A missing bucket is not fs.ErrNotExist, because a backup
// does not create one.
func (s *Store) failure(ctx context.Context, verb, name string, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	response := minio.ToErrorResponse(err)
	if response.Code == minio.NoSuchKey {
		err = fs.ErrNotExist
	}
	err = fmt.Errorf("cannot %s %s%s/%s%s: %w", verb, Scheme, s.bucket, s.prefix, name, err)
	if response.Code == minio.NoSuchKey {
		return err
	}
	status := response.StatusCode
	outage := status == 0 || status >= 500 || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
	return &backup.AccessError{Err: err, Temporary: outage && !errors.Is(err, errNoCredentials)}
}

// List implements backup.Store.
func (s *Store) List(ctx context.Context) ([]string, error) {
	var names []string
	for object := range s.client.ListObjectsIter(ctx, s.bucket, minio.ListObjectsOptions{Prefix: s.prefix}) {
		if object.Err != nil {
			return nil, s.failure(ctx, "list", "", object.Err)
		}
		if name := strings.TrimPrefix(object.Key, s.prefix); name != "" && !strings.Contains(name, "/") {
			names = append(names, name)
		}
	}
	return names, ctx.Err() // a canceled listing just ends
}

// Open implements backup.Store.
func (s *Store) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	body, _, _, err := s.client.GetObject(ctx, s.bucket, s.prefix+name, minio.GetObjectOptions{})
	if err != nil {
		return nil, s.failure(ctx, "read", name, err)
	}
	return download{body, func(err error) error { return s.failure(ctx, "read", name, err) }}, nil
}

// download keeps a broken connection from looking like a truncated file.
type download struct {
	io.ReadCloser
	failure func(error) error
}

func (d download) Read(b []byte) (int, error) {
	n, err := d.ReadCloser.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		err = d.failure(errors.New(err.Error())) // decoders would replace a wrapped io.ErrUnexpectedEOF
	}
	return n, err
}

// Remove implements backup.Store.
func (s *Store) Remove(ctx context.Context, name string) error {
	if err := s.client.RemoveObject(ctx, s.bucket, s.prefix+name, minio.RemoveObjectOptions{}); err != nil {
		if err = s.failure(ctx, "delete", name, err); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// Create implements backup.Store.
func (s *Store) Create(context.Context) (backup.Draft, error) {
	f, err := os.CreateTemp("", "raftbank-upload-*")
	if err != nil {
		return nil, err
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

func (d *draft) Commit(ctx context.Context, name string) error {
	defer func() { _ = d.Discard() }() // the outcome is that of the upload
	size, err := d.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	s := d.store
	_, err = s.client.Client.PutObject(ctx, s.bucket, s.prefix+name, io.NewSectionReader(d.File, 0, size), size,
		minio.PutObjectOptions{DisableMultipart: true, SendContentMd5: true})
	if err != nil {
		return s.failure(ctx, "write", name, err)
	}
	return nil
}

func (d *draft) Discard() error {
	err := d.Close()
	if !d.removed {
		err = errors.Join(err, os.Remove(d.Name()))
	}
	return err
}
