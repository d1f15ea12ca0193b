package bank

import (
	"slices"
	"time"

	"raftbank/client"
)

// Payment is a transfer, a capture or a refund, as far as its caller may see it.
type Payment struct {
	ID          string         `json:"id" doc:"The id as you sent it."`
	Key         client.ID      `json:"key" doc:"The bank's 26-character identifier of the transfer, by which other owners see it in statements and events. GET and DELETE accept it in place of the id. For retries, use your id."`
	UUID        string         `json:"uuid,omitempty"` // the key as a UUID, unless a text id is stored
	Status      client.Outcome `json:"status" enum:"committed,aborted,in-doubt,unknown" doc:"committed: the money moved. aborted: no money moved, and this request never commits; only a cancellation blocks the id for other payments too. in-doubt: not every cluster has voted yet. unknown: retry with the same id."`
	Reason      client.Reason  `json:"reason,omitempty" doc:"Why the transfer was aborted."`
	CommittedAt time.Time      `json:"committed_at,omitzero" doc:"When the transfer committed, by the bank's clocks. The answer to the request, retries, GET, events and statements all have the same time. It can be absent from an answer during a rolling upgrade."`
	Parts       []Part         `json:"parts,omitempty"`
	Total       []client.Money `json:"total,omitempty" doc:"What the accounts of the parts pay in net, per currency. It does not depend on the order of the parts. It is absent if the transfer is aborted."`
	Summary     *Summary       `json:"summary,omitempty" doc:"Returned only by lookups and searches of transfers."`
	Hold        string         `json:"hold,omitempty" doc:"For a capture, the key of the hold that it was paid from. GET /v1/holds/{id} accepts it."`
	RefundOf    string         `json:"refund_of,omitempty"`
	NotRefunded []Part         `json:"not_refunded,omitempty" doc:"In the response to a refund: what is left of the payment's parts between two company accounts, if the refund has left them out. See company_amounts for this refund's share of them."`
	Refunds                    // only from Bank.Payment
	Details
	Steps       []Step `json:"steps,omitempty" doc:"What each cluster recorded about the transfer. Returned only by GET."`
	TextDiffers bool   `json:"text_differs,omitempty" doc:"True if the request had another reference, date or metadata than the stored ones, which the response has. Unless the result has a conflict, the request succeeded: do not send it again under a new id."`

	Conditions []StoredCondition `json:"conditions,omitempty" doc:"The conditions with which the transfer was sent. Returned only by GET, and to a token with an owner only if they are on its accounts."`

	CompanyAmounts     []client.Amount `json:"company_amounts,omitempty" doc:"With not_refunded: this refund's share of those parts, and 0 for the payment's other parts. Absent if none is due. To refund it, send it as amounts under a new id. Do not send the first amount again with company_parts, which would refund the customer twice."`
	DatedBeforePayment string          `json:"dated_before_payment,omitempty" format:"date" doc:"A warning in the response to a refund whose effective date is before the day on which its payment counts. The value is that day. The refund has committed."`

	RefusedAt     time.Time `json:"refused_at,omitzero" doc:"When the transfer was declined. Returned only by a search for declined transfers."`
	ReasonAccount string    `json:"reason_account,omitempty" doc:"With refused_at, and in a lookup with condition_failed: the account that the reason is about, such as the payer that lacked funds. It is absent if there is none, or if the token's owner may not know it."`
	Available     string    `json:"available,omitempty" doc:"With refused_at and insufficient_funds: what reason_account had available then. It is absent if the token may not read that account."`

	Ambiguous bool           `json:"ambiguous,omitempty" doc:"True if more than one payment has committed under this id. The other fields describe one of them, and others has the rest. Returned only by GET."`
	Others    []OtherPayment `json:"others,omitempty" doc:"If the id is ambiguous, the other payments with this id."`

	MissingNames

	// SentID is set in searches and events; see Caller.VisibleSentID.
	SentID string `json:"-"`
	// Result is set in the answer to a request that moves money, also beside an error, if the request
	// has an outcome. Its accounts are zero if it was not sent.
	Result *client.Result `json:"-"`
}

