package webhook

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/memnet"
)

func TestASilentHTTP2ConnectionCostsOneAttempt(t *testing.T) {
	transport := newTransport()
	outage := memnet.SilentHTTP2Outage(t, transport, func(url string) error {
		d := &delivery{url: url, transport: transport}
		return d.post(context.Background(), FeedEvent{ID: "evt_1", JSON: []byte("{}")})
	})
	require.Less(t, outage, requestTimeout+2*time.Second)
}
