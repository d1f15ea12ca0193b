package transport

import (
	"encoding/json"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/requestlog"
)

// detailsOf lists the items of a request for the request log. The request may be malformed.
// detailsOf must run before the request is passed to the Handler, because the replica overwrites
// its records.
func detailsOf(log *requestlog.Log, m wire.Message) (d *requestlog.Details) {
	switch m := m.(type) {
	case *wire.TransferRequest:
		d = paymentDetails(log, m.Records, m.Actors)
	case *wire.PrepareRequest:
		d = paymentDetails(log, m.Records, m.Actors)
	case *wire.CancelRequest:
		d = log.NewDetails(len(m.IDs), 0)
		for i, id := range m.IDs {
			addID(d, id, m.Actors.At(i))
		}
	case *wire.InquireRequest:
		d = log.NewDetails(len(m.Items), 0)
		for i, item := range m.Items {
			addID(d, item.ID, m.Actors.At(i))
		}
	case *wire.ChangeRequest:
		d = log.NewDetails(len(m.Changes), len(m.Changes))
		for i, c := range m.Changes {
			addChange(d, c, m.Actors.At(i))
		}
	case *wire.AdminRequest:
		d = adminDetails(log, m)
	}
	return d
}

func addID(d *requestlog.Details, id ledger.TransferID, actor ledger.Actor) {
	d.Begin()
	d.Key("id", id)
	d.Text("by", actor.By)
	d.End()
}

func paymentDetails(log *requestlog.Log, records []ledger.Record, actors ledger.Actors) *requestlog.Details {
	d := log.NewDetails(ledger.Operations(records), len(records))
	for i := 0; len(records) > 0; i++ {
		var op ledger.Operation
		op, records = ledger.First(records)
		actor := actors.At(i)
		if actor.By != "" || !addPlain(d, op) {
			addPayment(d, op, actor)
		}
	}
	return d
}

// addPlain is a shortcut for a plain transfer between two customers. It adds exactly what
// addPayment would. For anything else it returns false.
func addPlain(d *requestlog.Details, op ledger.Operation) bool {
	if !op.Plain() {
		return false
	}
	t := ledger.TransferOf(&op[0])
	incomplete := t.ID.IsZero() || t.Debit == 0 || t.Credit == 0 || t.Amount.Lo == 0
	if incomplete || t.Debit.OfBank() || t.Credit.OfBank() || t.Amount.Hi != 0 {
		return false
	}
	d.Transfer(t.ID, uint64(t.Debit), uint64(t.Credit), t.Amount.Lo)
	return true
}

func addPayment(d *requestlog.Details, op ledger.Operation, actor ledger.Actor) {
	d.Begin()
	d.Key("id", op.ID())
	d.Text("by", actor.By)
	if payment, ok := op.RefundOf(); ok {
		d.Key("of", payment)
	}
	if link, ok := op.HoldLink(); ok {
		d.Key("of", link.Hold)
		d.Flag("release_rest", link.ReleaseRest)
	}
	d.BeginList("parts")
	parts := op.Parts()
	for i := range min(len(parts), ledger.MaxParts) {
		if part := ledger.TransferOf(&parts[i]); part.Kind != ledger.KindText {
			addPart(d, &part)
		}
	}
	d.EndList()
	terms := op.Terms()
	if terms.Day != 0 {
		d.Time("effective_date", startOf(terms.Day), time.DateOnly)
	}
	d.Flag("overdraw", terms.Overdraw)
	d.Flag("force", terms.Force)
	d.Flag("up_to", op.UpTo())
	d.End()
}

func startOf(day ledger.Day) time.Time { return time.Unix(0, int64(day)*ledger.DayNs).UTC() }

// partKinds names the parts that are not plain transfers.
var partKinds = [256]string{
	ledger.KindHold: "hold", ledger.KindCapture: "capture", ledger.KindRelease: "release", ledger.KindExpire: "expire",
	ledger.KindExtend: "extend", ledger.KindIncrease: "increase", ledger.KindDecrease: "decrease",
}

func addPart(d *requestlog.Details, p *ledger.Transfer) {
	d.Begin()
	d.Text("kind", partKinds[p.Kind])
	addAccount(d, "from", p.Debit)
	addAccount(d, "to", p.Credit)
	switch {
	case p.All && p.Amount.IsZero():
		d.Text("amount", "all")
	case p.Amount.Hi == 0:
		d.Digits("amount", p.Amount.Lo)
	default:
		d.Text("amount", p.Amount.String())
	}
	if p.Debit.OfBank() && p.Credit.OfBank() { // otherwise the customer's account implies the currency
		d.Text("currency", p.Currency.String())
	}
	switch p.Kind {
	case ledger.KindHold, ledger.KindExtend:
		d.Time("expires_at", time.Unix(int64(p.UserData), 0), time.RFC3339)
	case ledger.KindCapture, ledger.KindIncrease, ledger.KindDecrease:
		d.Digits("hold_row", p.UserData)
	}
	d.End()
}

// addAccount adds the name of a built-in company account, or the number of any other account. The
// names of other accounts are in the replica's state, which this package cannot read.
func addAccount(d *requestlog.Details, field string, a shard.Account) {
	if shard.World <= a && a <= shard.Exchange {
		d.Text(field, new(shard.Topology).NameOf(a))
	} else {
		d.Digits(field, uint64(a))
	}
}

func addChange(d *requestlog.Details, c ledger.Change, actor ledger.Actor) {
	id, subject := subjectOf(c)
	d.Begin()
	d.Text("kind", changeName(c))
	d.Key("id", id)
	d.Text("by", actor.By)
	d.Text("subject", subject)
	c.Describe(d.Text)
	if e, _, ok := c.ChartEntry(); ok {
		switch e.Kind {
		case ledger.ChartOpen:
			d.Text("name", e.Text)
		case ledger.ChartZone:
			d.Text("time_zone", e.Text)
		}
		if ledger.TypeAsset <= e.Type && e.Type <= ledger.TypeExpense {
			d.Text("type", e.Type.String())
		}
	}
	d.End()
}

// adminDetails lists the servers and clusters of a request that changes the bank's membership. It
// returns nil for other admin requests.
func adminDetails(log *requestlog.Log, m *wire.AdminRequest) *requestlog.Details {
	if m.Kind != wire.AdminReplace && m.Kind != wire.AdminAbandon && m.Kind != wire.AdminGrow {
		return nil
	}
	var asked struct {
		Server  int
		Servers []int
		Force   bool
		Step    string
		Plan    struct{ Parent, Child int }
	}
	_ = json.Unmarshal(m.Body, &asked) // the server refuses a malformed body
	d := log.NewDetails(1, 0)
	d.Begin()
	d.Count("server", asked.Server)
	d.Flag("force", asked.Force)
	d.Text("step", asked.Step[:min(len(asked.Step), maxStepBytes)])
	d.Count("parent", asked.Plan.Parent)
	d.Count("child", asked.Plan.Child)
	d.End()
	for _, server := range asked.Servers[:min(len(asked.Servers), wire.MaxBatch)] {
		d.Begin()
		d.Count("server", server)
		d.End()
	}
	return d
}
