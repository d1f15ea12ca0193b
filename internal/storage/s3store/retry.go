package s3store

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"

	"raftbank/internal/storage/backup"
)

// The pause between attempts doubles from firstPause to maxPause.
const (
	firstPause = 250 * time.Millisecond
	maxPause   = 4 * time.Second
)

// request is one operation on an object or on the listing, through all of its attempts.
type request struct {
	store      *Store
	verb, name string
	since      time.Time     // of the first failure without progress after it
	pause      time.Duration // before the next attempt; 0 if none has failed since the last progress
}

// do repeats an attempt until it succeeds, fails permanently, or the store's patience ends.
func (r *request) do(ctx context.Context, attempt func(*minio.Core) error) error {
	for {
		err := r.store.clients.send(attempt)
		if err == nil {
			return nil
		}
		if err := r.wait(ctx, err); err != nil {
			return err
		}
	}
}

// wait pauses after a failure. It returns the error for the caller if no attempt should follow.
func (r *request) wait(ctx context.Context, cause error) error {
	if r.pause == 0 {
		r.since = time.Now()
		r.pause = firstPause
	}
	if ctx.Err() != nil || !isOutage(cause) || time.Since(r.since) >= r.store.patience {
		return r.failure(ctx, cause)
	}
	if r.pause == maxPause && !r.store.warned.Swap(true) {
		r.store.warn(fmt.Sprintf("%v; retrying for up to %v", r.failure(ctx, cause), r.store.patience))
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(r.pause):
	}
	r.pause = min(2*r.pause, maxPause)
	return nil
}

// failure describes a failed request. A missing bucket is not fs.ErrNotExist, because a backup
// does not create one.
func (r *request) failure(ctx context.Context, cause error) error {
	what := fmt.Sprintf("cannot %s %s%s/%s%s", r.verb, Scheme, r.store.bucket, r.store.prefix, r.name)
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case minio.ToErrorResponse(cause).Code == minio.NoSuchKey:
		return fmt.Errorf("%s: %w", what, fs.ErrNotExist)
	case errors.As(cause, new(*tls.CertificateVerificationError)):
		cause = fmt.Errorf("%w. To trust a private certificate authority, set AWS_CA_BUNDLE to its PEM file", cause)
	}
	// The cause is not wrapped, because decoders would take io.ErrUnexpectedEOF for a truncated file.
	return &backup.AccessError{Err: errors.New(what + ": " + cause.Error()), Temporary: isOutage(cause)}
}

// isOutage reports whether the same request may succeed later, with the same settings.
func isOutage(err error) bool {
	if errors.Is(err, errNoCredentials) || errors.Is(err, http.ErrSchemeMismatch) || errors.As(err, new(*tls.CertificateVerificationError)) {
		return false
	}
	response := minio.ToErrorResponse(err)
	switch response.StatusCode {
	case 0, http.StatusTooManyRequests, http.StatusRequestTimeout:
		return true
	}
	return response.StatusCode >= 500 || response.Code == "RequestTimeout" || response.Code == "OperationAborted"
}
