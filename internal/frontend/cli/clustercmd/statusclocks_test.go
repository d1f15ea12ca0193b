package clustercmd

import (
	"slices"
	"strings"
	"testing"
	"time"

	"raftbank/internal/serverapi/opsapi"
)

func TestStatusReportsClocks(t *testing.T) {
	got := clockNotes(opsapi.Status{Shards: []opsapi.ShardStatus{{Cluster: "C1", Servers: []opsapi.ServerStatus{
		{Server: 1, Up: true, Role: "leader", TimeAheadNs: int64(time.Hour)}, {Server: 2, Up: true, ClockJumpNs: -2e9}, {Server: 3, Up: true},
	}}}})
	if !slices.EqualFunc(got, []string{"The time of C1 is 1h0m0s ahead", "The wall clock of server 2 has jumped back by 2s"}, strings.HasPrefix) {
		t.Errorf("got %q; want notes that C1 is 1h ahead and that the clock of server 2 jumped back by 2s", got)
	}
}
