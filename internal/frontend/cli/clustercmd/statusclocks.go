package clustercmd

import (
	"fmt"
	"time"

	"raftbank/internal/serverapi/opsapi"
)

// clockNotes describes the clusters whose time is ahead, and the servers whose wall clock has jumped.
func clockNotes(v opsapi.Status) (notes []string) {
	for _, sh := range v.Shards {
		if leader := sh.LeadingServer(); leader != nil && leader.TimeAheadNs > 0 {
			notes = append(notes, fmt.Sprintf("The time of %s is %s ahead of its servers' clocks. Until they catch up, payments are dated in the future, and holds may expire early",
				sh.Cluster, time.Duration(leader.TimeAheadNs).Round(time.Second)))
		}
		for _, s := range sh.Servers {
			if jump, direction := time.Duration(s.ClockJumpNs), "forward"; jump != 0 {
				if jump < 0 {
					direction = "back"
				}
				notes = append(notes, fmt.Sprintf("The wall clock of server %d has jumped %s by %s. The server follows it if the jump lasts for a minute",
					s.Server, direction, jump.Abs().Round(100*time.Millisecond)))
			}
		}
	}
	return notes
}
