package view

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

func accountOf(n *ledger.Named) serverapi.Account {
	a := &n.Account
	return serverapi.Account{
		Account: n.Number.String(), Name: n.Name, Currency: a.Currency.String(), State: stateOf(a.State), Version: a.Version,
		Balance: a.Balance().String(), Available: availableOf(a), Held: a.Held.String(),
		PendingIn: a.CreditsPending.String(), PendingOut: a.DebitsPending.String(), CreditLine: a.CreditLine.String(),
		MaxBalance: n.Cap.String(),
	}
}

func stateOf(s ledger.AccountState) api.AccountState {
	return api.AccountState(ledger.AccountStateName(s))
}

// closingCursor parses a cursor into the audit's number and the place at which to continue. The
// cursor is either "number[.slot[.rest]]" or a result of wire.ClosingFromRank.
func (v *View) closingCursor(m query.ClosingArgs) (number uint32, from ledger.ClosingPlace, err error) {
	text, place, more := strings.Cut(m.Cursor, ".")
	n, err := strconv.ParseUint(text, 10, 32)
	if digits, ranked := strings.CutPrefix(place, wire.RankMark); err == nil && ranked {
		var rank uint64
		rank, err = strconv.ParseUint(digits, 10, 64)
		from.Slot = v.State.ClosingSlot(rank)
	} else if err == nil && more {
		slot, rest, inside := strings.Cut(place, ".")
		at := uint64(0)
		at, err = strconv.ParseUint(slot, 10, 31)
		from.Slot = int(at)
		if err == nil && inside {
			from.Rest, err = ledger.ParseCursor(rest)
		}
	}
	from.BankOnly = m.BankOnly
	return uint32(n), from, err
}

// CutOf returns the number of the audit that a query.Closing is about.
func CutOf(m query.ClosingArgs) uint32 {
	text, _, _ := strings.Cut(m.Cursor, ".")
	number, _ := strconv.ParseUint(text, 10, 32)
	return uint32(number)
}

// Closing returns a page of all accounts, with their balances at an audit's cut. Credit lines and
// states are the current ones.
func (v *View) Closing(m query.ClosingArgs) (*serverapi.Accounts, error) {
	number, from, err := v.closingCursor(m)
	if err != nil {
		return nil, fmt.Errorf("invalid audit cursor %q", m.Cursor)
	}
	list, next, ok := v.State.Closing(number, from, Lines(m.Limit))
	if !ok || v.State.HasPreparedBefore(number) {
		return nil, fmt.Errorf("%s has no completed audit %d: run a new audit", v.State.Shard(), number)
	}
	out := &serverapi.Accounts{Accounts: []serverapi.Account{}}
	for i := range list {
		a := accountOf(&list[i])
		out.Accounts = append(out.Accounts, serverapi.Account{
			Account: a.Account, Name: a.Name, Currency: a.Currency, State: a.State, Balance: a.Balance,
			CreditLine: a.CreditLine, MaxBalance: a.MaxBalance,
		})
	}
	if next != nil {
		out.NextRank = v.State.ClosingRank(next.Slot)
		out.Next = fmt.Sprintf("%d.%d", number, next.Slot)
		if next.Rest != nil {
			out.Next += "." + next.Rest.String()
		}
	}
	return out, nil
}

// Accounts returns the accounts with the requested names and numbers, leaving out those that do not
// exist. If the request has neither names nor numbers, it returns a page of the accounts that match
// the filters, sorted by name.
func (v *View) Accounts(m query.AccountsArgs) (any, error) {
	if m.Options.Identity {
		return v.identities(m), nil
	}
	list, next := v.listed(m)
	out := &serverapi.Accounts{Accounts: []serverapi.Account{}, Next: next}
	if owner, whole := strings.CutSuffix(m.Prefix, ":"); whole {
		_, exists := v.State.Find(owner)
		out.NoBareOwner = !exists
	}
	for i := range list {
		a := accountOf(&list[i])
		if m.Options.Metadata {
			a.Metadata = serverapi.ParseMetadata(v.State.MetadataOf(&list[i]))
		}
		out.Accounts = append(out.Accounts, a)
	}
	if m.Options.Compact {
		return encoded(out.Encode(serverapi.Compact)), nil
	}
	return out, nil
}

