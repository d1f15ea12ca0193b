package ledger

import "raftbank/internal/core/shard"

// AccountChange is one version of an account's settings. Version 0 is the opening.
type AccountChange struct {
	Settings          // without Metadata, of which only the current text is kept
	Before   Settings // the previous version; zero for the opening
	TimeNs   int64
	Actor    Actor
}

// AccountChange returns a version of a customer's account. ok is false if there is no such account
// or version, and while the SettingsIndex is incomplete.
func (s *State) AccountChange(a shard.Account, version uint32) (c AccountChange, ok bool) {
	t, ok := s.Timeline(a, 0)
	if !ok {
		return c, false
	}
	return s.accountChange(&t, version)
}

func (s *State) accountChange(t *Timeline, version uint32) (c AccountChange, ok bool) {
	if t.number.OfBank() || version > t.account.Version {
		return c, false
	}
	var row Row
	c.Settings, ok = s.settingsVersion(t, version, &row)
	c.TimeNs, c.Actor = row.TimeNs, s.ActorOf(&row)
	if ok && version > 0 {
		c.Before, ok = s.settingsVersion(t, version-1, &row)
	}
	return c, ok
}

// settingsVersion reads one version of an account's settings, and its row.
func (s *State) settingsVersion(t *Timeline, version uint32, row *Row) (v Settings, ok bool) {
	if version == 0 {
		s.history.Read(t.openedRow, row) // the genesis row for a founding account
		v.Account = t.number
		if row.Kind == RowOpen {
			v.CreditLine, v.Cap = row.Record.amount(), row.Record.Cap()
		}
		return v, true
	}
	position, ok := s.settings.Get(SettingsKey{t.number, version})
	if !ok {
		return v, false
	}
	s.history.Read(position, row)
	return settingsOf(&row.Record), true
}

// ChangedAccount returns the account that a RowOpen or RowSet is about, and the version of its
// settings that the row creates. r must be the first row of the change.
func (r *Row) ChangedAccount() (shard.Account, uint32) {
	return r.Record.Credit(), uint32(r.Record.data())
}

// HoldAt returns the state of a hold just after row r, which must have placed, resized, extended or
// ended the hold. Reserved is zero in the result.
func (s *State) HoldAt(r *Row) Hold {
	placed, t := s.firstRow(r), TransferOf(&r.Record)
	h := Hold{
		ID: t.ID, Row: placed.Position, Payer: t.Debit, Payee: t.Credit, Currency: t.Currency,
		Amount: placed.Record.amount(), Rest: t.Amount, End: int64(t.UserData), Resized: r.Resized,
	}
	if r.Kind == RowResize {
		h.Resized = r.Position + 1
	}
	if resize, ok := s.lastResize(&h); ok {
		h.Amount = resize.Available
	}
	if r.Kind == RowHoldEnd && t.Code != endHasExpiry {
		h.End = int64(placed.Record.data())
	}
	return h
}
