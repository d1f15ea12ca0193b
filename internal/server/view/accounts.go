package view

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftbank/internal/core/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

func accountOf(n *ledger.Named) api.Account {
	a := &n.Account
	return api.Account{
		Account: n.Number.String(), Name: n.Name, Currency: a.Currency.String(), State: ledger.AccountStateName(a.State), Version: a.Version,
		Balance: a.Balance().String(), Available: availableOf(a), Held: a.Held.String(),
		PendingIn: a.CreditsPending.String(), PendingOut: a.DebitsPending.String(), CreditLine: a.CreditLine.String(),
	}
}

// closingCursor reads the audit's number, and the place from which to go on: number.slot.rest, of which the last two may be missing.
func closingCursor(m *wire.QueryRequest) (number uint32, from ledger.ClosingPlace, err error) {
	text, place, more := strings.Cut(m.Cursor, ".")
	n, err := strconv.ParseUint(text, 10, 32)
	if err == nil && more {
		slot, rest, inside := strings.Cut(place, ".")
		at := uint64(0)
		at, err = strconv.ParseUint(slot, 10, 31)
		if from.Slot = int(at); err == nil && inside {
			from.Rest, err = ledger.ParseCursor(rest)
		}
	}
	from.BankOnly = m.Text == wire.BankOnly
	return uint32(n), from, err
}

// CutOf returns the number of the audit that a QueryClosing is about.
func CutOf(m *wire.QueryRequest) uint32 {
	number, _, _ := closingCursor(m)
	return number
}

// Closing returns a page of all accounts, with the balances that an audit's cut found. Credit line and state are those of now.
func (v *View) Closing(m *wire.QueryRequest) (*api.Accounts, error) {
	number, from, err := closingCursor(m)
	if err != nil {
		return nil, fmt.Errorf("invalid audit cursor %q", m.Cursor)
	}
	list, next, ok := v.State.Closing(number, from, Lines(m))
	if !ok || len(v.State.PreparedBefore(number)) > 0 {
		return nil, fmt.Errorf("%s has no completed audit %d: run a new audit", v.State.Shard(), number)
	}
	out := &api.Accounts{Accounts: []api.Account{}}
	for i := range list {
		a := accountOf(&list[i])
		out.Accounts = append(out.Accounts, api.Account{Account: a.Account, Name: a.Name, Currency: a.Currency, State: a.State, Balance: a.Balance, CreditLine: a.CreditLine})
	}
	if next != nil {
		if out.Next = fmt.Sprintf("%d.%d", number, next.Slot); next.Rest != nil {
			out.Next += "." + next.Rest.String()
		}
	}
	return out, nil
}

// Accounts returns accounts by their names and numbers, or those whose names begin with a text, in their order. What is not there is left out.
func (v *View) Accounts(m *wire.QueryRequest) *api.Accounts {
	out := &api.Accounts{Accounts: []api.Account{}}
	add := func(n ledger.Named) { out.Accounts = append(out.Accounts, accountOf(&n)) }
	for _, name := range m.Names {
		if n, ok := v.State.Find(name); ok {
			add(n)
		}
	}
	for _, number := range slices.Compact(slices.Sorted(slices.Values(m.Accounts))) {
		for _, a := range v.State.Parts(number) {
			add(ledger.Named{Name: v.State.NameOf(number), Number: number, Account: a})
		}
	}
	if len(m.Names)+len(m.Accounts) > 0 {
		return out
	}
	list := v.State.List(m.Text, m.Cursor, Lines(m)+1)
	for i := range list[:min(len(list), Lines(m))] {
		add(list[i])
	}
	if len(list) > Lines(m) {
		out.Next = out.Accounts[len(out.Accounts)-1].Name
	}
	return out
}

// Holds returns the hold of an id, ended or not, or the active holds of a payer or a payee.
func (v *View) Holds(m *wire.QueryRequest) *api.Holds {
	out := &api.Holds{Holds: []api.Hold{}, TimeNs: v.State.TimeNs()}
	if m.ID.IsZero() {
		before, err := strconv.ParseUint(m.Cursor, 10, 64)
		if err != nil {
			before = v.State.RowCount()
		}
		list := v.State.HoldsOf
		if m.Kind == wire.QueryHoldsFor {
			list = v.State.HoldsFor
		}
		holds := list(m.Account, before, Lines(m)+1)
		for i := range holds[:min(len(holds), Lines(m))] {
			out.Holds = append(out.Holds, v.hold(&holds[i], "held"))
		}
		if len(holds) > Lines(m) {
			out.Next = out.Holds[len(out.Holds)-1].Row
		}
		return out
	}
	if h, ok := v.State.Hold(m.ID); ok {
		out.Holds = append(out.Holds, v.hold(&h, "held"))
	} else if h, ok := v.State.EndedHold(m.ID); ok {
		out.Holds = append(out.Holds, v.hold(&h, "ended"))
	}
	return out
}

func (v *View) hold(h *ledger.Hold, status string) api.Hold {
	captured, _ := h.Amount.Sub(h.Rest)
	rows := v.State.Rows(h.Row, 1)
	return api.Hold{
		ID: h.ID.String(), From: h.Payer.String(), To: h.Payee.String(), Amount: h.Amount.String(), Currency: h.Currency.String(),
		Status: status, Rest: h.Rest.String(), Captured: captured.String(), Reserved: h.Reserved.String(), End: h.End, Row: h.Row,
		Text: v.State.TextOf(&rows[0]), PlacedNs: rows[0].TimeNs,
	}
}
