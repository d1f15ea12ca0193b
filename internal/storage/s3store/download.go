package s3store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/minio/minio-go/v7"
)

// errReplaced says that a download cannot resume, because it would join parts of two objects.
var errReplaced = errors.New("it was replaced or removed during the download, probably by a prune")

// download reads an object, and resumes where a connection broke.
type download struct {
	request
	body   io.ReadCloser
	etag   string
	offset int64 // bytes that were passed on
	err    error // ends the download
}

// Open implements backup.Store.
func (s *Store) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	d := &download{store: s, verb: "read", name: name}
	if err := d.connect(ctx); err != nil {
		return nil, err
	}
	return struct {
		readFunc
		io.Closer
	}{func(b []byte) (int, error) { return d.read(ctx, b) }, d}, nil
}

type readFunc func([]byte) (int, error)

func (f readFunc) Read(b []byte) (int, error) { return f(b) }

func (d *download) Close() error { return d.body.Close() }

func (d *download) read(ctx context.Context, b []byte) (n int, err error) {
	for d.err == nil && n == 0 && len(b) > 0 {
		n, err = d.body.Read(b)
		if n > 0 {
			d.offset += int64(n)
			d.pause = 0
		}
		if errors.Is(err, io.EOF) {
			d.err = io.EOF
		} else if err != nil {
			d.err = d.resume(ctx, err)
		}
	}
	return n, d.err
}

func (d *download) resume(ctx context.Context, cause error) error {
	_ = d.body.Close() // it has failed already
	if err := d.wait(ctx, cause); err != nil {
		return err
	}
	return d.connect(ctx)
}

// connect requests the object from the current offset.
func (d *download) connect(ctx context.Context) error {
	var options minio.GetObjectOptions
	if d.offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	}
	replaced := false
	err := d.do(ctx, func(c *minio.Core) error {
		body, info, header, err := c.GetObject(ctx, d.store.bucket, d.store.prefix+d.name, options)
		if err != nil {
			status := minio.ToErrorResponse(err).StatusCode
			replaced = d.body != nil && (status == http.StatusNotFound || status == http.StatusRequestedRangeNotSatisfiable)
			return err
		}
		replaced = d.offset > 0 && info.ETag != d.etag
		d.body = body
		d.etag = info.ETag
		if replaced || header.Get("Content-Range") != "" {
			return nil
		}
		if _, err := io.CopyN(io.Discard, body, d.offset); err != nil { // the server ignores ranges
			return errors.Join(err, body.Close())
		}
		return nil
	})
	if replaced {
		return d.failure(ctx, errReplaced)
	}
	return err
}
