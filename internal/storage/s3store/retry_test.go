package s3store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/backup"
)

// inMemory returns a store whose requests go to a function. It opens no connection.
func inMemory(o Options, serve roundTripFunc) *Store {
	o.Endpoint = "https://127.0.0.1"
	m := machine{testRole(), func(bool, string) (http.RoundTripper, error) { return serve, nil }}
	return must(m.open("s3://bucket", o))
}

// withFakeTime runs a test with keys and a region, in which pauses take no real time.
func withFakeTime(t *testing.T, test func(*testing.T)) {
	isolate(t, "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=hush", "AWS_REGION=any")
	synctest.Test(t, test)
}

func reply(status int, body string) *http.Response {
	header := http.Header{"Last-Modified": {"Mon, 02 Jan 2006 15:04:05 GMT"}}
	return &http.Response{StatusCode: status, Header: header, Body: io.NopCloser(strings.NewReader(body))}
}

func refusal(status int, code string) *http.Response {
	return reply(status, "<Error><Code>"+code+"</Code><Message>"+code+"</Message></Error>")
}

// accept answers any request with success.
func accept(r *http.Request) *http.Response {
	if r.Method == http.MethodDelete {
		return reply(http.StatusNoContent, "")
	}
	return reply(http.StatusOK, "<ListBucketResult></ListBucketResult>")
}

// cut serves an object, but breaks the connection after some bytes.
func cut(r *http.Request, content string, after int64) *http.Response {
	w := httptest.NewRecorder()
	w.Header().Set("ETag", fmt.Sprintf("%q", content))
	http.ServeContent(w, r, "", time.Unix(1, 0), strings.NewReader(content))
	response := w.Result()
	if response.StatusCode < 300 && int64(w.Body.Len()) > after {
		response.Body = io.NopCloser(io.MultiReader(io.LimitReader(w.Body, after), iotest.ErrReader(io.ErrUnexpectedEOF)))
	}
	return response
}

func TestEveryRequestIsRetriedForAMinute(t *testing.T) {
	for name, call := range map[string]func(context.Context, *Store) error{
		"list":   func(ctx context.Context, s *Store) error { _, err := s.List(ctx); return err },
		"read":   func(ctx context.Context, s *Store) error { _, err := backup.ReadFile(ctx, s, "file"); return err },
		"write":  func(ctx context.Context, s *Store) error { return backup.WriteFile(ctx, s, "file", []byte("x")) },
		"delete": func(ctx context.Context, s *Store) error { return s.Remove(ctx, "file") },
	} {
		withFakeTime(t, func(t *testing.T) {
			// An outage of 55 seconds causes only a warning.
			until, warnings := time.Now().Add(55*time.Second), 0
			s := inMemory(Options{Warn: func(string) { warnings++ }}, func(r *http.Request) (*http.Response, error) {
				if time.Now().Before(until) {
					return refusal(http.StatusServiceUnavailable, "SlowDown"), nil
				}
				return accept(r), nil
			})
			require.NoError(t, call(t.Context(), s), name)
			require.Equal(t, 1, warnings, name)

			// A longer one is a temporary error.
			until = time.Now().Add(70 * time.Second)
			wantAccessError(t, call(t.Context(), s), true, "cannot "+name)
		})
	}
}

func TestBrokenDownloadResumes(t *testing.T) {
	content := strings.Repeat("0123456789", 100)
	for name, c := range map[string]struct {
		later   func(*http.Request) *http.Response
		failure string
	}{
		"cut for minutes": {later: func(r *http.Request) *http.Response { return cut(r, content, 3) }},
		"without ranges": {later: func(r *http.Request) *http.Response {
			r.Header.Del("Range")
			return cut(r, content, 1000)
		}},
		"no progress": {func(r *http.Request) *http.Response { return cut(r, content, 0) }, "unexpected EOF"},
		"replaced":    {func(r *http.Request) *http.Response { return cut(r, "x"+content[1:], 1000) }, "replaced"},
		"shortened":   {func(r *http.Request) *http.Response { return cut(r, "x", 1000) }, "replaced"},
		"removed":     {func(*http.Request) *http.Response { return refusal(http.StatusNotFound, "NoSuchKey") }, "removed"},
	} {
		withFakeTime(t, func(t *testing.T) {
			s := inMemory(Options{}, func(r *http.Request) (*http.Response, error) {
				if r.Header.Get("Range") == "" {
					return cut(r, content, 7), nil
				}
				return c.later(r), nil
			})
			got, err := backup.ReadFile(t.Context(), s, "file")
			switch {
			case errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, fs.ErrNotExist):
				t.Errorf("%s looks like damage: %v", name, err)
			case c.failure != "":
				wantAccessError(t, err, true, c.failure)
			case err != nil || string(got) != content:
				t.Errorf("%s: read %q (%v)", name, got, err)
			}
		})
	}
}

func TestBucketWithOneWriteASecondToAName(t *testing.T) {
	withFakeTime(t, func(t *testing.T) {
		var last time.Time
		s := inMemory(Options{Patience: 3 * time.Second}, func(r *http.Request) (*http.Response, error) {
			if r.Method == http.MethodPut {
				assert.Equal(t, "rows", string(must(io.ReadAll(r.Body))), "a retry has other content")
			}
			if time.Since(last) < time.Second {
				return refusal(http.StatusTooManyRequests, "TooManyRequests"), nil
			}
			last = time.Now()
			return accept(r), nil
		})
		for range 20 {
			require.NoError(t, errors.Join(backup.WriteFile(t.Context(), s, "spare", []byte("rows")), s.Remove(t.Context(), "spare")))
		}
	})
}

func TestBucketWithoutOverwritesIsToldAboutTheHead(t *testing.T) {
	for _, status := range []int{http.StatusForbidden, http.StatusConflict, http.StatusPreconditionFailed} {
		withFakeTime(t, func(t *testing.T) {
			s := inMemory(Options{}, func(*http.Request) (*http.Response, error) { return refusal(status, "Locked"), nil })
			wantAccessError(t, backup.WriteHead(t.Context(), s, backup.Head{}), false, "HEAD must stay replaceable")
		})
	}
}
