package sso

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/memnet"
)

// Otherwise new keys would be unknown, and withdrawn ones would keep working.
func TestASilentHTTP2ConnectionIsGoneBeforeTheNextFetch(t *testing.T) {
	transport := newTransport(nil).(*http.Transport)
	client := http.Client{Transport: transport, Timeout: fetchTimeout}
	outage := memnet.SilentHTTP2Outage(t, transport, func(url string) error {
		response, err := client.Get(url)
		if err != nil {
			return err
		}
		return response.Body.Close()
	})
	require.Less(t, outage, fetchTimeout+fetchPause)
}
