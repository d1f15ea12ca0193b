package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// StepPeer processes a message from another server. The transport has authenticated the sender.
func (r *Replica) StepPeer(from shard.ServerID, m wire.Message) {
	if r.Group.Alarm() != "" && wire.TypeOf(m) != wire.TypeProbe && wire.TypeOf(m) != wire.TypeInquire {
		return
	}
	if r.Group.Step(from, m) {
		return
	}
	switch m := m.(type) {
	case *wire.Greet:
		r.stepGreet(from, m)
	case *wire.GreetReply:
		r.stepGreetReply(from, m)
	case *wire.InquireRequest:
		c := call{server: uint32(from), request: m.Request}
		if r.admit(c, m) {
			r.answerOrDelay(c, func() { r.inquire(c, m) })
		}
	case *wire.TableRequest:
		c := call{server: uint32(from), request: m.Request}
		if r.admit(c, m) {
			r.serveTable(c, m)
		}
	case *wire.Reply:
		r.stepInquiryReply(from, m)
	default:
		r.Group.Counters["bad_messages"]++
	}
}

// StepClient processes a request from a client connection. Transfers, PREPAREs, FINISHes, changes
// and placement tables are served immediately. All other requests are queued (see queries.go).
func (r *Replica) StepClient(conn uint64, m wire.Message) {
	switch m.(type) {
	case *wire.TransferRequest, *wire.PrepareRequest, *wire.FinishRequest, *wire.ChangeRequest, *wire.TableRequest:
		r.serve(conn, m, nil)
	case *wire.InquireRequest, *wire.StatusRequest, *wire.CancelRequest, *wire.BalanceRequest, *wire.AuditRequest,
		*wire.QueryRequest, *wire.AdminRequest:
		r.enqueue(conn, m)
	default:
		r.Group.Counters["bad_messages"]++
	}
}

// serve makes the checks that all client requests share, and dispatches a request by its type.
// bill is nil unless the request was queued.
func (r *Replica) serve(conn uint64, m wire.Message, bill *bill) {
	c := call{conn: conn, request: wire.HeaderOf(m).Request}
	if m, ok := m.(*wire.AdminRequest); ok {
		r.admin(c, m) // served in every state, whichever shard it names
		return
	}
	if !r.admit(c, m) || !r.admitActors(c, wire.HeaderOf(m)) {
		return
	}
	switch m := m.(type) {
	case *wire.TransferRequest:
		request := transferRequest{call: c, kind: ledger.CmdTransfer, actors: m.Actors, tickets: m.Tickets, again: m.Again}
		cmd := ledger.Command{Kind: request.kind, Records: m.Records}
		if m.Restricted {
			r.acceptRestricted(request, cmd, m)
		} else {
			r.acceptTransfers(request, cmd)
		}
	case *wire.PrepareRequest:
		request := transferRequest{call: c, kind: ledger.CmdPrepare, actors: m.Actors, tickets: m.Tickets, again: m.Again}
		cmd := ledger.Command{Kind: request.kind, Records: m.Records, Digests: m.Digests}
		switch {
		case !r.digestsMatch(c, m):
		case m.Restricted:
			r.acceptRestricted(request, cmd, m)
		default:
			r.acceptTransfers(request, cmd)
		}
	case *wire.FinishRequest:
		r.finish(c, m)
	case *wire.ChangeRequest:
		r.answerOrDelay(c, func() { r.change(c, m) })
	case *wire.InquireRequest:
		r.inquire(c, m)
	case *wire.StatusRequest:
		r.lookUpOutcomes(c, m)
	case *wire.CancelRequest:
		r.cancel(c, m)
	case *wire.BalanceRequest:
		r.balances(c, m)
	case *wire.AuditRequest:
		r.audit(c, m)
	case *wire.QueryRequest:
		r.query(c, m, bill)
	case *wire.TableRequest:
		r.serveTable(c, m)
	default:
		panic("unreachable: StepClient knows every request")
	}
}

// admit reports whether this replica can serve a request at all. If not, it rejects the request.
func (r *Replica) admit(c call, m wire.Message) bool {
	if id := wire.HeaderOf(m).Shard; id != r.options.Shard {
		r.answers.status(c, wire.StatusWrongShard, fmt.Sprintf("server %s serves %s, not %s", r.options.Server, r.options.Shard, id))
		return false
	}
	return r.serving(c) && r.atVersion(c, m) && r.canWithhold(c)
}

// serving reports whether the applied state may be used. It replies NOT_READY during an alarm,
// while the log is being replayed, and on the learner of a split.
func (r *Replica) serving(c call) bool {
	if r.Group.Alarm() != "" || r.Group.Replaying() {
		r.answers.notReady(c, r.Group.Notice())
		return false
	}
	return !r.stillLearner(c)
}

// stillLearner reports whether this server belongs to a new cluster and has not applied its SPLIT
// yet, and if so replies NOT_READY. Until then its state is a copy of the parent's.
func (r *Replica) stillLearner(c call) bool {
	if !r.state.Following() {
		return false
	}
	r.answers.notReady(c, r.Group.Notice())
	return true
}

// leading reports whether this replica is the leader and may propose. A follower replies
// NOT_LEADER. The leader of a new shard replies BUSY until it has proposed GENESIS, because no
// command may precede that in the log.
func (r *Replica) leading(c call) bool {
	r.syncLeadership()
	switch {
	case r.lead.participant == nil:
		r.answers.status(c, wire.StatusNotLeader, "")
	case !r.lead.genesisProposed && r.state.Genesis() == nil:
		r.busy(c, r.options.Shard.String()+" is still initializing")
	default:
		return true
	}
	return false
}

// hasCapacity reports whether the log can accept a write that prepares up to the given number of
// transfers. If not, it replies BUSY. It must be called before any item of the request is queued.
func (r *Replica) hasCapacity(c call, prepares int) bool {
	l := &r.options.Limits
	switch {
	case r.queue.bytes+r.bytesAwaitingClocks() > l.InflightBytes:
		r.busy(c, "too much data is waiting to be committed")
	case r.logLagging():
		r.busy(c, "log entries are taking too long to commit")
	case prepares > 0 && r.state.PreparedCount()+r.queue.prepares+prepares > l.Prepared:
		r.busy(c, "too many prepared transfers")
	default:
		return true
	}
	return false
}

// logLagging reports whether the log has a backlog that is both large and old. A brief stall of the
// disk does not count.
func (r *Replica) logLagging() bool {
	if r.queue.bytes < lagBytes {
		return false
	}
	oldest := r.queue.oldest()
	return oldest != nil && r.timeNs-oldest.sinceNs >= lagNs
}

func (r *Replica) busy(c call, why string) { r.busyWith(c, wire.CodeNone, why) }

func (r *Replica) busyWith(c call, code wire.Code, why string) {
	r.Group.Counters["busy"]++
	r.answers.refuse(c, wire.StatusBusy, code, why)
}

// initialized reports whether GENESIS has been applied, and replies NOT_READY if not. GENESIS
// creates the shard's initial accounts. Clients already route requests for them here, so they must
// not be reported as missing.
func (r *Replica) initialized(c call) bool {
	if r.state.Genesis() == nil {
		r.answers.status(c, wire.StatusNotReady, r.options.Shard.String()+" is not initialized yet")
		return false
	}
	return true
}
