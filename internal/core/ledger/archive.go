package ledger

import "raftbank/internal/core/shard"

// Archive is a read-only view of the rows that a State had at one moment. Unlike the State, it may
// be used by another goroutine while entries are applied, so long reads do not delay payments. One
// goroutine uses it at a time.
type Archive struct {
	// rows has only the fields that Renew sets. Methods that need more must not be called.
	rows State
	// OnPause is what Pause calls. It may be nil.
	OnPause func()
}

// Pause may sleep, to leave the processor to payments. Work that can take more than a millisecond
// must call it often, and while it holds no lock.
func (a *Archive) Pause() {
	if a.OnPause != nil {
		a.OnPause()
	}
}

// pauseRows is how many consecutive rows are read between two calls of Pause.
const pauseRows = 128

// readInOrder is Read for a caller that goes through a range of rows.
func (a *Archive) readInOrder(position uint64, r *Row) {
	if position%pauseRows == 0 {
		a.Pause()
	}
	a.Read(position, r)
}

// Archive returns the rows that exist now. If the history is not a DiskHistory, the archive shares
// it and must stay on the State's goroutine.
func (s *State) Archive() *Archive {
	a := new(Archive)
	s.Renew(a)
	return a
}

// Renew makes an idle Archive of this State, or a zero one, show the rows that exist now.
func (s *State) Renew(a *Archive) {
	rows := &a.rows
	rows.shard = s.shard
	rows.genesis = s.genesis
	rows.placement = s.placement
	rows.actors.recent = s.actors.recent
	rows.settings = s.settings
	rows.refunds.committed = s.refunds.committed
	switch h, onDisk := s.history.(DiskHistory); {
	case !onDisk:
		rows.history = s.history
	case rows.history == nil:
		rows.history = h.Snapshot()
	default:
		h.Renew(rows.history)
	}
}

// Uncache makes an idle Archive of this State read its rows from the disk again. It then finds any
// damage that has begun since it last read them.
func (s *State) Uncache(a *Archive) {
	if h, onDisk := s.history.(DiskHistory); onDisk {
		h.Uncache(a.rows.history)
	}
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
