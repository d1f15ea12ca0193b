package app

import (
	"fmt"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/text/human"
)

// RestartAdvice says how to bring back clusters that did not answer, as a hint. It may be empty.
func (a *App) RestartAdvice(silent ...int) string {
	if a.Faults != nil {
		return a.demoRestartAdvice()
	}
	if len(silent) == 0 {
		return ""
	}
	var names []string
	for _, n := range silent {
		names = append(names, shard.ID(n).String())
	}
	return fmt.Sprintf("if servers of %s are down, restart them first", human.List(names))
}

// demoRestartAdvice names every cluster that needs a restart now. The demo knows them, so it does not
// depend on which of them a failed request has needed.
func (a *App) demoRestartAdvice() string {
	var names []string
	for _, c := range a.Client.Topology().Clusters {
		if sandbox.NeedsRestart(a.Faults, c.Shard) {
			names = append(names, c.Shard.String())
		}
	}
	if names == nil {
		return ""
	}
	return "first restart the servers: Restart " + strings.Join(names, " ")
}
