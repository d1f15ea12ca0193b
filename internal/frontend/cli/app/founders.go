package app

import (
	"fmt"
	"slices"

	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// AwaitedFounders names the servers to start if no server serves yet, and those that run are
// waiting for the others, as in a new bank. Otherwise it returns "".
func AwaitedFounders(s opsapi.Status) string {
	var waiting, silent []int
	for _, c := range s.Shards {
		for _, server := range c.Servers {
			switch {
			case server.Up || server.Cause == client.CauseOldServer:
				return ""
			case server.Cause == client.CauseNotServing:
				waiting = append(waiting, server.Server)
			default:
				silent = append(silent, server.Server)
			}
		}
	}
	if len(waiting) == 0 || len(silent) == 0 {
		return ""
	}
	slices.Sort(silent)
	names := human.Servers(silent)
	first, last := silent[0], silent[len(silent)-1]
	if len(silent) > 2 && last-first+1 == len(silent) {
		names = fmt.Sprintf("servers %d to %d", first, last)
	}
	return "the rest of the bank: start " + names
}
