package view

import (
	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// rowSource is a ledger.State or a ledger.Archive.
type rowSource interface {
	Rows(from uint64, n int) []ledger.Row
	OperationOf(*ledger.Row) ledger.Operation
	TextOf(*ledger.Row) string
	TextAt(*ledger.Row) shard.ID
	ActorOf(*ledger.Row) ledger.Actor
}

func actorOf(rows rowSource, row *ledger.Row) api.Actor { return api.ActorOf(rows.ActorOf(row)) }

// paymentOf returns what an operation's records say about it, except its text. It reads no rows.
func paymentOf(op ledger.Operation) serverapi.Payment {
	refunded, _ := op.RefundOf()
	terms := op.Terms()
	return serverapi.Payment{
		ID:            api.ID(op.ID()),
		Parts:         partsOf(op.Parts()),
		RefundOf:      api.ID(refunded),
		EffectiveDate: api.DateOf(terms.Day),
		Overdraw:      terms.Overdraw,
		Forced:        terms.Force,
	}
}

// paymentAt is like paymentOf, but adds the text, actor and commit time from one of the operation's
// rows. It leaves Hold unset, because finding the hold costs another read; see holdOf.
func paymentAt(rows rowSource, row *ledger.Row, op ledger.Operation) serverapi.Payment {
	p := paymentOf(op)
	if row.Kind == ledger.RowIntra && len(op.WithoutText()) < len(op) { // saves reading the rows again
		p.Text = string(op.AppendText(make([]byte, 0, 256))) // the buffer is on the stack
	} else {
		p.Text = rows.TextOf(row)
	}
	p.Actor = actorOf(rows, row)
	p.TextAt = int(rows.TextAt(row))
	if row.Kind == ledger.RowCommit || row.Kind == ledger.RowIntra && row.State == ledger.Committed {
		p.CommitNs = row.DateNs()
	}
	return p
}

// holdOf returns the id of the hold that a capture or an adjustment refers to. It returns zero for
// any other operation, or if the operation identifies the hold by a row number on another shard.
func holdOf(rows rowSource, op ledger.Operation) api.ID {
	if link, ok := op.HoldLink(); ok {
		return api.ID(link.Hold)
	}
	t := ledger.TransferOf(&op[0])
	if t.Kind != ledger.KindCapture && !op.AdjustsHold() || t.UserData == 0 {
		return api.ID{}
	}
	for _, row := range rows.Rows(t.UserData-1, 1) {
		if row.Kind == ledger.RowHold && row.Record.Debit() == t.Debit { // the row number may be another shard's
			return api.ID(row.Record.ID())
		}
	}
	return api.ID{}
}

func partsOf(op ledger.Operation) []api.Part {
	parts := make([]api.Part, len(op))
	for i := range op {
		t := ledger.TransferOf(&op[i])
		parts[i] = api.Part{From: api.Account(t.Debit), To: api.Account(t.Credit), Amount: api.Amount(t.Amount), Currency: api.Currency(t.Currency.String())}
	}
	return parts
}
