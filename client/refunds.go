package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/ownership"
	"raftbank/internal/client/refund"
	"raftbank/internal/client/refundpages"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// RefundQuery describes the payment whose refunds are wanted. Only Payment is required.
type RefundQuery struct {
	Payment ID
	// From is the payer, or the payee if a company account paid. It is required only if the id is
	// ambiguous. Setting it also limits the query to the payment's own clusters, so an outage
	// elsewhere does not affect it.
	From Account
	// Owner, if set, limits the query to the parts that pay from or to this owner's accounts. Other
	// parts and payments affect neither the result nor the error.
	Owner string
	// Refund is the id of the refund that the caller is about to send. If that refund is a retry,
	// the query selects the payment that the first attempt named, even if the payment's id has
	// since become ambiguous.
	Refund ID
}

// Refunds is what has been refunded of a committed payment.
type Refunds struct {
	Parts []Part // of the payment
	// Refunded and Refundable have one amount for each part: the sum of its committed refunds, and
	// what is left. Refundable is zero for the parts that need Refund.CompanyParts.
	Refunded, Refundable []Amount
	Refunds              []RefundInfo // oldest first
	// Whole and Left are amounts for a refund of the parts that the caller can refund. Whole would
	// refund them in full if nothing had been refunded yet. Left is the largest amount that can
	// still be refunded. Use them as Refund.Total if ByTotal is set, which means that several
	// owners paid, and otherwise as Refund.Amount.
	Whole, Left Amount
	Currency    Currency // of Whole and Left; empty if the caller can refund nothing
	ByTotal     bool
	// WithCompanyParts is what is left of each part for a refund that sets Refund.CompanyParts. It
	// is nil if it would equal the field Refundable.
	WithCompanyParts []Amount
}

// Refunds returns the refunds of a payment, and what is left of each of its parts. The answer
// includes every refund that was reported as committed before the call.
//
// Errors: ErrNoPayment, ErrPaymentAmbiguous; ErrNotRefundable if the id is that of a refund or a
// hold; ErrUnavailable; ErrClosed.
func (c *Client) Refunds(ctx context.Context, q RefundQuery) (Refunds, error) {
	return withCurrentTable(c, func(c *Client) (Refunds, error) { return c.refunds(ctx, q) })
}

func (c *Client) refunds(ctx context.Context, q RefundQuery) (Refunds, error) {
	p, err := c.findPayment(ctx, q)
	if err != nil {
		return Refunds{}, err
	}
	sum, left := p.Summary(), p.Left()
	out := Refunds{Whole: Amount(sum.Whole), Left: Amount(sum.Left), ByTotal: sum.ByTotal}
	if !sum.Whole.IsZero() {
		out.Currency = Currency(sum.Currency.String())
	}
	for _, i := range p.visible {
		out.Parts, out.Refunded = append(out.Parts, p.parts[i]), append(out.Refunded, Amount(p.Parts[i].Refunded))
		out.WithCompanyParts = append(out.WithCompanyParts, Amount(left[i]))
		if p.Optional(i) {
			left[i] = ledger.Amount{}
		}
		out.Refundable = append(out.Refundable, Amount(left[i]))
	}
	if slices.Equal(out.WithCompanyParts, out.Refundable) {
		out.WithCompanyParts = nil
	}
	refunds, err := c.visibleRefunds(ctx, p)
	if err != nil {
		return Refunds{}, err
	}
	for _, r := range refunds {
		amounts := make([]Amount, len(p.visible))
		for i, leg := range r.Legs {
			amounts[slices.Index(p.visible, leg-1)] = r.Parts[i].Amount
		}
		r.Actor = c.viewer(q.Owner).VisibleActor(r.Actor)
		out.Refunds = append(out.Refunds, refundInfoOf(&r.Payment, amounts))
	}
	return out, nil
}

