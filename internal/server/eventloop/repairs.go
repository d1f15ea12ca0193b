package eventloop

import (
	"errors"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/server/repair"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/store"
)

// yieldEveryTicks is the minimum time between two handovers because of an overdue repair: 5 s. The
// limit is needed because the next leader may lack the same rows.
const yieldEveryTicks = 100

// repairs connects a server's repair.Exchange to its replica. It implements replica.Damage and
// raftgroup.Source, and outlives the store and the replica.
type repairs struct {
	*store.Store // nil until it is opened

	exchange *repair.Exchange
	out      raftgroup.Output // what exchange has produced since the last flush
	stall    *stall           // nil unless the server is stalled
	// replayed are the damaged rows that the last reload tried to rewrite by replaying the log.
	replayed store.RowRange
	// overdue is set if a request has been delayed by an overdue repair since the last tick.
	overdue    bool
	yieldTicks int // until leadership may be handed over again

	files fileDamage
}

func newRepairs(cluster *shard.Cluster, self shard.ServerID) *repairs {
	o := repair.Options{Shard: cluster.Shard}
	for _, p := range cluster.Servers {
		if p.ID != self {
			o.Peers = append(o.Peers, p.ID)
		}
	}
	r := &repairs{}
	r.exchange = repair.New(o, &r.out)
	return r
}

// attach switches to a store that was just opened.
func (r *repairs) attach(s *store.Store, founders []uint64) {
	r.Store = s
	r.exchange.Attach(s, founders)
}

// tick advances the repairs. It reports whether a leader should hand over because a repair is
// overdue, so that the waiting requests reach another replica. That helps if a peer has the rows,
// but its copies do not arrive.
func (r *repairs) tick() (yield bool) {
	r.exchange.Tick()
	r.yieldTicks = max(r.yieldTicks-1, 0)
	yield = r.overdue && r.yieldTicks == 0
	r.overdue = false
	if yield {
		r.yieldTicks = yieldEveryTicks
	}
	return yield
}

// flush moves what the exchange has produced to an output.
func (r *repairs) flush(to *raftgroup.Output) {
	out := r.out.Take()
	to.Sends = append(to.Sends, out.Sends...)
	to.Events = append(to.Events, out.Events...)
	to.Fail(out.Fatal)
}

// Cause implements replica.Damage.
func (r *repairs) Cause(recovered any) error {
	if damage, ok := store.AsHistoryDamage(recovered); ok {
		return damage
	}
	return nil
}

// Delays implements replica.Damage.
func (r *repairs) Delays(cause error) string {
	damage, _ := store.AsHistoryDamage(cause)
	progress := r.exchange.Progress(damage.Rows)
	r.overdue = r.overdue || progress.Overdue
	return progress.Text
}

// Part implements raftgroup.Source.
func (r *repairs) Part(kind wire.PartKind, position uint64, max int) ([]byte, bool, error) {
	data, ok, err := r.Store.Part(kind, position, max)
	if cause := r.Cause(err); cause != nil {
		r.Delays(cause)
		return nil, false, raftgroup.ErrPartDamaged
	}
	if r.isIndexDamage(err) {
		return nil, false, raftgroup.ErrPartDamaged
	}
	return data, ok, err
}

// Pin implements raftgroup.Source. It does not offer a damaged checkpoint. This server then hands
// over, and the next leader offers its own.
func (r *repairs) Pin() (wire.Manifest, bool, error) {
	m, ok, err := r.Store.Pin()
	if r.isIndexDamage(err) {
		return wire.Manifest{}, false, nil
	}
	return m, ok, err
}

// isIndexDamage reports whether a read has failed because of damage that status shows.
func (r *repairs) isIndexDamage(err error) bool {
	return errors.Is(err, datadir.ErrDamaged) && r.IndexDamage() != ""
}

// Repairs returns the state of the repairs of the history.
func (s *Server) Repairs() repair.Status {
	status := s.repairs.exchange.Status()
	if stall := s.repairs.stall; stall != nil {
		status.Stalled = true
		status.Text = s.repairs.exchange.Progress(stall.damage.Rows).Text
	}
	return status
}
