package trace

import (
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/text/human"
)

// TailEntries is the most log entries that an event describes.
const TailEntries = 16

const (
	maxTransfers = 4  // described in one event or entry
	maxRows      = 64 // history rows that are read for one event
)

func (e *Event) addTransfer(t Transfer) {
	e.Count++
	if len(e.Transfers) < maxTransfers {
		e.Transfers = append(e.Transfers, t)
	}
}

// addOperations adds the transfers of a request, and the accounts of those that it describes.
func (e *Event) addOperations(records []ledger.Record, state *ledger.State) {
	for len(records) > 0 {
		var op ledger.Operation
		op, records = ledger.First(records)
		if len(e.Transfers) == maxTransfers {
			e.Count++
			continue
		}
		t := describeOperation(op, state)
		t.Repeated = !op.ChangesHold() && state.Knows(op.ID()) // a change has the id of its hold
		e.addTransfer(t)
		e.addAccounts(op, state)
	}
}

// addVotes adds the transfers of a FINISH, with the votes on those that it describes.
func (e *Event) addVotes(blocks []txn.Block) {
	var ids []ledger.TransferID
	votes := map[ledger.TransferID][]string{}
	for _, block := range blocks {
		for _, vote := range block.Votes {
			if votes[vote.ID] == nil {
				ids = append(ids, vote.ID)
			}
			votes[vote.ID] = append(votes[vote.ID], fmt.Sprint(block.Shard, " ", vote.Fact))
		}
	}
	for _, id := range ids {
		e.addTransfer(Transfer{ID: id.String(), Votes: strings.ToUpper(strings.Join(votes[id], ", "))})
	}
}

func describeOperation(op ledger.Operation, state *ledger.State) Transfer {
	t := ledger.TransferOf(&op[0])
	amount := human.Decimal(t.Amount.String(), decimalPlaces(t.Currency, state))
	return Transfer{
		ID:       t.ID.String(),
		Movement: fmt.Sprintf("%s → %s: %s", t.Debit, t.Credit, amount),
		Payer:    customer(t.Debit),
		Payee:    customer(t.Credit),
	}
}

// raftMessages has the Raft messages that are recorded.
var raftMessages = map[raftpb.MessageType]Envelope{
	raftpb.MsgPreVote:     {Message: PreVote},
	raftpb.MsgPreVoteResp: {Message: PreVote, Reply: true},
	raftpb.MsgVote:        {Message: RequestVote},
	raftpb.MsgVoteResp:    {Message: RequestVote, Reply: true},
	raftpb.MsgApp:         {Message: AppendEntries},
	raftpb.MsgAppResp:     {Message: AppendEntries, Reply: true},
	raftpb.MsgSnap:        {Message: InstallSnapshot},
	raftpb.MsgTimeoutNow:  {Message: TimeoutNow},
}

// describeRaft fills in e, and reports whether m is a recorded message.
func describeRaft(e *Event, m *raftpb.Message) bool {
	name, recorded := raftMessages[m.GetType()]
	e.Message, e.Reply = name.Message, name.Reply
	e.Term = raftgroup.Elections(m.GetTerm())
	e.Index = m.GetIndex()
	e.IndexTerm = raftgroup.Elections(m.GetLogTerm())
	if m.GetReject() {
		e.Refusal = "rejected"
	}
	return recorded
}

// describeRequest fills in e, and reports whether m is a recorded request.
func describeRequest(e *Event, m wire.Message, state *ledger.State) bool {
	switch m := m.(type) {
	case *wire.TransferRequest:
		e.Message = TransferRequest
		e.addOperations(m.Records, state)
	case *wire.PrepareRequest:
		e.Message = Prepare
		e.addOperations(m.Records, state)
	case *wire.FinishRequest:
		e.Message = Finish
		e.addVotes(m.Blocks)
	case *wire.InquireRequest:
		e.Message = Inquire
		if m.Poison {
			e.Message = Poison
		}
		for _, item := range m.Items {
			e.addTransfer(Transfer{ID: item.ID.String()})
		}
	case *wire.CancelRequest:
		e.Message = Cancel
		for _, id := range m.IDs {
			e.addTransfer(Transfer{ID: id.String()})
		}
	}
	return e.Count > 0
}

var refusals = map[wire.Status]string{
	wire.StatusNotLeader: "NOT_LEADER", wire.StatusBusy: "BUSY", wire.StatusWrongShard: "WRONG_SHARD",
	wire.StatusNotReady: "NOT_READY", wire.StatusBadRequest: "BAD_REQUEST", wire.StatusLost: "LOST",
}

