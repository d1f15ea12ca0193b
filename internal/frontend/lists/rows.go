package lists

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/text/human"
	"raftbank/internal/text/safetext"
)

// Format converts the items of lists to rows.
type Format struct {
	Caller bank.Caller               // who reads the rows
	Zone   *time.Location            // the time zone in which times are shown
	Places func(client.Currency) int // the decimal places of a currency
}

// Entry returns a row of Statement. The amount of a line that moved no money is in pending, so that
// the column amount adds up to the balance.
func (f Format) Entry(x *bank.Entry, currency string) Row {
	money := f.money(currency)
	row := Row{"time": f.time(x.Time), "committed_at": f.time(x.CommittedAt), "id": x.ID, "key": x.Key, "uuid": x.UUID, "counterparty": x.Counterparty,
		"currency": currency, "balance": money(x.Balance), "available": money(x.Available), "result": x.Result, "reason": x.Reason,
		"refund_of": x.RefundOf, "hold": x.Hold}
	if x.Result == client.LinePosted || x.Result == client.LineOpening {
		row["amount"] = money(x.Amount)
	} else {
		row["pending"] = money(x.Amount)
	}
	return row.withText(x.SenderText).withTerms(x.EffectiveDate, x.Overdraw, x.Forced).withActor(x.Actor)
}

// Hold returns a row of FoundHolds, ActiveHolds or DeclinedHolds.
func (f Format) Hold(x *bank.Hold) Row {
	money, note := f.money(x.Currency), client.ParseNote(x.Info.Text)
	return Row{"time": f.time(cmp.Or(x.PlacedAt, x.RefusedAt)), "id": x.ID, "key": x.Key, "uuid": x.UUID, "sent_id": f.Caller.VisibleSentID(&note, x.Key), "status": x.Status, "ended_by": x.EndedBy,
		"from": x.From, "to": x.To, "amount": money(x.Amount), "captured": money(x.Captured), "rest": money(x.Rest), "currency": x.Currency, "part": "1",
		"requested": money(x.Requested), "initial": money(x.Initial), "reason": string(x.Reason), "available": money(x.Available),
		"end_actor_by": x.EndActor.By, "end_actor_via": x.EndActor.Via,
		"forced": flagCell(x.Forced), "expires_at": f.time(x.ExpiresAt), "until": x.ExpiresAt.UTC().Format(time.RFC3339)}.withText(x.SenderText).withActor(x.Actor)
}

// Account returns a row of Accounts.
func (f Format) Account(x *client.AccountInfo) Row {
	money := f.money(x.Currency)
	return Row{"name": x.Name, "account": x.Account, "currency": x.Currency, "state": string(x.State), "balance": money(x.Balance),
		"available": money(x.Available), "held": money(x.Held), "credit_line": money(x.CreditLine), "max_balance": money(x.MaxBalance),
		"metadata": metadataCell(x.Metadata.Map())}
}

// ClosingBalance returns a row of Closing, which "raftbank account import" reads.
func (f Format) ClosingBalance(x *client.AccountInfo) Row {
	money, state := f.money(x.Currency), x.State
	if state == client.AccountClosed && x.Balance != "0" {
		state = client.AccountOpen // it was closed after the audit
	}
	return Row{"name": cmp.Or(x.Name, x.Account), "currency": x.Currency, "balance": money(x.Balance), "credit_line": money(x.CreditLine),
		"max_balance": money(x.MaxBalance), "state": string(state)}
}

// Change returns a row of Changes.
func (f Format) Change(x *client.AccountChange, currency client.Currency) Row {
	return Row{"time": f.time(x.Time), "version": fmt.Sprint(x.Version), "state": string(x.State), "changed": changedCell(x),
		"credit_line": f.money(string(currency))(x.CreditLine.String()), "max_balance": f.money(string(currency))(x.MaxBalance), "currency": string(currency)}.withActor(x.Actor)
}

// Total returns a row of Totals. The date of a period shorter than a day is the time when it begins.
func (f Format) Total(x *client.PeriodTotal, interval client.Interval) Row {
	money, date := f.money(string(x.Currency)), x.Date
	if interval != client.ByDay {
		date = x.Start.Format(time.RFC3339)
	}
	row := Row{"date": date, "currency": string(x.Currency), "payments": fmt.Sprint(x.Payments), "refunds": fmt.Sprint(x.Refunds), "paid": money(x.Paid),
		"refunded": money(x.Refunded), "volume": money(x.Volume), "fees": money(x.Fees), "top_ups": money(x.TopUps), "payouts": money(x.Payouts)}
	for t, amount := range x.ToCompany.All() {
		row["to_"+string(t)] = money(amount)
	}
	for t, amount := range x.FromCompany.All() {
		row["from_"+string(t)] = money(amount)
	}
	return row
}

