package repair

import (
	"cmp"
	"errors"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/store"
)

const (
	// retryTicks is the minimum time between two requests for the same rows: 500 ms.
	retryTicks = 10
	// overdueRequests is the number of requests after which a repair counts as overdue.
	overdueRequests = 3
)

// Values of raftgroup.EventKey.
const (
	EventDamaged  = "history_damaged"
	EventRepaired = "history_repaired"
	EventLost     = "history_lost"
)

// History is the part of store.Store that a repair uses.
type History interface {
	Damage() []store.RowRange
	Copy(want store.RowRange) (store.Copy, error)
	Repair(c store.Copy) (blocks int, err error)
	Rows() uint64
	Erasures(rows store.RowRange) (erased []uint64, next uint64, err error)
	CheckOrigin(c store.Copy, previous, next []byte) error
}

// Options configure an Exchange.
type Options struct {
	Shard shard.ID
	// Peers are the other servers of the cluster. The servers of its parent or child are excluded:
	// their older rows are the same, but each cluster has its own erasures.
	Peers []shard.ServerID
}

// Exchange is one server's side of all repairs in its cluster. One goroutine owns it.
type Exchange struct {
	o        Options
	out      *raftgroup.Output
	history  History // nil before Attach
	founders []uint64
	now      uint64   // in ticks
	fetches  []*fetch // one for each damaged range, ascending
	repaired uint64   // number of repaired blocks
	// busyUntil is the tick until which this server counts as making progress, after it has
	// repaired a block of its own (see stepRequest).
	busyUntil uint64
}

// New returns an Exchange that adds its messages, events and fatal errors to out.
func New(o Options, out *raftgroup.Output) *Exchange { return &Exchange{o: o, out: out} }

// Attach sets the history, and the raft ids that founded the log from which it comes.
func (x *Exchange) Attach(h History, founders []uint64) {
	x.history = h
	x.founders = founders
}

// Tick requests one damaged range from all peers. The ranges take turns, because the repair of one
// range may need erasures that are recorded in another damaged range. The newest damage comes
// first: a caller is probably waiting for it.
func (x *Exchange) Tick() {
	x.now++
	x.followDamage()
	if len(x.fetches) == 0 {
		return
	}
	f := slices.MinFunc(x.fetches, func(a, b *fetch) int {
		return cmp.Or(cmp.Compare(a.dueAt, b.dueAt), cmp.Compare(b.foundAt, a.foundAt))
	})
	if f.dueAt > x.now {
		return
	}
	f.dueAt = x.now + retryTicks
	f.requests++
	clear(f.answered)
	for _, peer := range x.o.Peers {
		x.send(peer, message{kind: kindRequest, wanted: f.rows})
	}
}

// followDamage updates fetches, so that there is one for each range that is damaged now.
func (x *Exchange) followDamage() {
	if x.history == nil {
		return
	}
	var fetches []*fetch
	for _, rows := range pieces(x.history.Damage()) {
		f := x.overlapping(rows)
		if f == nil {
			x.event(raftgroup.LevelWarn, "found damage in the history", rows, EventDamaged)
		}
		if f == nil || f.rows != rows {
			f = newFetch(rows, x.now)
			x.logIfLost(f)
		}
		fetches = append(fetches, f)
	}
	x.fetches = fetches
}

// pieces splits ranges so that each fits in one copy. A peer searches only that far for intact
// rows, so lost rows at the start of a longer range would hide the rest.
func pieces(ranges []store.RowRange) (cut []store.RowRange) {
	for _, r := range ranges {
		for r.First < r.End {
			end := min(r.End, r.First-r.First%store.MaxCopyRows+store.MaxCopyRows)
			cut = append(cut, store.RowRange{First: r.First, End: end})
			r.First = end
		}
	}
	return cut
}

// overlapping returns the first fetch that has any of the rows, or nil.
func (x *Exchange) overlapping(rows store.RowRange) *fetch {
	i, _ := slices.BinarySearchFunc(x.fetches, rows.First, func(f *fetch, row uint64) int {
		return cmp.Compare(f.rows.End-1, row)
	})
	if i == len(x.fetches) || x.fetches[i].rows.First >= rows.End {
		return nil
	}
	return x.fetches[i]
}

// Step processes a peer's message. The transport has authenticated the sender.
func (x *Exchange) Step(from shard.ServerID, envelope *wire.Repair) {
	m, ok := decode(envelope.Body)
	if !ok || x.history == nil || !slices.Contains(x.o.Peers, from) {
		return
	}
	if m.shard != x.o.Shard || !slices.Equal(m.founders, x.founders) {
		return // another log has other rows at the same positions
	}
	switch m.kind {
	case kindRequest:
		x.stepRequest(from, m.wanted)
	case kindAnswer:
		x.stepAnswer(from, &m)
	}
}

// stepRequest answers a peer's request with a copy of the rows, or with no rows if this server has
// none of them intact.
func (x *Exchange) stepRequest(to shard.ServerID, wanted store.RowRange) {
	c, err := x.history.Copy(wanted)
	if err != nil {
		x.out.Fail(err)
		return
	}
	if len(c.Rows) == 0 && c.Applied < wanted.End && x.now < x.busyUntil {
		// This server may still reach the rows once its own repairs let it replay its log. Repeated
		// answers without progress would make the peer declare them lost.
		return
	}
	x.send(to, message{kind: kindAnswer, wanted: wanted, copy: c})
}

// stepAnswer processes a peer's answer. The answer may be of any age, because History.Repair adds
// the erasures that the copy lacks.
func (x *Exchange) stepAnswer(from shard.ServerID, m *message) {
	f := x.overlapping(m.wanted)
	if f == nil {
		return
	}
	if len(m.copy.Rows) == 0 {
		if f.rows != m.wanted {
			return
		}
		wasLost := x.lost(f)
		f.noteLacking(from, m.copy.Applied, len(x.o.Peers))
		if !wasLost {
			x.logIfLost(f)
		}
		return
	}
	delete(f.lacking, from)
	blocks, err := x.history.Repair(m.copy)
	if errors.Is(err, store.ErrNotRepaired) {
		f.refusal = err
	} else {
		x.out.Fail(err)
	}
	x.noteRepaired(m.copy.First, blocks, uint64(from))
}

func (x *Exchange) noteRepaired(first uint64, blocks int, from any) {
	if blocks == 0 {
		return
	}
	x.repaired += uint64(blocks)
	x.busyUntil = x.now + overdueRequests*retryTicks
	x.out.Event(raftgroup.LevelInfo, "repaired the history", "first_row", first, "blocks", blocks,
		"from", from, raftgroup.EventKey, EventRepaired)
	x.followDamage()
}

// lost reports whether every peer has answered that it has no copy, and none is about to get one. A
// silent peer may have a copy, so it keeps the rows from counting as lost.
func (x *Exchange) lost(f *fetch) bool { return len(f.lacking) == len(x.o.Peers) && !f.catchingUp() }

func (x *Exchange) logIfLost(f *fetch) {
	if x.lost(f) {
		x.event(raftgroup.LevelError, x.describe(f), f.rows, EventLost)
	}
}

func (x *Exchange) event(level int, text string, rows store.RowRange, name string) {
	x.out.Event(level, text, "first_row", rows.First, "last_row", rows.End-1, raftgroup.EventKey, name)
}

func (x *Exchange) send(to shard.ServerID, m message) {
	m.shard = x.o.Shard
	m.founders = x.founders
	x.out.Send(to, m.encode())
}
