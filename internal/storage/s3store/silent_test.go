package s3store

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/memnet"
)

func TestRoleClientLeavesASilentHTTP2Connection(t *testing.T) {
	client := newRoleClient()
	outage := memnet.SilentHTTP2Outage(t, client.Transport.(*http.Transport), func(url string) error {
		response, err := client.Get(url)
		if err != nil {
			return err
		}
		return response.Body.Close()
	})
	require.Less(t, outage, stallTimeout)
}
