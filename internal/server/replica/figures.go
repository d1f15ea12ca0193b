package replica

import (
	"maps"

	"raftbank/internal/core/ledger"
	"raftbank/internal/server/raftgroup"
)

// Figures are what a replica shows to those who watch it. They are a copy.
type Figures struct {
	raftgroup.Status
	NotServing string // why; "": it serves
	Applied    uint64
	Alarms     map[string]bool
	Peers      []raftgroup.Peer
	Queued     int // items on their way through the log
	Bytes      int // likewise
	Prepared   int
	OldestMs   int64 // since this leader knows of the oldest prepared transfer
	DueHolds   int   // whose time is over, and that have not ended; maxExpiring at most
	Ends       []Ends
	Counters   map[string]uint64
	Throttled  map[string]uint64 // requests that were delayed or refused, by quota
	Marks      ledger.Marks
	Placement  PlacementFigures
	// These are as in api.ServerStatus.
	StateBytes, StateLimitBytes uint64
	TimeAheadNs, ClockJumpNs    int64
}

// Ends says how many transfers and holds have ended in one way that this replica has applied since its start.
type Ends struct {
	Cross   bool // with another shard
	Outcome string
	Reason  string // of an abort
	Count   uint64
}

// tally counts transfers by their end. Committed is the reason "none".
type tally [256]uint64

// Figures returns them.
func (r *Replica) Figures() *Figures {
	f := &Figures{
		Status: r.Group.Status(), NotServing: r.Group.NotServing(), Alarms: r.Group.Alarms(), Peers: r.Group.Peers(), Prepared: r.state.PreparedCount(),
		DueHolds: len(r.state.DueHolds(r.Group.Time(), maxExpiring)), Counters: r.counters(), Marks: r.state.Marks(),
		TimeAheadNs: r.timeAheadNs(), ClockJumpNs: r.jumpNs, Placement: r.placementFigures(),
	}
	f.StateBytes, f.StateLimitBytes = r.state.Footprint().Total(), r.options.Limits.StateBytes
	f.Throttled = maps.Clone(r.queries.throttles.counts)
	f.Applied, _ = r.state.Applied()
	f.Queued, f.Bytes = r.queue.size()
	f.OldestMs = r.OldestPreparedMs()
	for kind := range r.ends {
		for reason, n := range r.ends[kind] {
			switch e := (Ends{Cross: kind == 1, Outcome: ledger.Aborted.String(), Reason: ledger.Reason(reason).String(), Count: n}); {
			case ledger.Reason(reason) == ledger.ReasonNone:
				e.Outcome, e.Reason = ledger.Committed.String(), ""
				f.Ends = append(f.Ends, e)
			case n > 0:
				f.Ends = append(f.Ends, e)
			}
		}
	}
	return f
}

// counters returns what replica and group have counted since the start of the process.
func (r *Replica) counters() map[string]uint64 {
	all := maps.Clone(r.Group.Counters)
	if r.lead.part != nil {
		all["certificates_ignored"] = r.lead.part.Ignored
	}
	return all
}

// size returns how many items are on their way through the log, and their bytes.
func (q *queue) size() (items, bytes int) {
	for _, ps := range [][]*proposal{q.proposed, q.open} {
		for _, p := range ps {
			bytes += p.bytes
			for i := range p.waiters {
				items += int(p.waiters[i].count)
			}
		}
	}
	return items, bytes
}

// countEnds counts the transfers to which a command gave their end.
func (r *Replica) countEnds(kind ledger.CommandKind, results []ledger.Result) {
	t := &r.ends[1]
	switch kind {
	case ledger.CmdTransfer:
		t = &r.ends[0]
	case ledger.CmdPrepare, ledger.CmdFinish, ledger.CmdFinishVotes, ledger.CmdPoison, ledger.CmdCancel:
	default:
		return
	}
	for i := range results {
		res := &results[i]
		if res.Code == ledger.ResultState && res.State >= ledger.Committed && res.TimeNs == 0 { // else it ended earlier
			t[res.Reason]++
		}
	}
}
