package httpapi

import (
	"errors"
	"io"
	"mime"
	"net"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/internal/text/textenc"
)

// batchRequest is a batch whose body has not been read. The library would read it into a buffer
// that no quota knows about.
type batchRequest struct {
	Ordered bool `query:"ordered" doc:"The same as the field ordered, for a body with one transfer per line."`

	ctx huma.Context
}

// Resolve implements huma.Resolver.
func (in *batchRequest) Resolve(ctx huma.Context) []error {
	in.ctx = ctx
	return nil
}

// isOrdered combines the query parameter ordered with the body's field, which is nil if it is absent.
// Errors: *Problem.
func (in *batchRequest) isOrdered(field *bool) (bool, error) {
	if field == nil {
		return in.Ordered, nil
	}
	if *field != in.Ordered && in.ctx.Query("ordered") != "" {
		return false, malformedBatch([]string{"ordered: the query and the body disagree"})
	}
	return *field, nil
}

// read returns the body and the grant for its memory, which the caller releases after an error too.
// Errors: *Problem.
func (in *batchRequest) read(memory *limiter) (text []byte, upload grant, err error) {
	r, _ := humago.Unwrap(in.ctx)
	_ = in.ctx.SetReadDeadline(time.Now().Add(batchReadTimeout)) // a body in memory has no deadline
	text, upload, err = readWithin(memory, r)
	var large *http.MaxBytesError
	var network net.Error
	var full *Problem
	switch {
	case errors.As(err, &full):
	case errors.As(err, &large):
		err = newProblem(codeTooLarge, "the request body is too large: the limit is %d bytes; split it into smaller batches", maxBatchBytes)
	case errors.As(err, &network) && network.Timeout():
		err = newProblem(codeSlow, "the request body did not arrive within %s; retry the request, or send smaller batches", batchReadTimeout)
	case errors.Is(err, textenc.ErrInvalid):
		err = invalid("%v", err)
	case err != nil:
		err = newProblem(codeInternal, "cannot read the request body: %v", err)
	case len(text) == 0:
		err = invalid("request body is required")
	default:
		_ = in.ctx.SetReadDeadline(time.Time{})
		switch kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind {
		case "", linesContentType, "application/jsonl", jsonContentType:
		default:
			err = newProblem(codeMediaType, "send the batch with the header Content-Type: %s, or one transfer per line as %s", jsonContentType, linesContentType)
		}
	}
	return text, upload, err
}

// readWithin reads a body of up to maxBatchBytes, both as sent and as UTF-8. A body of unknown
// length starts in a small buffer.
func readWithin(memory *limiter, r *http.Request) (text []byte, upload grant, err error) {
	body := http.MaxBytesReader(nil, r.Body, maxBatchBytes)
	decoded := http.MaxBytesReader(nil, io.NopCloser(textenc.NewReader(body)), maxBatchBytes)
	// Many clients read the response only after they have sent the whole body. net/http discards a
	// short one by itself.
	refuse := func(err error) ([]byte, grant, error) {
		upload.release()
		long := r.ContentLength < 0 || r.ContentLength > maxBodyBytes
		if long && (r.Header.Get("Expect") == "" || text != nil) {
			_, _ = io.Copy(io.Discard, body) // the refusal is the same whether or not this fails
		}
		return nil, grant{}, err
	}
	size := r.ContentLength
	if size > maxBatchBytes {
		return refuse(&http.MaxBytesError{Limit: maxBatchBytes})
	} else if size <= 0 {
		size = maxBodyBytes
	}
	for ; err == nil; size = min(4*size, maxBatchBytes) {
		if cost := batchCost(int(size), fullUploadBytes); cost > upload.cost {
			larger, full := memory.take(r.Context(), callerOf(r.Context()).Name, cost-upload.cost)
			if full != nil {
				return refuse(full)
			}
			upload = grant{memory, larger.holder, cost} // the two grants become one
		}
		text = append(make([]byte, 0, size+1), text...) // the spare byte is for finding the end
		for n := 0; err == nil && len(text) < cap(text); {
			n, err = decoded.Read(text[len(text):cap(text)])
			text = text[:len(text)+n]
		}
	}
	if err == io.EOF {
		err = nil
	}
	return text, upload, err
}
