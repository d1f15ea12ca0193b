package replica

import (
	"fmt"
	"strconv"

	"raftbank/internal/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
)

// tickMs is the length of a tick on a server, for ages shown to people.
const tickMs = 50

// maxAdminBody is ten times what any client of ours asks with.
const maxAdminBody = 4 << 10

// view answers questions from the applied state.
func (r *Replica) view() *view.View {
	st := r.Group.Status()
	v := &view.View{State: r.state, Server: r.options.Server, Role: st.RoleText(), Term: st.Term, Commit: st.Commit}
	v.Index = r.options.Search
	v.Statements = &r.jobs.statements
	v.ScanBudget = r.options.Limits.ScanBudget
	v.Sums = &r.jobs.sums
	if r.lead.part != nil {
		v.AgeMs = r.ageMs
	}
	return v
}

// ageMs returns for how long this leader has known a prepared transfer.
func (r *Replica) ageMs(id ledger.TransferID) int64 {
	ticks, _ := r.lead.part.Age(id)
	return int64(ticks) * tickMs
}

// tell answers with a body, or says what is wrong with the question.
func (r *Replica) tell(c call, v any, err error) {
	if err != nil {
		r.answers.status(c, wire.StatusBadRequest, err.Error())
		return
	}
	r.queries.chargeLines(c.conn, v)
	r.answers.ok(c).Body = view.Encode(v)
}

// admin answers rare questions from the applied state, on any replica.
func (r *Replica) admin(c call, m *wire.AdminRequest) {
	if len(m.Body) > maxAdminBody { // to read it would stop the shard for as long as a thousand transfers take
		r.tell(c, nil, fmt.Errorf("the request has %d bytes; the limit is %d", len(m.Body), maxAdminBody))
		return
	}
	if !r.roomToWithhold(c) || m.Kind != wire.AdminStatus && r.stillLearner(c) {
		return
	}
	var v any
	var err error
	switch m.Kind {
	case wire.AdminStatus:
		v = r.status()
	case wire.AdminReplace:
		v, err = r.replace(m)
	case wire.AdminScrub:
		v, err = r.scrub(m)
	case wire.AdminGrow:
		r.grow(c, m)
		return
	default:
		v, err = r.view().Admin(m)
	}
	if answer, ok := v.(view.AfterCount); ok {
		r.recount(c, func(count *ledger.Count) { r.answerAdmin(c, m, answer(r.view(), count), nil) })
		return
	}
	r.answerAdmin(c, m, v, err)
}

func (r *Replica) answerAdmin(c call, m *wire.AdminRequest, v any, err error) {
	r.tell(c, v, err)
	if err == nil && m.Placement < r.smap.Version() { // so that an idle client finds a new cluster
		r.answers.ok(c).Table = r.table
	}
}

func (r *Replica) replace(m *wire.AdminRequest) (any, error) {
	q, err := view.Decode[api.ReplaceRequest](m.Body)
	if err != nil {
		return nil, err
	}
	p, err := r.Group.Replace(shard.ServerID(q.Server), q.Attempt, q.Force)
	return &api.ReplaceReply{Server: q.Server, Leader: int(p.Leader), Phase: p.Phase, Percent: p.Percent}, err
}

func (r *Replica) status() *api.ServerStatus {
	v := r.view()
	applied, _ := r.state.Applied()
	s := &api.ServerStatus{
		Server: int(r.options.Server), Shard: int(r.options.Shard), Role: v.Role, Term: v.Term, Commit: v.Commit, Applied: applied,
		Prepared: r.state.PreparedCount(), Hash: view.HashText(r.state.Hash()), Up: true, Note: r.Group.Note(), Version: r.options.Version,
		BackupNs: r.state.Marks().Backup.TimeNs, Counters: r.counters(),
		Level: r.state.Marks().Level, MaxLevel: ledger.Level, TimeAheadNs: r.timeAheadNs(), ClockJumpNs: r.jumpNs,
	}
	s.DiskNearlyFull, s.StateBytes, s.StateLimitBytes = r.Group.DiskNearlyFull(), r.state.Footprint().Total(), r.options.Limits.StateBytes
	s.SlowSyncMs, s.StalledSyncMs = r.Group.SlowSyncs()
	_, s.DecimalsRecorded = r.state.Decimals()
	configured, _, _ := r.options.Topology.Server(r.options.Server)
	s.Addr = configured.Addr
	if l := int(r.Group.Status().Leader); l != 0 {
		s.Leader = &l
	}
	r.describePlacement(s)
	if r.options.MoreStatus != nil {
		r.options.MoreStatus(s)
	}
	return s
}

// query answers a question about the history, at once from what is applied, or linearizably.
func (r *Replica) query(c call, m *wire.QueryRequest) {
	unsettled := false
	answer := func() {
		if m.Kind == wire.QueryRows {
			r.answerRows(c, m)
			return
		}
		if m.Kind == wire.QueryDecimals {
			r.answerDecimals(c, m)
			return
		}
		now := r.view()
		now.Unsettled = unsettled
		v, err := now.Query(m)
		if after, ok := v.(view.AfterCount); ok {
			r.answerAfterCount(c, m.Kind, after)
			return
		}
		if s, ok := v.(*view.Scan); ok && err == nil {
			r.scanOnce(c, m, s, unsettled)
			return
		}
		r.tell(c, v, err)
	}
	switch {
	case !r.open(c):
	case isFoundingQuery(m):
		r.answerFounding(c, m)
	case !m.Strong:
		answer()
	case r.leading(c) && r.roomToRead(c):
		r.reads.add(c, func() {
			if atNs, ok := view.Moment(m); ok {
				r.answerPast(c, m, atNs, answer)
				return
			}
			if m.Kind == wire.QueryPaymentTotals {
				r.settleForTotals(c, answer, func() {
					unsettled = true
					answer()
				})
				return
			}
			if m.Kind == wire.QueryRefunds { // an acknowledged payment or refund may still be prepared here
				if r.roomToSettle(c) {
					r.settleForRead(c, r.state.PreparedAbout(m.ID), func(*txn.Settlement) { answer() })
				}
				return
			}
			if captures := forcedCapturesFor(r.state, m); len(captures) > 0 {
				if r.roomToSettle(c) {
					r.settleForRead(c, captures, func(*txn.Settlement) { answer() })
				}
				return
			}
			if m.Kind != wire.QueryStatement || m.Cursor != "" {
				answer()
				return
			}
			// The newest page of a statement first settles what is prepared on the account, as a strong read of its balance does
			// (docs/internals/protocol.md, section 7): a transfer that was answered before must be told as posted, not as reserved. An outcome
			// needs no settling: the votes of all participants are one. Nor does a page behind a cursor, whose rows are what they are.
			r.settlePrepared(c, []shard.Account{m.Account}, func(*txn.Settlement) { answer() })
		})
	}
}

// maxRawRows bounds the rows of history that are told at once, as they are: 2 MiB.
const maxRawRows = 16384

// answerRows tells rows of history as they are. Rows never change, so any replica has the same.
func (r *Replica) answerRows(c call, m *wire.QueryRequest) {
	first, err := strconv.ParseUint(m.Cursor, 10, 64)
	if err != nil {
		r.tell(c, nil, fmt.Errorf("invalid row number %q", m.Cursor))
		return
	}
	r.answers.ok(c).Body = r.state.RawRows(first, min(int(m.Limit), maxRawRows))
}
