package app

import (
	"fmt"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/supervisor"
	"raftbank/internal/text/human"
)

// RestartAdvice says how to bring back clusters that did not answer, as a hint. The demo knows which of
// its servers are dead, so there the result is "" if none of those clusters needs a restart.
func (a *App) RestartAdvice(clusters ...int) string {
	var names []string
	for _, n := range clusters {
		if a.Faults == nil || a.needsRestart(shard.ID(n)) {
			names = append(names, shard.ID(n).String())
		}
	}
	switch {
	case names == nil:
		return ""
	case a.Faults == nil:
		return fmt.Sprintf("if servers of %s are down, restart them first", human.List(names))
	}
	return "first restart the servers: Restart " + strings.Join(names, " ")
}

// needsRestart reports whether too many servers of one of the demo's clusters are dead for a majority.
func (a *App) needsRestart(id shard.ID) bool {
	all, _ := a.Faults.Servers(id) // an unknown cluster has no servers
	dead, _ := a.Faults.Servers(id, supervisor.Dead)
	return len(dead) > 0 && 2*len(dead) >= len(all)
}
