package session

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// ActFor sets the caller of the operations that begin from now on. "" is the client's own token.
func (e *Engine) ActFor(caller string) { e.caller = caller }

// actorsOf returns the callers of a request's items.
func actorsOf(items []*item) (actors ledger.Actors) {
	for i, it := range items {
		actors.Set(i, ledger.Actor{By: it.op.caller})
	}
	return actors
}

// withinActorLimit returns how many of the first items can share a request, which may have at most
// wire.MaxActorRuns runs of items with the same caller.
func withinActorLimit(items []*item) int {
	runs := 1
	for i := 1; i < len(items); i++ {
		if items[i].op.caller != items[i-1].op.caller {
			runs++
		}
		if runs > wire.MaxActorRuns {
			return i
		}
	}
	return len(items)
}
