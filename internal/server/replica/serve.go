package replica

import (
	"fmt"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// StepPeer takes a message of another server. The transport has authenticated the sender.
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
			r.takeTable(c, m)
		}
	case *wire.Reply:
		r.stepInquiryReply(from, m)
	default:
		r.Group.Counters["bad_messages"]++
	}
}

// StepClient takes a request of a client's connection. Queries wait for their turn.
func (r *Replica) StepClient(conn uint64, m wire.Message) {
	switch m.(type) {
	case *wire.TransferRequest, *wire.PrepareRequest, *wire.FinishRequest, *wire.ChangeRequest, *wire.TableRequest:
		r.serve(conn, m)
	case *wire.InquireRequest, *wire.StatusRequest, *wire.CancelRequest, *wire.BalanceRequest, *wire.AuditRequest,
		*wire.QueryRequest, *wire.AdminRequest:
		r.enqueue(conn, m)
	default:
		r.Group.Counters["bad_messages"]++
	}
}

// serve serves a client's request, if this replica can.
func (r *Replica) serve(conn uint64, m wire.Message) {
	c := call{conn: conn, request: wire.HeaderOf(m).Request}
	if m, ok := m.(*wire.AdminRequest); ok {
		r.admin(c, m) // in every state, and whatever shard it names
		return
	}
	if !r.admit(c, m) || !r.admitActors(c, wire.HeaderOf(m)) {
		return
	}
	switch m := m.(type) {
	case *wire.TransferRequest:
		if !m.Restricted || r.mayDebit(c, m.Records) {
			r.take(c, ledger.Command{Kind: ledger.CmdTransfer, Records: m.Records, Actors: m.Actors}, m.Again)
		}
	case *wire.PrepareRequest:
		if r.digestsMatch(c, m) && (!m.Restricted || r.mayDebit(c, m.Records)) {
			r.take(c, ledger.Command{Kind: ledger.CmdPrepare, Records: m.Records, Digests: m.Digests, Actors: m.Actors}, m.Again)
		}
	case *wire.FinishRequest:
		r.finish(c, m)
	case *wire.ChangeRequest:
		r.answerOrDelay(c, func() { r.change(c, m) })
	case *wire.InquireRequest:
		r.inquire(c, m)
	case *wire.StatusRequest:
		r.outcomes(c, m)
	case *wire.CancelRequest:
		r.cancel(c, m)
	case *wire.BalanceRequest:
		r.balances(c, m)
	case *wire.AuditRequest:
		r.audit(c, m)
	case *wire.QueryRequest:
		r.query(c, m)
	case *wire.TableRequest:
		r.takeTable(c, m)
	default:
		panic("unreachable: StepClient knows every request")
	}
}

// admit answers requests that this replica cannot serve at all.
func (r *Replica) admit(c call, m wire.Message) bool {
	if id := wire.HeaderOf(m).Shard; id != r.options.Shard {
		r.answers.status(c, wire.StatusWrongShard, fmt.Sprintf("server %s serves %s, not %s", r.options.Server, r.options.Shard, id))
		return false
	}
	return r.serving(c) && r.atVersion(c, m) && r.roomToWithhold(c)
}

// serving answers NOT_READY unless the applied state may be used.
func (r *Replica) serving(c call) bool {
	switch {
	case r.Group.Alarm() != "":
		r.answers.status(c, wire.StatusNotReady, r.Group.Alarm())
	case r.Group.Replaying():
		r.answers.status(c, wire.StatusNotReady, wire.Notice{Server: r.options.Server, Detail: r.Group.Note()}.Encode())
	default:
		return !r.stillLearner(c)
	}
	return false
}

// stillLearner answers NOT_READY on a new server that has not applied its SPLIT. Its state is the parent's.
func (r *Replica) stillLearner(c call) bool {
	if !r.state.Following() {
		return false
	}
	r.answers.status(c, wire.StatusNotReady, wire.Notice{Server: r.options.Server, Detail: r.Group.Note()}.Encode())
	return true
}

// leading answers NOT_LEADER unless this replica leads, and BUSY for the moment in which what it proposes could come before GENESIS.
func (r *Replica) leading(c call) bool {
	r.followLeadership()
	switch {
	case r.lead.part == nil:
		r.answers.status(c, wire.StatusNotLeader, "")
	case !r.lead.founded && r.state.Genesis() == nil:
		r.busy(c, r.options.Shard.String()+" is still initializing")
	default:
		return true
	}
	return false
}

// room answers BUSY over a bound. Nothing of the request has been taken then.
func (r *Replica) room(c call, prepares int) bool {
	l := &r.options.Limits
	switch {
	case r.queue.bytes > l.InflightBytes:
		r.busy(c, "too much data is waiting to be committed")
	case r.late():
		r.busy(c, "log entries are taking too long to commit")
	case prepares > 0 && r.state.PreparedCount()+r.queue.prepares+prepares > l.Prepared:
		r.busy(c, "too many prepared transfers")
	default:
		return true
	}
	return false
}

// roomOnDisk answers BUSY while disks of the shard are nearly full. What ends transfers does not ask, nor do reads.
func (r *Replica) roomOnDisk(c call) bool {
	full := r.Group.NoRoom()
	if full != "" {
		r.busy(c, full)
	}
	return full == ""
}

// late reports whether the log is behind by more than a stall of the disk explains.
func (r *Replica) late() bool {
	if r.queue.bytes < lateBytes {
		return false
	}
	oldest := r.queue.oldest()
	return oldest != nil && r.timeNs-oldest.sinceNs >= lateNs
}

func (r *Replica) busy(c call, why string) {
	r.Group.Counters["busy"]++
	r.answers.status(c, wire.StatusBusy, why)
}

// open answers NOT_READY before the bank is open: its accounts exist by the map, and must not be reported as missing.
func (r *Replica) open(c call) bool {
	if r.state.Genesis() == nil {
		r.answers.status(c, wire.StatusNotReady, r.options.Shard.String()+" is not initialized yet")
		return false
	}
	return true
}
