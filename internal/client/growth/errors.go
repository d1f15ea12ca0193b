package growth

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// RefusedError means that the bank's state does not allow the split, or its cancellation.
type RefusedError struct{ Reason string }

// Error returns the reason.
func (e *RefusedError) Error() string { return e.Reason }

// InvalidError means that the split does not fit the bank's table, and never will.
type InvalidError struct{ Reason string }

// Error returns the reason.
func (e *InvalidError) Error() string { return e.Reason }

// LevelError means that a shard cannot log placement tables yet.
type LevelError struct {
	Shard shard.ID
	Level uint32
}

// Error names the shard and the level that it needs.
func (e *LevelError) Error() string {
	return fmt.Sprintf("%s is at format level %d, but a split needs level %d on every cluster", e.Shard, e.Level, ledger.LevelFacts)
}

// checkLevel returns a *LevelError if the reply to a probe shows a format level too low for a
// split.
func checkLevel(s shard.ID, reply *wire.Reply) error {
	if level := reply.Level; level < ledger.LevelFacts {
		return &LevelError{Shard: s, Level: level}
	}
	return nil
}