// listed returns the accounts of View.Accounts, and the cursor of the next page.
func (v *View) listed(m query.AccountsArgs) (list []ledger.Named, next string) {
	if len(m.Names)+len(m.Accounts) > 0 {
		return v.named(m), ""
	}
	return v.State.Filter(m.Prefix, m.Cursor, Lines(m.Limit), v.countingFilter(m.AccountList))
}

// identities returns the immutable fields of the accounts that a request gives by name or number.
func (v *View) identities(m query.AccountsArgs) *serverapi.Identities {
	list := v.named(m)
	out := &serverapi.Identities{Accounts: make([]serverapi.Identity, len(list))}
	for i := range list {
		n := &list[i]
		out.Accounts[i] = serverapi.Identity{Account: n.Number.String(), Name: n.Name, Currency: n.Account.Currency.String()}
	}
	return out
}

// named returns the accounts that a request gives by name or number, if they exist.
func (v *View) named(m query.AccountsArgs) []ledger.Named {
	list := make([]ledger.Named, 0, len(m.Names)+len(m.Accounts))
	for _, name := range m.Names {
		if n, ok := v.State.Find(name); ok {
			list = append(list, n)
		}
	}
	for _, number := range slices.Compact(slices.Sorted(slices.Values(m.Accounts))) {
		for _, a := range v.State.Shares(number) {
			list = append(list, ledger.Named{Name: v.State.NameOf(number), Number: number, Account: a, Cap: v.State.CapOf(number)})
		}
	}
	return list
}

// accountFilter returns a request's filter on currency, state and balance.
func accountFilter(m query.AccountList) func(*ledger.Account) bool {
	o := m.Options
	return func(a *ledger.Account) bool {
		if o.Overdrawn && a.DebitsPosted.Cmp(a.CreditsPosted) <= 0 {
			return false
		}
		return (m.Currency == 0 || a.Currency == m.Currency) && (!o.ByState || a.State == o.State)
	}
}

// countingFilter is like accountFilter, and counts its calls in Visited.
func (v *View) countingFilter(m query.AccountList) func(*ledger.Account) bool {
	keep := accountFilter(m)
	return func(a *ledger.Account) bool {
		v.Visited++
		return keep(a)
	}
}

// WithMetadata returns what build makes of the stored metadata of a customer's account, or a Scan
// that produces it later.
func (v *View) WithMetadata(a shard.Account, build func(text string) any) any {
	answer, _ := v.prefetching(func(p *ledger.Prefetch) { p.Metadata(a) }, func(v *View) (any, error) {
		if !v.hasAccount(a) { // a split has moved it
			return build(""), nil
		}
		return build(v.State.MetadataOf(&ledger.Named{Number: a})), nil
	})
	return answer
}

// AccountChanges returns a page of the versions of an account, newest first.
func (v *View) AccountChanges(m query.AccountPage) (*serverapi.AccountChanges, error) {
	out := &serverapi.AccountChanges{Changes: []serverapi.AccountChange{}}
	versions, err := v.versions(m)
	if err != nil {
		return nil, err
	}
	for _, version := range versions {
		c, ok := v.accountChange(m.Account, version)
		if !ok {
			return &serverapi.AccountChanges{Indexing: true}, nil
		}
		out.Changes = append(out.Changes, c)
	}
	return out, nil
}

// versions returns the versions on a page of AccountChanges.
func (v *View) versions(m query.AccountPage) (versions []uint32, err error) {
	now, ok := v.State.Account(m.Account)
	if !ok || m.Account.OfBank() {
		return nil, nil
	}
	end := uint64(now.Version) + 1
	if m.Cursor != "" {
		before, err := strconv.ParseUint(m.Cursor, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("invalid cursor %.100q: must be a version of the account", m.Cursor)
		}
		end = min(end, before)
	}
	for ; end > 0 && len(versions) < Lines(m.Limit); end-- {
		versions = append(versions, uint32(end-1))
	}
	return versions, nil
}

