package bank

import (
	"slices"
	"strings"

	"raftbank/client"
)

// EntryKind is a kind of line in a statement.
type EntryKind string

// The kinds. Each entry has exactly one.
const (
	PaymentEntries EntryKind = "payment"
	RefundEntries  EntryKind = "refund"
	OutsideEntries EntryKind = "world"   // top-ups, payouts and the opening
	PendingEntries EntryKind = "pending" // they do not change the balance
)

// EntryFilter selects entries of a statement. The zero value selects all that change the balance.
type EntryFilter struct {
	Kind EntryKind
	// Text must occur, in any letter case, in the entry's id, reference, metadata, amount, or the name
	// of another account.
	Text string
	// Decimal writes an entry's amount as users type it. Text needs it.
	Decimal func(minorUnits string) string
}

// Select removes the entries that do not pass a filter from the page.
func (s *Statement) Select(f EntryFilter) {
	s.Entries = slices.DeleteFunc(s.Entries, func(e Entry) bool {
		kind := s.kindOf(&e)
		isWanted := kind == f.Kind || f.Kind == "" && kind != PendingEntries
		return !isWanted || f.Text != "" && !s.mentions(&e, f)
	})
}

func (s *Statement) kindOf(e *Entry) EntryKind {
	crosses := func(outside, customer string) bool {
		return slices.Contains(s.OutsideAccounts, outside) && !isCompany(customer)
	}
	switch {
	case e.Result == client.LineOpening:
		return OutsideEntries
	case e.Result != client.LinePosted:
		return PendingEntries
	case e.RefundOf != "":
		return RefundEntries
	case crosses(e.Counterparty, s.Name), crosses(s.Name, e.Counterparty):
		return OutsideEntries
	}
	return PaymentEntries
}

func (s *Statement) mentions(e *Entry, f EntryFilter) bool {
	number := strings.NewReplacer(",", "", "−", "-").Replace(f.Text)
	if number != "" && strings.Contains(f.Decimal(e.Amount), number) {
		return true
	}
	texts := []string{e.Reference, e.Counterparty}
	if e.ID != e.Key || strings.EqualFold(e.Key, f.Text) { // a piece of a random key would match by chance
		texts = append(texts, e.ID)
	}
	for _, value := range e.Metadata {
		texts = append(texts, value)
	}
	for _, p := range e.Parts {
		if p.From == s.Name {
			texts = append(texts, p.To)
		}
		if p.To == s.Name {
			texts = append(texts, p.From)
		}
	}
	wanted := strings.ToLower(f.Text)
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(strings.ToLower(text), wanted) })
}
