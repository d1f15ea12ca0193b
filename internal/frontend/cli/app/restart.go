package app

import (
	"fmt"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/text/human"
)

// RestartAdvice says how to bring back clusters that did not answer, as a hint. The demo knows which of
// its servers are dead, so there the result is "" if none of those clusters needs a restart.
func (a *App) RestartAdvice(clusters ...int) string {
	var names []string
	for _, n := range clusters {
		if a.Faults == nil || sandbox.NeedsRestart(a.Faults, shard.ID(n)) {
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
