package sim

import (
	"fmt"

	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
)

// This file describes applied log entries for --trace. An entry has a list of commands, and each
// command is a batch of items of one kind, such as transfers to prepare. Each item has one result.

// traceEntry writes a line of --trace for each item of an applied entry.
func (k *checker) traceEntry(t *shardTruth, e *raftpb.Entry, entry *ledger.Entry, results []ledger.Result) {
	if k.w.traceOut == nil {
		return
	}
	n := 0
	for i := range entry.Commands {
		c := &entry.Commands[i]
		for j := range c.Items() {
			k.w.tracef(t.id.String(), "entry %d: %s: code %d, %s %s", e.GetIndex(), itemText(c, j),
				results[n].Code, results[n].State, reasonText(results[n].Reason))
			n++
		}
	}
}

// operationText describes an operation. The text is part of the trace hash (see submission.name).
func operationText(op ledger.Operation) string {
	text := op.ID().String()
	for i := range op.Parts() {
		t := ledger.TransferOf(&op[i])
		text += fmt.Sprintf(" %d->%d %s%s", t.Debit, t.Credit, t.Amount, t.Currency)
		// UserData is the expiry of a new hold, or identifies the hold that the part acts on.
		if t.Kind != ledger.KindTransfer {
			text += fmt.Sprintf(" (kind %d, %d)", t.Kind, t.UserData)
		}
	}
	if forces(op) {
		text += " (forced)"
	}
	for _, c := range op.Conditions() {
		text += fmt.Sprintf(" (if %d has %v to %v)", c.Account, c.Min, c.Max)
	}
	if link, ok := op.HoldLink(); ok {
		text += fmt.Sprintf(" (clears %+v)", link)
	}
	if payment, ok := op.RefundOf(); ok {
		text += fmt.Sprintf(" (refunds legs %v of %s)", op.RefundedLegs(), payment)
	}
	return text
}

// itemText describes item i of a command.
func itemText(c *ledger.Command, i int) string {
	switch c.Kind {
	case ledger.CmdTransfer, ledger.CmdPrepare:
		op, rest := ledger.First(c.Records)
		for ; i > 0; i-- {
			op, rest = ledger.First(rest)
		}
		return fmt.Sprintf("%s %s", c.Kind, operationText(op))
	case ledger.CmdChange:
		return fmt.Sprintf("change of kind %d", c.Changes[i].Kind())
	case ledger.CmdFinish:
		return fmt.Sprintf("finish %s commit=%v", c.Finishes[i].ID, c.Finishes[i].Commit)
	case ledger.CmdFinishVotes:
		// Each element of Votes commits Count yes votes in consecutive rows. Find the element that
		// contains item i.
		for j := range c.Votes {
			if n := int(c.Votes[j].Count); i >= n {
				i -= n
				continue
			}
			return fmt.Sprintf("finish the vote of row %d commit=true", c.Votes[j].First+uint64(i))
		}
		return "finish a vote"
	case ledger.CmdPoison:
		return "poison " + c.Poisons[i].ID.String()
	case ledger.CmdCancel:
		return "cancel " + c.Cancels[i].String()
	case ledger.CmdGenesis:
		return "genesis"
	case ledger.CmdBarrier, ledger.CmdVoid, ledger.CmdRelease, ledger.CmdAllocate:
		return fmt.Sprintf("%s %d", c.Kind, c.Numbers[i])
	case ledger.CmdPlacement:
		return fmt.Sprintf("placement step %+v", c.Steps[i])
	case ledger.CmdGreet:
		return fmt.Sprintf("greeting of %s, term %d", c.Greetings[i].Shard, c.Greetings[i].Term)
	}
	panic("unreachable: command kind")
}
