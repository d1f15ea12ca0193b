package httpapi

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// connectToUnready opens a connection to an unready client server. ask sends a request on it.
func connectToUnready(t *testing.T) (ask func() *http.Response) {
	unready := func() error { return errors.New("no leader") }
	s := New(Options{Bank: quiet{}, Version: "test", Listen: loopback, Ready: unready}).Server(nil)
	l := make(pipes)
	go func() { _ = s.Serve(l) }()
	t.Cleanup(func() { s.Shutdown(context.Background()) })
	near, far := net.Pipe()
	l <- near
	responses := bufio.NewReader(far)
	return func() *http.Response {
		_, err := io.WriteString(far, "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n")
		require.NoError(t, err)
		r, err := http.ReadResponse(responses, nil)
		require.NoError(t, err)
		_, err = io.Copy(io.Discard, r.Body)
		require.NoError(t, err)
		require.Equal(t, http.StatusServiceUnavailable, r.StatusCode)
		require.Equal(t, "true", r.Header.Get("Raftbank-Unready"))
		return r
	}
}

func TestUnreadyServerClosesOnlyOldConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ask := connectToUnready(t)

		// A caller that retries every second keeps its connection for five attempts.
		for range 5 {
			require.False(t, ask().Close)
			<-time.After(time.Second)
		}
		require.True(t, ask().Close)
	})
}
