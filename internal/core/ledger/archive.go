package ledger

import "raftbank/internal/core/shard"

// Archive is a read-only view of the rows that a State had at one moment. Unlike the State, it may
// be used by another goroutine while entries are applied, so long reads do not delay payments. One
// goroutine uses it at a time.
type Archive struct {
	// rows has only a shard, a genesis, a placement, a history and recent actors. Methods that need
	// more must not be called.
	rows State
	// Pause, if set, is called between the chunks of a report's read, which can take seconds. It
	// may sleep.
	Pause func()
}

func (a *Archive) pause() {
	if a.Pause != nil {
		a.Pause()
	}
}

// Snapshotter is a History that can be read by another goroutine while rows are appended.
type Snapshotter interface {
	// Snapshot returns the rows that exist now. The result must only be read.
	Snapshot() History
}

// Archive returns the rows that exist now. If the history is not a Snapshotter, as the one in
// memory is not, the archive shares it and must stay on the State's goroutine.
func (s *State) Archive() *Archive {
	a := &Archive{rows: State{shard: s.shard, genesis: s.genesis, placement: s.placement, history: s.history}}
	a.rows.actors.recent = s.actors.recent
	if h, ok := s.history.(Snapshotter); ok {
		a.rows.history = h.Snapshot()
	}
	return a
}

// Shard returns the shard whose rows these are.
func (a *Archive) Shard() shard.ID { return a.rows.shard }

// Len returns the number of rows.
func (a *Archive) Len() uint64 { return a.rows.history.Len() }

// Read copies the row at a position below Len into r. It fails as History.Read does.
func (a *Archive) Read(position uint64, r *Row) { a.rows.history.Read(position, r) }

// OperationOf is State.OperationOf.
func (a *Archive) OperationOf(r *Row) Operation { return a.rows.OperationOf(r) }

// TextOf is State.TextOf.
func (a *Archive) TextOf(r *Row) string { return a.rows.TextOf(r) }

// TextAt is State.TextAt.
func (a *Archive) TextAt(r *Row) shard.ID { return a.rows.TextAt(r) }

// ActorOf is State.ActorOf.
func (a *Archive) ActorOf(r *Row) Actor { return a.rows.ActorOf(r) }

// ActorAt is State.ActorAt.
func (a *Archive) ActorAt(position uint64, link ActorLink) Actor {
	return a.rows.ActorAt(position, link)
}

// Rows is State.Rows.
func (a *Archive) Rows(from uint64, n int) []Row { return a.rows.Rows(from, n) }

// Route is the function Route with the newest table. See also RouteAt.
func (a *Archive) Route(op Operation) (Routing, Reason) { return a.rows.Route(op) }

// HoldAt is State.HoldAt.
func (a *Archive) HoldAt(r *Row) Hold { return a.rows.HoldAt(r) }

// AdjustmentOf is State.AdjustmentOf.
func (a *Archive) AdjustmentOf(resize *Row) *Row { return a.rows.AdjustmentOf(resize) }

// EmptiedByDecrease is State.EmptiedByDecrease.
func (a *Archive) EmptiedByDecrease(h *Hold) bool { return a.rows.EmptiedByDecrease(h) }
