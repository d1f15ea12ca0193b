package httpapi

import (
	"bytes"
	"io"
	"strconv"
	"sync"

	"github.com/danielgtaylor/huma/v2"
)

const (
	// selfSizedBytes is the size up to which net/http adds Content-Length by itself.
	selfSizedBytes = 2048
	// maxPooledBytes bounds the buffers that are kept for later responses.
	maxPooledBytes = 128 << 10
)

// bodyEncoder encodes the body of a response before huma sends the header, so that a long one gets
// a Content-Length. Chunks would cost both sides another system call.
type bodyEncoder struct{ buffers sync.Pool }

// setFormats tells huma how to read and write bodies.
func setFormats(config *huma.Config) {
	e := &bodyEncoder{sync.Pool{New: func() any { return new(bytes.Buffer) }}}
	plain := huma.Format{Marshal: e.write, Unmarshal: decodeBody}
	config.Transformers = []huma.Transformer{e.encode}
	config.Formats = map[string]huma.Format{
		"application/json": plain,
		"json":             plain,
		mergePatchKey:      {Marshal: e.write, Unmarshal: decodeMergePatch},
	}
}

func (e *bodyEncoder) encode(c huma.Context, _ string, v any) (any, error) {
	body := e.buffers.Get().(*bytes.Buffer)
	if err := appendJSON(body, v); err != nil {
		return nil, err
	}
	if body.Len() > selfSizedBytes {
		c.SetHeader("Content-Length", strconv.Itoa(body.Len()))
	}
	return body, nil
}

// write sends a result of encode, and then reuses its memory.
func (e *bodyEncoder) write(w io.Writer, encoded any) error {
	body := encoded.(*bytes.Buffer)
	_, _ = w.Write(body.Bytes()) // an error means that the caller has gone, and huma would panic
	if body.Cap() <= maxPooledBytes {
		body.Reset()
		e.buffers.Put(body)
	}
	return nil
}

// appendJSON adds a value to a body, followed by a newline.
func appendJSON(body *bytes.Buffer, v any) error {
	e := newEncoder(body)
	e.SetEscapeHTML(false)
	return e.Encode(v)
}