// OtherPayment is a further committed payment under the id of a Payment.
type OtherPayment struct {
	CommittedAt time.Time      `json:"committed_at,omitzero" doc:"When it committed, by the bank's clocks."`
	Parts       []Part         `json:"parts"`
	Total       []client.Money `json:"total" doc:"What the accounts of the parts pay in net, per currency."`
	Details
}

// Part is one movement of money, between accounts that are given by name or number.
type Part struct {
	_        struct{}        `additionalProperties:"false"`
	From     string          `json:"from" minLength:"1" maxLength:"64" example:"user-42:eur" doc:"The name or number of the payer's account."`
	To       string          `json:"to" minLength:"1" maxLength:"64" example:"shop:eur" doc:"The name or number of the payee's account."`
	Amount   Amount          `json:"amount" maxLength:"39" example:"1250" doc:"A positive whole number in the currency's minor unit: 1250 is 12.50 EUR. The bank refuses amounts above 2^96 - 1. In a transfer with one part, all moves everything that the payer has, without its holds and its credit line; once it has committed, responses show the amount that moved."`
	Currency client.Currency `json:"currency,omitempty" maxLength:"4" example:"EUR" doc:"Defaults to the currency of the customer account. Set it when both are company accounts."`
}

// Amount is a number of minor units, or everything available. As text it is the number, or "all".
type Amount struct {
	Units client.Amount
	All   bool
	// Decimal replaces Units in a request whose amount depends on its currency, as 12.50 does. It is
	// called once the currency is known, and its error is returned as it is.
	Decimal func(client.Currency) (client.Amount, error)
}

// String returns the number of minor units, or "all".
func (a Amount) String() string {
	if a.All {
		return "all"
	}
	return a.Units.String()
}

// MarshalText implements encoding.TextMarshaler.
func (a Amount) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (a *Amount) UnmarshalText(text []byte) error {
	*a = (Amount{All: string(text) == "all"})
	if a.All {
		return nil
	}
	return a.Units.UnmarshalText(text)
}

// in returns the minor units of an amount in a currency.
func (a Amount) in(currency client.Currency) (client.Amount, error) {
	if a.Decimal != nil {
		return a.Decimal(currency)
	}
	return a.Units, nil
}

// recorded is the amount of a part that the bank has recorded. Only a transfer of everything
// available that was refused has none.
func recorded(units client.Amount) Amount { return Amount{Units: units, All: units.IsZero()} }

func withNames(parts []client.Part, names map[client.Account]string) (out []Part) {
	out = slices.Grow(out, len(parts))
	for _, p := range parts {
		out = append(out, Part{From: names[p.From], To: names[p.To], Amount: recorded(p.Amount), Currency: p.Currency})
	}
	return out
}

// seenAs returns a stored transfer as a caller sees it. Its id is the sender's text if the caller
// sent it, and otherwise the key.
func seenAs(who Caller, t *client.FoundTransfer, d Details, names map[client.Account]string) Payment {
	key := t.Key.String()
	p := Payment{ID: t.Note.SentID(who.Owner, key), Key: t.Key, Status: t.Outcome, CommittedAt: t.CommittedAt,
		Parts: withNames(t.Parts, names), Hold: keyText(t.Hold), RefundOf: keyText(t.RefundOf), SentID: who.VisibleSentID(&t.Note, key),
		Details: d}
	p.Actor = who.visibleActor(d.Actor)
	p.Reason = t.Reason
	p.UUID = t.Note.UUID(p.ID) // without another id, that is the key
	p.Available = t.Available
	p.RefusedAt = t.RefusedAt
	p.ReasonAccount = names[t.ReasonAccount]
	if t.Outcome != client.Aborted {
		p.Total = client.TotalOf(t.Parts)
	}
	return p
}

// TotalIn returns the payment's total in one currency.
func (p *Payment) TotalIn(currency client.Currency) client.Amount {
	for _, m := range p.Total {
		if m.Currency == currency {
			return m.Amount
		}
	}
	return client.Amount{}
}

// keyText returns a key as text, or "" for the zero value.
func keyText(key client.ID) string {
	if key.IsZero() {
		return ""
	}
	return key.String()
}
