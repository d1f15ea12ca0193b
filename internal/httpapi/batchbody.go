package httpapi

import (
	"bytes"
	"errors"
	"mime"
	"net"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
)

// batchRequest is a batch whose body has not been read. The library would read it into a buffer
// that grows by doubling, which takes up to four times its size.
type batchRequest struct{ ctx huma.Context }

// Resolve implements huma.Resolver.
func (in *batchRequest) Resolve(ctx huma.Context) []error {
	in.ctx = ctx
	return nil
}

// read returns the body, for which it allocates at most about maxBatchBytes. Errors: *Problem.
func (in *batchRequest) read() ([]byte, error) {
	r, _ := humago.Unwrap(in.ctx)
	size := r.ContentLength
	if size < 0 || size > maxBatchBytes {
		size = maxBatchBytes
	}
	body := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	_ = in.ctx.SetReadDeadline(time.Now().Add(batchReadTimeout)) // a body in memory has no deadline
	_, err := body.ReadFrom(http.MaxBytesReader(nil, r.Body, maxBatchBytes))
	var large *http.MaxBytesError
	var network net.Error
	switch {
	case errors.As(err, &large):
		return nil, newProblem(codeTooLarge, "the request body is too large: the limit is %d bytes; split it into smaller batches", maxBatchBytes)
	case errors.As(err, &network) && network.Timeout():
		return nil, newProblem(codeSlow, "the request body did not arrive within %s; retry the request", batchReadTimeout)
	case err != nil:
		return nil, newProblem(codeInternal, "cannot read the request body: %v", err)
	case body.Len() == 0:
		return nil, invalid("request body is required")
	}
	_ = in.ctx.SetReadDeadline(time.Time{})
	switch kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind {
	case "", linesContentType, "application/jsonl", "application/json":
		return body.Bytes(), nil
	}
	return nil, newProblem(codeMediaType, "send the batch with the header Content-Type: %s, or one transfer per line as %s", jsonContentType, linesContentType)
}
