package lists

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"raftbank/client"
	"raftbank/internal/bank"
)

// PaymentParts returns a row of Payments for each part of a payment. Only the first part in each
// currency has the total, and only the first row has the summary, so that the columns can be added up.
func (f Format) PaymentParts(x *bank.Payment) []Row {
	rows := make([]Row, len(x.Parts))
	for i, p := range x.Parts {
		row := f.movement(x, p.From, p.To, p.Amount.String(), p.Currency)
		if slices.ContainsFunc(x.Parts[:i], func(earlier bank.Part) bool { return earlier.Currency == p.Currency }) {
			delete(row, "total")
		}
		if i == 0 {
			f.addSummary(row, x)
		}
		row["part"], rows[i] = fmt.Sprint(i+1), row
	}
	return rows
}

// Payment returns one row of Payments for a whole payment. If it has several parts, the column parts
// lists them.
func (f Format) Payment(x *bank.Payment) Row {
	from, to, amount, currency := summarize(x)
	if len(x.Parts) == 1 {
		amount = x.Parts[0].Amount.String() // it can be "all"
	}
	row := f.movement(x, from, to, amount, currency)
	f.addSummary(row, x)
	if len(x.Parts) > 1 {
		var parts []string
		for _, p := range x.Parts {
			parts = append(parts, strings.TrimSpace(fmt.Sprintf("%s -> %s %s %s", p.From, p.To, f.money(string(p.Currency))(p.Amount.Units.String()), p.Currency)))
		}
		row["parts"] = strings.Join(parts, " + ")
	}
	return row
}

// ShownPayment returns a row of ShownPayments or ShownDeclinedPayments, which has the payment's summary.
func (f Format) ShownPayment(x *bank.Payment) Row {
	row := f.Payment(x)
	row["from"] = row["summary_from"]
	row["to"] = row["summary_to"]
	row["amount"] = row["summary_amount"]
	row["currency"] = row["summary_currency"]
	return row
}

// ShownHold returns a row of ShownHolds or ShownDeclinedHolds. Its amount is what is left of an
// active hold, and what a declined one asked for.
func (f Format) ShownHold(x *bank.Hold) Row {
	row := f.Hold(x)
	row["hold_amount"] = row["amount"]
	switch x.Status {
	case "held":
		row["amount"] = row["rest"]
	case client.HoldDeclined:
		row["amount"] = row["requested"]
	}
	return row
}

// ShopLine returns a row of ShopLines.
func (f Format) ShopLine(x *bank.ShopLine) Row {
	money := f.money(string(x.Currency))
	row := f.ShownPayment(&x.Payment)
	row["gross"] = money(x.Gross)
	row["fees"] = money(x.Fees)
	row["net"] = money(x.Net)
	row["currency"] = string(x.Currency)
	return row
}

// addSummary sets the cells that say who paid whom how much, whatever the order of the parts.
func (f Format) addSummary(row Row, x *bank.Payment) {
	s := x.PlainSummary()
	if s == nil {
		return
	}
	row["summary_from"] = strings.Join(s.From, " + ")
	row["summary_to"] = strings.Join(s.To, " + ")
	row["summary_amount"] = f.money(string(s.Currency))(s.Amount)
	row["summary_currency"] = string(s.Currency)
}

// movement returns the row for some of a payment's money.
func (f Format) movement(x *bank.Payment, from, to, amount string, currency client.Currency) Row {
	money := f.money(string(currency))
	row := Row{"time": f.time(cmp.Or(x.CommittedAt, x.RefusedAt)), "id": x.ID, "key": x.Key.String(), "uuid": x.UUID, "sent_id": x.SentID, "status": string(x.Status),
		"from": from, "to": to, "amount": money(amount), "currency": string(currency), "total": money(x.TotalIn(currency).String()),
		"hold": x.Hold, "refund_of": x.RefundOf}
	if !x.RefusedAt.IsZero() {
		row["reason"] = string(x.Reason)
		row["reason_account"] = x.ReasonAccount
		if i := slices.IndexFunc(x.Parts, func(p bank.Part) bool { return p.From == x.ReasonAccount }); i >= 0 {
			row["available"] = f.money(string(x.Parts[i].Currency))(x.Available)
		}
		delete(row, "total") // nothing was paid
	}
	return row.WithDetails(&x.Details)
}

// summarize reduces a transfer to all that the payer of its first part pays in that part's currency.
// For a refund it is all that the first payee gets back, so that it mirrors its payment.
func summarize(t *bank.Payment) (from, to, amount string, currency client.Currency) {
	if len(t.Parts) == 0 {
		return "", "", "", ""
	}
	first, refund, total := t.Parts[0], t.RefundOf != "", new(big.Int)
	var counted []bank.Part
	for _, p := range t.Parts {
		if p.Currency == first.Currency && (refund && p.To == first.To || !refund && p.From == first.From) {
			units, _ := new(big.Int).SetString(p.Amount.Units.String(), 10) // it is a whole number
			counted, total = append(counted, p), total.Add(total, units)
		}
	}
	if refund {
		return Counterparties(first.To, counted), first.To, total.String(), first.Currency
	}
	return first.From, Counterparties(first.From, counted), total.String(), first.Currency
}

// Counterparties returns the cell with the accounts that an account pays or is paid by.
func Counterparties(account string, parts []bank.Part) string {
	var others []string
	for _, p := range parts {
		other := p.From
		if other == account {
			other = p.To
		}
		if (p.From == account || p.To == account) && !slices.Contains(others, other) {
			others = append(others, other)
		}
	}
	return strings.Join(others, " + ")
}
