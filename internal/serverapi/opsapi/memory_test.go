package opsapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHealthOfDisksAndMemory(t *testing.T) {
	for name, x := range map[string]struct {
		server  ServerStatus
		mayStop bool
		problem string
	}{
		"enough memory":    {ServerStatus{StateBytes: 79, StateLimitBytes: 100}, true, ""},
		"no memory limit":  {ServerStatus{StateBytes: 79}, true, ""},
		"little memory":    {ServerStatus{StateBytes: 80, StateLimitBytes: 100}, true, "C1 take 80% of the memory that server 5 has"},
		"a full disk":      {ServerStatus{DiskNearlyFull: true, Note: "free some space"}, false, "free some space"},
		"one of five late": {ServerStatus{Note: "is fetching"}, true, "is fetching"},
	} {
		// The fifth server of an otherwise healthy cluster has the status under test.
		c := ShardStatus{Cluster: "C1", Leader: new(1), Servers: []ServerStatus{{}, {}, {}, {}, x.server}}
		for i := range c.Servers {
			c.Servers[i].Server, c.Servers[i].Up = i+1, true
		}
		problems, mayStop := (&Status{Shards: []ShardStatus{c}}).Health()
		text := strings.Join(problems, "; ")
		require.Equal(t, x.mayStop, mayStop, name)
		require.Contains(t, text, x.problem, name)
		if x.problem == "" {
			require.Empty(t, text, name)
		}
	}
}