// Event returns rows of Events: one for each part of a transfer, and one for any other event.
func (f Format) Event(x *bank.Event) []Row {
	rows := []Row{{}}
	switch {
	case x.Hold != nil:
		rows[0] = f.Hold(x.Hold)
		if a := x.Adjustment; a != nil && a.Increase.IsZero() {
			rows[0]["detail"] = "decreased by " + f.money(a.Currency)(a.Decrease.String())
		} else if a != nil {
			rows[0]["detail"] = "increased by " + f.money(a.Currency)(a.Increase.String())
		}
	case x.Account != nil:
		rows[0] = Row{"id": cmp.Or(x.Account.Name, x.Account.Account.String()), "currency": string(x.Account.Currency), "detail": changedCell(&x.Account.AccountChange)}
	case x.Erased != nil && x.Erased.Account != 0:
		rows[0] = Row{"id": cmp.Or(x.Erased.Name, x.Erased.Account.String()), "detail": x.Erased.Kind}
	case x.Erased != nil:
		rows[0] = Row{"id": x.Erased.Key.String(), "key": x.Erased.Key.String(), "uuid": x.Erased.UUID, "detail": x.Erased.Kind}
	case len(x.Transfer.Parts) > 0:
		rows = f.PaymentParts(&x.Transfer)
	}
	for _, row := range rows {
		row["time"], row["type"], row["event_id"], row["after"] = f.time(x.Time), x.Type, x.ID, x.After
		row["detail"] = cmp.Or(row["detail"], row["ended_by"], row["reference"])
		row.withActor(x.Actor)
	}
	return rows
}

// WithDetails adds the cells of a payment's details to the row, and returns it.
func (r Row) WithDetails(d *bank.Details) Row {
	return r.withText(d.SenderText).withTerms(d.EffectiveDate, d.Overdraw, d.Forced).withActor(d.Actor)
}

func (r Row) withText(t bank.SenderText) Row {
	r["reference"] = t.Reference
	r["value_date"] = t.Date
	r["metadata"] = metadataCell(t.Metadata)
	return r
}

func (r Row) withTerms(effectiveDate string, overdraw, forced bool) Row {
	r["effective_date"], r["overdraw"] = effectiveDate, flagCell(overdraw)
	r["forced"] = flagCell(forced)
	return r
}

// withActor sets the cells actor_by and actor_via. It also sets actor, which combines the two for
// human-readable tables.
func (r Row) withActor(a client.Actor) Row {
	r["actor_by"], r["actor_via"] = a.By, a.Via
	r["actor"] = a.String()
	return r
}

// ByActor returns the end of a line about a change, such as ", by alice via web", or nothing.
func ByActor(a client.Actor) string {
	if a.IsZero() {
		return ""
	}
	return ", by " + safetext.Escape(a.String())
}

// flagCell marks the rare rows for which something is true, and leaves the others empty.
func flagCell(set bool) string {
	if set {
		return "true"
	}
	return ""
}

// money returns a function that converts minor units of a currency to a decimal amount.
func (f Format) money(currency string) func(minorUnits string) string {
	places := f.Places(client.Currency(currency))
	return func(minorUnits string) string { return human.Decimal(minorUnits, places) }
}

// TimeLayout has a fixed width, so that cells with the same offset sort in the order of time. It
// has all digits, so that a balance at an exported commit time includes that payment.
const TimeLayout = "2006-01-02T15:04:05.000000000Z07:00"

func (f Format) time(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.In(f.Zone).Format(TimeLayout)
}

// changedCell says what a version of an account changed.
func changedCell(x *client.AccountChange) string {
	if x.Version == 0 {
		return "opened"
	}
	return strings.Join(x.Changed, "+")
}

// metadataCell returns the metadata as a JSON object, or nothing.
func metadataCell(metadata map[string]string) string {
	if len(metadata) == 0 {
		return ""
	}
	var text strings.Builder
	out := json.NewEncoder(&text)
	out.SetEscapeHTML(false)
	_ = out.Encode(metadata) // a map of strings always encodes
	return strings.TrimSuffix(text.String(), "\n")
}
