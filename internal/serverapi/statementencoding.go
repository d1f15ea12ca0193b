package serverapi

import (
	"slices"

	"raftbank/api"
)

// This file has the Compact layout of statements. Released clients rely on the order of the fields.

// usualLineBytes spares most compact pages a third allocation.
const usualLineBytes = 192

// Encode returns the body of the reply.
func (h *History) Encode(e Encoding) []byte { return encodeAnswer(e, h, historyLayout) }

// UnmarshalBinary reads a page in either encoding.
func (h *History) UnmarshalBinary(body []byte) error { return decodeAnswer(body, h, historyLayout) }

// Encode returns the body of the reply.
func (p *Period) Encode(e Encoding) []byte { return encodeAnswer(e, p, periodLayout) }

// UnmarshalBinary reads a page in either encoding.
func (p *Period) UnmarshalBinary(body []byte) error { return decodeAnswer(body, p, periodLayout) }

func historyLayout(c *coder, h *History) {
	c.out = slices.Grow(c.out, usualLineBytes*len(h.Lines))
	numbers(c, &h.Shard, &h.Server)
	numbers(c, &h.Term, &h.Applied, &h.Behind)
	number(c, &h.Heard)
	c.texts(&h.Account, &h.Cluster, &h.Role, &h.Name, &h.Currency,
		&h.Balance, &h.Available, &h.Held, &h.PendingIn, &h.PendingOut, &h.Next)
	c.flags(&h.Strong)
	c.currency = api.Currency(h.Currency)
	nullableList(c, &h.Lines, lineLayout)
}

func periodLayout(c *coder, p *Period) {
	historyLayout(c, &p.History)
	c.texts(&p.OpeningBalance, &p.ClosingBalance)
	c.flags(&p.Provisional)
}

func lineLayout(c *coder, l *HistoryLine) {
	numbers(c, &l.Row, &l.Index, &l.Term)
	numbers(c, &l.TimeNs, &l.CommitNs)
	number(c, &l.TextAt)
	c.texts(&l.ID, &l.Counterparty, &l.Amount, &l.Text, &l.RefundOf, &l.Result, &l.Reason, &l.Balance,
		&l.Available, &l.CreditLine, &l.State, &l.MaxBalance, &l.Hold, &l.EffectiveDate,
		&l.Actor.By, &l.Actor.Via)
	c.flags(&l.Overdraw, &l.Forced)
	c.parts(&l.Parts)
}