// visibleRefunds returns the refunds of a payment's visible parts, reduced to those parts. Each
// refund has its authoritative text (see storedtext.go). Errors: ErrClosed, *Error.
func (c *Client) visibleRefunds(ctx context.Context, p *payment) ([]*serverapi.Refund, error) {
	var refunds []*serverapi.Refund
	var payments []*serverapi.Payment
	for _, whole := range p.refunds {
		r := whole
		r.RefundOf = ID(p.ID)
		if r.State == string(Committed) { // State and TimeNs may be from another keeper; see addRefund
			r.CommitNs = r.TimeNs
		}
		r.Parts, r.Legs = nil, nil
		for i, leg := range whole.Legs {
			if slices.Contains(p.visible, leg-1) {
				r.Parts = append(r.Parts, whole.Parts[i])
				r.Legs = append(r.Legs, leg)
			}
		}
		if r.Parts != nil {
			refunds = append(refunds, &r)
			payments = append(payments, &r.Payment)
		}
	}
	return refunds, c.completeTexts(ctx, payments)
}

// payment is a committed payment, as far as a RefundQuery may see it.
type payment struct {
	refund.Payment
	parts   []Part
	keepers []shard.ID // by part: the cluster that tracks the part's refunds; 0 if it is not refundable
	visible []int      // indexes of parts
	refunds []serverapi.Refund

	effectiveDate string
	commitNs      int64 // 0 until a keeper has reported it
}

// identifyingAccount returns an account that selects this payment when it is passed as
// RefundQuery.From. That is a customer's account if a visible part has one, and otherwise a company
// account.
func (p *payment) identifyingAccount() Account {
	first := slices.IndexFunc(p.visible, func(i int) bool { return !p.Optional(i) })
	return p.parts[p.visible[max(first, 0)]].Customer()
}

func refundsRequest(payment ID) query.Request[serverapi.Refunds] {
	return query.Refunds.With(query.ByID{ID: ledger.TransferID(payment)})
}

// askRefunds returns what a cluster knows about a payment's refunds. It sends no query if the same
// request has received that with its lookup of the payment.
func (c *Client) askRefunds(ctx context.Context, s shard.ID, payment ID) (serverapi.Refunds, error) {
	if page := refundpages.Of(ctx).Find(c.refundPageKey(s, payment)); page != nil {
		return *page, nil
	}
	return conn.Query(ctx, c.view, s, 0, refundsRequest(payment))
}

func (c *Client) refundPageKey(s shard.ID, payment ID) refundpages.Key {
	return refundpages.Key{Payment: ledger.TransferID(payment), Shard: s, Table: c.routes.Version()}
}

// findPayment returns the one payment that matches q, with the sums of its visible parts.
// Errors: as those of Refunds.
func (c *Client) findPayment(ctx context.Context, q RefundQuery) (*payment, error) {
	return withCurrentTable(c, func(c *Client) (*payment, error) { return c.readPayment(ctx, q) })
}

func (c *Client) readPayment(ctx context.Context, q RefundQuery) (*payment, error) {
	pages, unanswered := c.refundPages(ctx, q)
	var found []*payment
	var page *serverapi.Refunds
	for i := range pages {
		same := func(other serverapi.Refunds) bool { return samePayment(&pages[i], &other) }
		// Two payments with one id can both commit only if they have no cluster in common.
		if pages[i].State == string(Aborted) || slices.ContainsFunc(pages[:i], same) {
			continue
		}
		p, err := c.paymentIn(ctx, q, &pages[i])
		if err != nil {
			return nil, err
		}
		if p != nil {
			found, page = append(found, p), &pages[i]
		}
	}
	switch {
	case len(found) > 1:
		return c.choosePayment(ctx, q, found)
	case len(found) == 0 && unanswered != nil:
		return nil, unanswered
	case len(found) == 0:
		return nil, refusedRefund(ReasonNoPayment, noPaymentText)
	case !page.RefundOf.IsZero():
		return nil, refusedRefund(ReasonNotRefundable, "a refund cannot be refunded; send a new payment instead")
	case page.Refusal != "":
		return nil, refusedRefund(ReasonNotRefundable, notRefundableText)
	case !slices.ContainsFunc(pages, func(p serverapi.Refunds) bool { return p.State == string(Committed) && samePayment(page, &p) }):
		return nil, &Error{Code: CodeUnavailable, Phase: "route", Retryable: true, Message: "the payment is still in progress; retry with the same id"}
	}
	p := found[0]
	for _, a := range p.NeedOwners() {
		var err error
		if p.Owners[a], err = (private{c}).OwnerOf(ctx, Account(a)); err != nil {
			return nil, err
		}
	}
	return p, c.addUpRefunds(ctx, p, pages)
}

