package bank

import (
	"context"

	"raftbank/client"
)

// combinedState returns the state of an account after an import. It has the blocks of the bank and
// of the file: an import may be repeated at any time, so it must not undo a later freeze.
func combinedState(now, stated client.AccountState) client.AccountState {
	switch {
	case stated == client.AccountOpen:
		return now
	case now == client.AccountOpen, now == stated:
		return stated
	case now == client.AccountClosed, stated == client.AccountClosed:
		return stated // the ledger decides: it closes only empty accounts, and reopens none
	}
	return client.AccountFrozen
}

// setState adds the blocks of a line to its account, or closes it. The change names the version
// that was read, so it cannot lift a block that is added in between.
func (m *Import) setState(ctx context.Context, l *ImportLine) error {
	if l.State == client.AccountOpen {
		return nil
	}
	now, err := m.client.Balance(ctx, l.Account)
	if err != nil {
		return err
	}
	state := combinedState(now.State, l.State)
	if state == now.State {
		return nil
	}
	return m.client.ChangeAccount(ctx, l.Account, client.Settings{Version: now.Version, CreditLine: &now.CreditLine, State: state})
}

// StateConflict is a line whose account would not get the line's state.
type StateConflict struct {
	ImportLine
	Now client.AccountInfo
	// Refusal is ReasonAccountClosed or ReasonNotEmpty if Add would fail. If it is empty, the account
	// keeps a block that the line lacks, and so ends up frozen.
	Refusal client.Reason
}

// CheckStates compares the states of lines with those of the existing accounts, and sends nothing.
// It skips company accounts, which have no state, and the state open, which changes nothing.
// Errors: *ForbiddenError; those of the client.
func (m *Import) CheckStates(ctx context.Context, lines []ImportLine) ([]StateConflict, error) {
	var changing []ImportLine
	for _, l := range lines {
		company := l.Type != "" || l.Account.OfBank()
		if l.State != client.AccountOpen && !company {
			changing = append(changing, l)
		}
	}
	changing, err := m.existing(ctx, changing)
	if err != nil {
		return nil, err
	}
	accounts := make([]client.Account, len(changing))
	for i, l := range changing {
		accounts[i] = l.Account
	}
	infos, err := m.client.Describe(ctx, accounts...)
	if err != nil {
		return nil, err
	}
	byNumber := map[client.Account]client.AccountInfo{}
	for _, info := range infos {
		byNumber[info.Number()] = info
	}
	var conflicts []StateConflict
	for _, l := range changing {
		now, exists := byNumber[l.Account]
		if !exists {
			continue
		}
		refusal := l.stateRefusal(&now)
		if refusal != "" || combinedState(now.State, l.State) != l.State {
			conflicts = append(conflicts, StateConflict{ImportLine: l, Now: now, Refusal: refusal})
		}
	}
	return conflicts, nil
}

// stateRefusal returns why the ledger would refuse the line's state, or "". It leaves the decision to
// the ledger if the balance is about to change, by a pending transfer or by the line's own amount.
func (l *ImportLine) stateRefusal(now *client.AccountInfo) client.Reason {
	closes := l.State == client.AccountClosed
	settled := now.PendingIn == "0" && now.PendingOut == "0" && l.Amount.IsZero()
	empty := now.Balance == "0" && now.Held == "0"
	switch {
	case !closes && now.State == client.AccountClosed:
		return client.ReasonAccountClosed
	case closes && settled && !empty:
		return client.ReasonNotEmpty
	}
	return ""
}