// describeReply fills in e, and reports whether m refuses the request or answers one of its
// described transfers. The plain receipt for a FINISH does neither.
func describeReply(e, request *Event, m *wire.Reply) bool {
	e.Message = request.Message
	e.Reply = true
	e.Refusal = refusals[m.Status]
	e.Count = request.Count
	for i, t := range request.Transfers {
		t.State, t.Reason = answerTo(uint32(i), m)
		if t.State != "" || e.Refusal != "" {
			e.Transfers = append(e.Transfers, t)
		}
	}
	return len(e.Transfers) > 0
}

// answerTo returns what a reply says about an item of its request, if anything.
func answerTo(item uint32, m *wire.Reply) (state, reason string) {
	covers := func(r wire.Run) bool { return r.First <= item && item < r.First+r.Count }
	i := slices.IndexFunc(m.Results, func(r wire.Result) bool { return r.Item == item })
	switch {
	case slices.ContainsFunc(m.Committed, covers):
		return ledger.Committed.String(), ""
	case slices.ContainsFunc(m.Voted, covers):
		return ledger.Prepared.String(), ""
	case i < 0:
		return "", ""
	case m.Results[i].Code == ledger.ResultDefer, m.Results[i].Code == ledger.ResultStale:
		return "deferred", ""
	case m.Results[i].Code == ledger.ResultConflict:
		return "conflict", ""
	}
	return m.Results[i].State.String(), m.Results[i].Reason.String()
}

var entryKinds = map[ledger.CommandKind]EntryKind{
	ledger.CmdTransfer: TransferEntry, ledger.CmdPrepare: PrepareEntry,
	ledger.CmdFinish: FinishEntry, ledger.CmdFinishVotes: FinishEntry,
	ledger.CmdPoison: TombstoneEntry, ledger.CmdCancel: TombstoneEntry,
}

// describeCommands sets the kind and the ids of an entry.
func describeCommands(entry *Entry, commands []ledger.Command, state *ledger.State) {
	for i := range commands {
		kind, concernsTransfers := entryKinds[commands[i].Kind]
		if concernsTransfers && entry.Kind == OtherEntry {
			entry.Kind = kind
		}
		for _, id := range idsOf(&commands[i], state) {
			if len(entry.IDs) == maxTransfers {
				return
			}
			entry.IDs = append(entry.IDs, id.String())
		}
	}
}

// idsOf returns the transfers that a command concerns. Of a run of votes, it returns only the first
// few, and only while they are still prepared.
func idsOf(c *ledger.Command, state *ledger.State) []ledger.TransferID {
	ids := slices.Clone(c.Cancels)
	for records := c.Records; len(records) > 0; {
		var op ledger.Operation
		op, records = ledger.First(records)
		ids = append(ids, op.ID())
	}
	for _, f := range c.Finishes {
		ids = append(ids, f.ID)
	}
	for _, p := range c.Poisons {
		ids = append(ids, p.ID)
	}
	for _, run := range c.Votes {
		for i := range min(uint64(run.Count), maxTransfers) {
			if id, ok := state.VoteAt(run.First + i); ok {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// describeRows adds the votes and outcomes in the history's rows, beginning at a position, and the
// accounts that those rows concern.
func describeRows(e *Event, state *ledger.State, from uint64) {
	e.Partial = state.RowCount() > from+maxRows
	for _, row := range state.Rows(from, maxRows) {
		replayed := row.Index <= e.Index
		if replayed || row.Continuation {
			continue
		}
		switch row.Kind {
		case ledger.RowIntra, ledger.RowPrepare, ledger.RowCommit, ledger.RowAbort:
			e.addTransfer(describeResult(&row, state))
			e.addAccountsOf(&row, state)
		case ledger.RowTombstone:
			e.addTransfer(describeResult(&row, state))
		case ledger.RowHold, ledger.RowAdjust, ledger.RowHoldLowered, ledger.RowHoldEnd:
			e.addAccountsOf(&row, state)
		case ledger.RowSet, ledger.RowMoved, ledger.RowSplit: // another credit line, or another shard
			e.Partial = true
		default:
		}
	}
}

func (e *Event) addAccountsOf(row *ledger.Row, state *ledger.State) {
	if !e.addAccounts(state.OperationOf(row), state) {
		e.Partial = true
	}
}

// describeResult describes the vote or the outcome that a row records.
func describeResult(row *ledger.Row, state *ledger.State) Transfer {
	t := Transfer{ID: row.Record.ID().String()}
	if row.Kind != ledger.RowTombstone { // a tombstone has only the id
		t = describeOperation(ledger.Operation{row.Record}, state)
	}
	t.Row = row.Kind.String()
	t.State = row.State.String()
	t.Reason = row.Reason.String()
	if row.State == ledger.Prepared {
		route, _ := state.Route(state.OperationOf(row))
		t.Participants = len(route.Shards())
	}
	return t
}