// samePayment reports whether another cluster's answer is about the same payment as p.
func samePayment(p, other *serverapi.Refunds) bool {
	return other.State != string(Aborted) && slices.Equal(p.Participants, other.Participants)
}

// refundPages returns the answers of the clusters that have records under the payment's id. Once one
// has them, it waits only briefly for the others. The error is that of a cluster that did not answer.
func (c *Client) refundPages(ctx context.Context, q RefundQuery) (pages []serverapi.Refunds, unanswered error) {
	var errs []error
	known := shard.Account(q.From)
	// All accounts of an owner are on one cluster, so that cluster takes part in every payment that
	// the owner may see.
	if q.Owner != "" {
		known = shard.InSeries(shard.SeriesOf(q.Owner), 1)
	}
	switch home, customer := c.routes.Shard(known); {
	case q.Payment.IsZero():
		return nil, &Error{Code: CodeUsage, Phase: "route", Message: "the payment's id is zero"}
	case customer:
		page, err := c.askRefunds(ctx, home, q.Payment)
		pages, errs = []serverapi.Refunds{page}, []error{err}
	default:
		pages, errs = conn.QueryAll(ctx, c.view, c.holdWait, func(int) query.Request[serverapi.Refunds] { return refundsRequest(q.Payment) },
			func(p *serverapi.Refunds) bool { return p.State == string(Committed) })
	}
	return slices.DeleteFunc(pages, func(p serverapi.Refunds) bool { return len(p.Legs) == 0 }), cmp.Or(errs...)
}

// paymentIn returns the payment that a page describes, or nil if it does not match the query.
func (c *Client) paymentIn(ctx context.Context, q RefundQuery, page *serverapi.Refunds) (*payment, error) {
	p := &payment{ID: ledger.TransferID(q.Payment), Owners: map[shard.Account]string{}}
	named := q.From == 0
	owns := func(a Account) (bool, error) {
		if q.Owner == "" || shard.Account(a).Series() != shard.SeriesOf(q.Owner) {
			return q.Owner == "", nil
		}
		owner, err := private{c}.OwnerOf(ctx, a)
		if errors.Is(err, ErrNoAccount) { // a payment in progress can name any account
			return false, nil
		}
		return owner == q.Owner, err
	}
	for i, leg := range page.Legs {
		visible, err := ownership.VisibleParts([]Part{leg.Part}, ownership.Facts{Committed: true}, owns)
		if err != nil {
			return nil, err
		}
		received, err := owns(leg.To)
		if err != nil {
			return nil, err
		}
		p.parts, p.keepers = append(p.parts, leg.Part), append(p.keepers, shard.ID(leg.Keeper))
		p.Parts = append(p.Parts, refund.Part{
			From: shard.Account(leg.From), To: shard.Account(leg.To), Amount: ledger.Amount(leg.Amount), Currency: shard.CurrencyOf(leg.Currency),
			Hidden: visible == nil, Foreign: !received,
		})
		if !p.Parts[i].Hidden {
			p.visible = append(p.visible, i)
			named = named || leg.Customer() == q.From
		}
	}
	if !named || p.visible == nil {
		return nil, nil
	}
	return p, nil
}

