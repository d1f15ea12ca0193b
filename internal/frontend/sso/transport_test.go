package sso

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProviderIsReachedWhileTheNameServerIsSilent(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	// The name server answers only once.
	var answered atomic.Bool
	transport := newTransport(func(context.Context, string) ([]net.IPAddr, error) {
		if answered.Swap(true) {
			<-t.Context().Done()
		}
		return []net.IPAddr{{IP: net.IPv4(127, 0, 0, 1)}}, nil
	}).(*http.Transport)
	transport.Proxy = nil
	transport.DisableKeepAlives = true

	client := http.Client{Transport: transport, Timeout: fetchTimeout}
	for range 2 {
		response, err := client.Get(strings.Replace(server.URL, "127.0.0.1", "provider.invalid", 1))
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
	}
}
