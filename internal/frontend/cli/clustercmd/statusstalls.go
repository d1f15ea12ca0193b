package clustercmd

import (
	"slices"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
)

// stallError returns an error if payments can hang although the servers are running. Transfers that
// wait for a cluster without a leader do not count, because status exits with 0 if servers are
// merely down.
func stallError(v *opsapi.Status) error {
	led := !slices.ContainsFunc(v.Shards, func(c opsapi.ShardStatus) bool { return c.Leader == nil })
	switch {
	case len(v.BrokenLinks) > 0:
		l := v.BrokenLinks[0]
		return exit.Errorf(client.CodeUnavailable, "server %d cannot reach server %d at %s, so payments can hang", l.Server, l.Peer, l.Addr).
			Hint("check the firewall, and that address in the configuration file of server %d. A corrected file needs no restart", l.Server)
	case len(v.LongInDoubt) > 0 && led:
		return exit.Errorf(client.CodeUnavailable, "transfers have been in doubt for a long time although every cluster has a leader").
			Hint("check the network between the leaders. To list these transfers, run: raftbank in-doubt")
	}
	return nil
}