// addUpRefunds fills in the refunded amount and the refunds of each visible part. They come from
// the part's keeper, the cluster that tracks its refunds. A keeper is asked only if pages lacks its
// answer.
func (c *Client) addUpRefunds(ctx context.Context, p *payment, pages []serverapi.Refunds) error {
	for _, i := range p.visible {
		if p.keepers[i] == 0 {
			continue
		}
		at := slices.IndexFunc(pages, func(page serverapi.Refunds) bool { return shard.ID(page.Shard) == p.keepers[i] })
		if at < 0 {
			page, err := c.askRefunds(ctx, p.keepers[i], ID(p.ID))
			if err != nil {
				return err
			}
			at, pages = len(pages), append(pages, page)
		}
		page := &pages[at]
		if len(page.Legs) != len(p.parts) {
			return &Error{Code: CodeInternal, Phase: "read", Message: fmt.Sprintf("%s does not have the committed payment %s", p.keepers[i], ID(p.ID))}
		}
		p.effectiveDate, p.commitNs = cmp.Or(p.effectiveDate, page.EffectiveDate), max(p.commitNs, page.CommitNs)
		p.Parts[i].Refunded = ledger.Amount(page.Legs[i].Refunded)
		for _, r := range page.Refunds {
			p.addRefund(r, p.keepers[i])
		}
	}
	slices.SortStableFunc(p.refunds, func(a, b serverapi.Refund) int { return cmp.Compare(a.TimeNs, b.TimeNs) })
	for _, r := range p.refunds {
		amounts := make([]ledger.Amount, len(p.parts))
		for n, leg := range r.Legs {
			amounts[leg-1] = ledger.Amount(r.Parts[n].Amount)
		}
		if r.State == string(Committed) {
			p.Refunds = append(p.Refunds, amounts)
		}
	}
	return nil
}

// addRefund merges what one keeper knows about a refund into p.refunds. The text comes from the
// keeper of the refund's first part, whose copy is authoritative. Once any keeper has reported the
// refund as committed, its state and time stay as they are.
func (p *payment) addRefund(r serverapi.Refund, keeper shard.ID) {
	at := slices.IndexFunc(p.refunds, func(x serverapi.Refund) bool { return x.ID == r.ID && slices.Equal(x.Legs, r.Legs) })
	if at < 0 {
		p.refunds = append(p.refunds, r)
		return
	}
	known := &p.refunds[at]
	if keeper == p.keepers[r.Legs[0]-1] {
		known.Text = r.Text
	}
	if known.State != string(Committed) {
		known.State, known.TimeNs = r.State, r.TimeNs
	}
}

// choosePayment handles several payments with the same id. If q.Refund was already sent as a refund
// of that id, the call is a retry, and choosePayment returns the payment that the first attempt
// named. Otherwise it returns ErrPaymentAmbiguous, so a new refund is never based on a guess.
func (c *Client) choosePayment(ctx context.Context, q RefundQuery, payments []*payment) (*payment, error) {
	if !q.Refund.IsZero() && q.From == 0 {
		sent, err := orPartial(c.GetTransfer(ctx, q.Refund))
		if err != nil {
			return nil, err
		}
		if sent.RefundOf == q.Payment.String() {
			part := sent.Parts[max(0, slices.IndexFunc(sent.Parts, func(p Part) bool { return !p.Customer().OfBank() }))]
			q.From = Part{From: part.To, To: part.From}.Customer()
			return c.findPayment(ctx, q)
		}
	}
	var accounts []Account
	for _, p := range payments {
		accounts = append(accounts, p.identifyingAccount())
	}
	names, words := c.Names(ctx, accounts...), []string(nil)
	for _, a := range accounts {
		words = append(words, names[a])
	}
	return nil, refusedRefund(ReasonPaymentAmbiguous,
		fmt.Sprintf("the id is ambiguous: accounts %s each have a payment with this id; specify one of them", strings.Join(words, " and ")))
}
