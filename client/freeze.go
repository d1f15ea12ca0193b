package client

import (
	"context"
	"errors"
	"fmt"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/network/keys"
)

var errNoFreeze = errors.New("the right support can only block an account's debits or credits, and must keep the blocks that it has")

// CheckFreeze returns an error unless the right support is enough to give an account these settings.
func (private) CheckFreeze(v Settings, now AccountInfo) error {
	old, knowsOld := ledger.ParseAccountState(string(now.State))
	state, knowsNew := ledger.ParseAccountState(string(v.State))
	if !knowsOld || !knowsNew || !ledger.Freezes(old, state) {
		return errNoFreeze
	}
	keepsLine := v.CreditLine == nil || v.CreditLine.String() == now.CreditLine
	if !keepsLine || v != (Settings{Version: v.Version, CreditLine: v.CreditLine, State: v.State}) {
		return errNoFreeze
	}
	return nil
}

// settingsChange returns the ledger change that applies the settings, in a form that the client's
// token may send. For a token with the right "support" but not "accounts", that is a ledger.Freeze.
// Errors: ErrUnauthorised if the settings need more than a freeze; those of Client.SettledBalance.
func settingsChange(ctx context.Context, c *Client, asked *Settings, v *ledger.Settings) (ledger.Change, error) {
	claims := c.view.Options.Claims
	if claims == nil || claims().Rights.Allow(keys.Accounts) || !claims().Rights.Allow(keys.Support) {
		return v.Change(), nil
	}
	now, err := c.SettledBalance(ctx, Account(v.Account))
	if err != nil {
		return nil, err
	}
	if err := (private{c}).CheckFreeze(*asked, AccountInfo{State: now.State, CreditLine: now.CreditLine.String()}); err != nil {
		return nil, conn.Unauthorised(fmt.Sprintf("%stoken %s has the rights %s, but this change requires accounts: %s",
			conn.NotAuthorised, claims().Name, claims().Rights, err), "change")
	}
	return ledger.Freeze{Account: v.Account, Version: v.Version, State: v.State}.Change(), nil
}
