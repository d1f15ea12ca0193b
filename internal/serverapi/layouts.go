package serverapi

import "raftbank/api"

// This file has the layout of the answers that can travel as Compact, apart from statements. Released
// clients rely on the order of the fields.

// Encode returns the body of the reply.
func (l *Lookup) Encode(e Encoding) []byte {
	if len(l.Conditions) > 0 { // the layout has no place for them
		return mustJSON(l)
	}
	return encodeAnswer(e, l, lookupLayout)
}

// UnmarshalBinary reads an answer in either encoding.
func (l *Lookup) UnmarshalBinary(body []byte) error { return decodeAnswer(body, l, lookupLayout) }

// Encode returns the body of the reply.
func (p *SearchPage) Encode(e Encoding) []byte { return encodeAnswer(e, p, searchPageLayout) }

// UnmarshalBinary reads a page in either encoding.
func (p *SearchPage) UnmarshalBinary(body []byte) error {
	return decodeAnswer(body, p, searchPageLayout)
}

// Encode returns the body of the reply.
func (a *Accounts) Encode(e Encoding) []byte { return encodeAnswer(e, a, accountsLayout) }

// UnmarshalBinary reads a page in either encoding.
func (a *Accounts) UnmarshalBinary(body []byte) error { return decodeAnswer(body, a, accountsLayout) }

// Encode returns the body of the reply.
func (p *DatedPage) Encode(e Encoding) []byte { return encodeAnswer(e, p, datedPageLayout) }

// UnmarshalBinary reads a page in either encoding.
func (p *DatedPage) UnmarshalBinary(body []byte) error { return decodeAnswer(body, p, datedPageLayout) }

func lookupLayout(c *coder, l *Lookup) {
	freshnessLayout(c, &l.Freshness)
	numbers(c, &l.Shard, &l.TextShard, &l.TextAt)
	number(c, &l.UserData)
	number(c, &l.Code)
	c.texts(&l.Cluster, &l.State, &l.Reason, &l.Text, &l.Digest, &l.Hold, &l.RefundOf,
		&l.EffectiveDate, &l.Actor.By, &l.Actor.Via)
	c.flags(&l.Up, &l.Overdraw, &l.Forced)
	list(c, &l.Parts, partLayout)
	list(c, &l.Participants, number)
	list(c, &l.RefundLegs, number)
	nullableList(c, &l.Entries, entryLayout)
	pointer(c, &l.Refunds, refundsLayout)
}

func freshnessLayout(c *coder, f *Freshness) {
	numbers(c, &f.Server, &f.Heard)
	numbers(c, &f.Term, &f.Applied, &f.Behind)
	c.texts(&f.Role)
	c.flags(&f.Strong)
}

func partLayout(c *coder, p *Part) {
	numbers(c, &p.From, &p.To)
	c.amounts(&p.Amount)
	c.texts((*string)(&p.Currency))
}

func entryLayout(c *coder, e *Entry) {
	numbers(c, &e.Row, &e.Index, &e.Term)
	numbers(c, &e.Position, &e.Epoch)
	numbers(c, &e.TimeNs, &e.CommitNs)
	c.texts(&e.Kind, &e.ID, &e.From, &e.To, &e.Amount, &e.Currency, &e.Text, &e.RefundOf, &e.Outcome,
		&e.Reason, &e.WrittenBy, &e.EffectiveDate, &e.Actor.By, &e.Actor.Via)
	c.flags(&e.Later, &e.Overdraw, &e.Forced)
	list(c, &e.Parts, partLayout)
}

func refundsLayout(c *coder, r *Refunds) {
	freshnessLayout(c, &r.Freshness)
	number(c, &r.Shard)
	number(c, &r.Level)
	number(c, &r.CommitNs)
	c.texts(&r.State, &r.Refusal, &r.EffectiveDate)
	c.flags(&r.Exchange)
	c.ids(&r.RefundOf)
	list(c, &r.Participants, number)
	nullableList(c, &r.Legs, refundLegLayout)
	nullableList(c, &r.Refunds, refundLayout)
}

func refundLegLayout(c *coder, l *RefundLeg) {
	partLayout(c, &l.Part)
	number(c, &l.Keeper)
	c.amounts(&l.Refunded, &l.Pending, &l.Left)
	c.flags(&l.Kept)
}

func refundLayout(c *coder, r *Refund) {
	paymentLayout(c, &r.Payment)
	number(c, &r.TimeNs)
	c.texts(&r.State)
	nullableList(c, &r.Legs, number)
}

func paymentLayout(c *coder, p *Payment) {
	number(c, &p.CommitNs)
	number(c, &p.TextAt)
	c.texts(&p.Text, &p.EffectiveDate, &p.Actor.By, &p.Actor.Via)
	c.flags(&p.Overdraw, &p.Forced)
	c.ids(&p.ID, &p.Hold, &p.RefundOf)
	list(c, &p.Parts, partLayout)
}

func searchPageLayout(c *coder, p *SearchPage) {
	number(c, &p.Next)
	c.texts(&p.Bank)
	c.flags(&p.Behind, new(bool), new(bool), new(bool)) // three flags are no longer used
	nullableList(c, &p.Hits, searchHitLayout)
}

func searchHitLayout(c *coder, h *SearchHit) {
	paymentLayout(c, &h.Payment)
	number(c, &h.Row)
	number(c, &h.TimeNs)
	c.flags(&h.ByID)
	if c.has(h.HoldInfo != api.HoldInfo{}) {
		holdLayout(c, &h.HoldInfo)
	}
	pointer(c, &h.Refusal, refusalLayout)
}

func holdLayout(c *coder, h *Hold) {
	number(c, &h.Row)
	numbers(c, &h.End, &h.PlacedNs, &h.RefusedNs)
	c.texts(&h.ID, &h.From, &h.To, &h.Amount, &h.Currency, &h.Status, &h.Rest, &h.Captured, &h.Reserved)
	c.texts(&h.Text, &h.EndedBy, &h.Requested, &h.Initial, &h.Reason, &h.Available,
		&h.Actor.By, &h.Actor.Via, &h.EndActor.By, &h.EndActor.Via)
	c.flags(&h.Forced)
}

func refusalLayout(c *coder, r *Refusal) {
	number(c, &r.Account)
	c.texts((*string)(&r.Reason), &r.Available)
	list(c, &r.Before, number)
}

func accountsLayout(c *coder, a *Accounts) {
	number(c, &a.NextRank)
	c.texts(&a.Next)
	c.flags(&a.NoBareOwner)
	nullableList(c, &a.Accounts, accountLayout)
}

func accountLayout(c *coder, a *Account) {
	number(c, &a.Version)
	c.texts(&a.Account, &a.Name, &a.Currency, (*string)(&a.State), &a.Balance, &a.Available, &a.Held,
		&a.PendingIn, &a.PendingOut, &a.CreditLine, &a.MaxBalance)
	c.flags(&a.Provisional)
	c.metadata(&a.Metadata)
}

func datedPageLayout(c *coder, p *DatedPage) {
	number(c, &p.Next)
	pointer(c, &p.Later, (*coder).sum)
	pointer(c, &p.Debits, (*coder).sum)
	pointer(c, &p.Credits, (*coder).sum)
	pointer(c, &p.Head, historyLayout)
	nullableList(c, &p.Lines, datedLineLayout)
}

func datedLineLayout(c *coder, l *DatedLine) {
	number(c, &l.Key.CommitNs)
	number(c, &l.Key.Row)
	number(c, &l.Key.Shard)
	number(c, &l.Key.Day)
	lineLayout(c, &l.Line)
}