// accountChange returns one version of an account. ok is as for ledger.State.AccountChange.
func (v *View) accountChange(a shard.Account, version uint32) (out serverapi.AccountChange, ok bool) {
	c, ok := v.State.AccountChange(a, version)
	return changeOf(&c, version), ok
}

func changeOf(c *ledger.AccountChange, version uint32) serverapi.AccountChange {
	out := serverapi.AccountChange{
		Version: version, TimeNs: c.TimeNs, Changed: []string{}, Actor: api.ActorOf(c.Actor),
		CreditLine: api.Amount(c.CreditLine), State: stateOf(c.State), MaxBalance: c.Cap.String(),
	}
	if version > 0 && c.CreditLine != c.Before.CreditLine {
		out.Changed = append(out.Changed, "credit_line")
	}
	if version > 0 && c.Cap != c.Before.Cap {
		out.Changed = append(out.Changed, "max_balance")
	}
	if c.State != c.Before.State {
		out.Changed = append(out.Changed, "state")
	}
	if c.SetsMetadata {
		out.Changed = append(out.Changed, "metadata")
	}
	return out
}

// Holds returns the hold with a given id, even if it has ended, or the active holds of a payer.
func (v *View) Holds(m query.HoldsArgs) (*serverapi.Holds, error) {
	if m.ID.IsZero() {
		return v.holdPage(m.AccountPage, v.State.HoldsOf), nil
	}
	return v.holdByID(m), nil
}

// HoldsFor returns the active holds for a payee.
func (v *View) HoldsFor(m query.AccountPage) (*serverapi.Holds, error) {
	return v.holdPage(m, v.State.HoldsFor), nil
}

// holdList is ledger.State.HoldsOf or HoldsFor.
type holdList func(a shard.Account, before uint64, limit int) []ledger.Hold

// holdCursor returns the row below which a page of holds begins.
func (v *View) holdCursor(m query.AccountPage) uint64 {
	before, err := strconv.ParseUint(m.Cursor, 10, 64)
	if err != nil {
		return v.State.RowCount()
	}
	return before
}

func (v *View) holdPage(m query.AccountPage, list holdList) *serverapi.Holds {
	out := &serverapi.Holds{Holds: []serverapi.Hold{}, TimeNs: v.State.TimeNs()}
	limit := Lines(m.Limit)
	holds := list(m.Account, v.holdCursor(m), limit+1)
	for i := range holds[:min(len(holds), limit)] {
		out.Holds = append(out.Holds, holdInfo(v.State, &holds[i], "held"))
	}
	if len(holds) > limit {
		out.Next = out.Holds[limit-1].Row
	}
	return out
}

// endedHoldInfo converts a hold that has ended. end is the row that ended it.
func endedHoldInfo(history holdSource, h *ledger.Hold, end *ledger.Row) serverapi.Hold {
	out := holdInfo(history, h, "ended")
	out.EndActor = actorOf(history, end)
	switch {
	case h.Rest.IsZero() && !history.EmptiedByDecrease(h):
		out.EndedBy = "captured"
	case ledger.TransferOf(&end.Record).Kind == ledger.KindExpire:
		out.EndedBy = "expired"
	default:
		out.EndedBy = "released"
	}
	return out
}

// hasAccount reports whether a customer's account is on this shard now.
func (v *View) hasAccount(a shard.Account) bool {
	_, ok := v.State.Account(a)
	return ok
}

func holdInfo(history holdSource, h *ledger.Hold, status string) serverapi.Hold {
	captured, _ := h.Amount.Sub(h.Rest)
	rows := history.Rows(h.Row, 1)
	return serverapi.Hold{
		ID: h.ID.String(), From: h.Payer.String(), To: h.Payee.String(), Amount: h.Amount.String(), Currency: h.Currency.String(),
		Status: status, Rest: h.Rest.String(), Captured: captured.String(), Reserved: h.Reserved.String(), End: h.End, Row: h.Row,
		Text: history.TextOf(&rows[0]), PlacedNs: rows[0].TimeNs, Requested: requestedText(&rows[0]), Initial: initialText(h, &rows[0]), Forced: rows[0].Record.Forced(),
		Actor: actorOf(history, &rows[0]),
	}
}
