package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
)

// tickMs is the length of a server's tick. It is used only to report ages.
const tickMs = 50

// maxAdminBody is ten times the size of the largest admin request that raftbank's clients send.
const maxAdminBody = 4 << 10

// view returns a view.View for answering queries from the applied state.
func (r *Replica) view() *view.View {
	st := r.Group.Status()
	v := &view.View{State: r.state, Server: r.options.Server, Role: st.RoleText(), Term: st.Term, Commit: st.Commit}
	v.Topology = r.options.Topology
	v.Pending = r.Group.Pending()
	v.Index = r.options.Search
	v.Statements = &r.jobs.statements
	v.ScanBudget = r.options.Limits.ScanBudget
	v.Sums = r.jobs.sums
	v.SumStore = r.options.SumStore
	if r.lead.participant != nil {
		v.AgeMs = r.ageMs
	}
	return v
}

// ageMs returns how long this leader has known about a prepared transfer.
func (r *Replica) ageMs(id ledger.TransferID) int64 {
	ticks, _ := r.lead.participant.Age(id)
	return int64(ticks) * tickMs
}

// answerWith replies with v as the encoded body, or rejects the request as invalid if err is not
// nil.
func (r *Replica) answerWith(c call, v any, err error) {
	if err != nil {
		r.answers.status(c, wire.StatusBadRequest, err.Error())
		return
	}
	if read, ok := v.(accountView); ok { // from answerWithMetadata
		r.answerView(c, read)
		return
	}
	r.answers.ok(c).Body = view.Encode(v)
}

// admin serves an operator's request. Any replica answers it from its applied state, except for the
// steps of a split.
func (r *Replica) admin(c call, m *wire.AdminRequest) {
	if len(m.Body) > maxAdminBody { // decoding a large body could block the shard for as long as a thousand transfers take
		r.answerWith(c, nil, fmt.Errorf("the request has %d bytes; the limit is %d", len(m.Body), maxAdminBody))
		return
	}
	if !r.canWithhold(c) || m.Kind != wire.AdminStatus && r.stillLearner(c) {
		return
	}
	var v any
	var err error
	switch m.Kind {
	case wire.AdminStatus:
		v = &serverapi.StatusReply{ServerStatus: *r.statusFor(c), RevocationList: r.revocationList()}
	case wire.AdminReplace:
		v, err = r.replace(m)
	case wire.AdminAbandon:
		v, err = r.abandon(m)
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
	if scan, ok := v.(*view.Scan); ok {
		r.queueScan(origin{calls: []call{c}, request: m}, scan, 0)
		return
	}
	r.answerAdmin(c, m, v, err)
}

func (r *Replica) answerAdmin(c call, m *wire.AdminRequest, v any, err error) {
	r.answerWith(c, v, err)
	if err == nil && m.Placement < r.smap.Version() { // lets an idle client learn of a new cluster
		r.answers.ok(c).Table = r.table
	}
}

func (r *Replica) replace(m *wire.AdminRequest) (any, error) {
	q, err := view.Decode[serverapi.ReplaceRequest](m.Body)
	if err != nil {
		return nil, err
	}
	p, err := r.Group.Replace(shard.ServerID(q.Server), q.Attempt, q.Force)
	return &serverapi.ReplaceReply{Server: q.Server, Leader: int(p.Leader), Phase: p.Phase, Percent: p.Percent, Obstacle: p.Obstacle}, err
}

func (r *Replica) abandon(m *wire.AdminRequest) (any, error) {
	q, err := view.Decode[serverapi.AbandonRequest](m.Body)
	if err != nil {
		return nil, err
	}
	return &serverapi.AbandonReply{Removed: r.Group.Abandon(q.Servers)}, nil
}

func (r *Replica) status() *serverapi.ServerStatus {
	v := r.view()
	applied, _ := r.state.Applied()
	s := &serverapi.ServerStatus{
		Server: int(r.options.Server), Shard: int(r.options.Shard), Role: v.Role, Term: v.Term, Commit: v.Commit, Applied: applied,
		Prepared: r.state.PreparedCount(), Hash: view.HashText(r.state.Hash()), Up: true, Note: r.Group.Note(), Version: r.options.Version,
		BackupNs: r.state.Marks().Backup.TimeNs, Counters: r.counters(),
		Level: r.state.Marks().Level, MaxLevel: ledger.Level, TimeAheadNs: r.timeAheadNs(), ClockJumpNs: r.jumpNs,
	}
	s.DiskNearlyFull = r.Group.DiskNearlyFull()
	s.StateBytes = r.state.Footprint().Total()
	s.StateLimitBytes = r.options.Limits.StateBytes
	s.Revocations = r.state.RevocationsInUse(r.tokenKeys())
	s.SlowSyncMs, s.StalledSyncMs = r.Group.SlowSyncs()
	s.StalledReadMs = int64(r.Group.StalledReadTicks()) * tickMs
	_, s.DecimalsRecorded = r.state.Decimals()
	configured, _, _ := r.options.Topology.Server(r.options.Server)
	s.Addr = configured.Addr
	if l := int(r.Group.Status().Leader); l != 0 {
		s.Leader = &l
	}
	for _, server := range r.Group.Awaited() {
		s.AwaitedServers = append(s.AwaitedServers, int(server))
	}
	s.Pending = v.Pending
	r.describePlacement(s)
	if r.options.MoreStatus != nil {
		r.options.MoreStatus(s)
	}
	return s
}
