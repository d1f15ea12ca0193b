package client

import (
	"context"
	"fmt"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/network/keys"
)

// WhyNotFreeze explains, for messages, which changes of an account the right support allows.
const WhyNotFreeze = "the right support can only block an account's debits or credits, and must keep the blocks that it has"

// Freezes reports whether the right support allows changing an account from one state to another.
func Freezes(from, to AccountState) bool {
	old, knowsOld := ledger.ParseAccountState(string(from))
	state, knowsNew := ledger.ParseAccountState(string(to))
	return knowsOld && knowsNew && ledger.Freezes(old, state)
}

// settingsChange returns the change by which the client's token may give an account some settings.
// With the right support instead of accounts, that is a ledger.Freeze.
// Errors: ErrUnauthorised if a freeze is not enough; those of Client.Balance.
func settingsChange(ctx context.Context, c *Client, v *ledger.Settings) (ledger.Change, error) {
	claims := c.view.Options.Claims
	if claims == nil || claims().Rights.Allow(keys.Accounts) || !claims().Rights.Allow(keys.Support) {
		return v.Change(), nil
	}
	now, err := c.Balance(ctx, Account(v.Account))
	if err != nil {
		return nil, err
	}
	freezes := Freezes(now.State, AccountState(ledger.AccountStateName(v.State)))
	if !freezes || v.SetsCap || v.SetsMetadata || Amount(v.CreditLine) != now.CreditLine {
		return nil, conn.Unauthorised(fmt.Sprintf("%stoken %s has the rights %s, but this change requires accounts: %s",
			conn.NotAuthorised, claims().Name, claims().Rights, WhyNotFreeze), "change")
	}
	return ledger.Freeze{Account: v.Account, Version: v.Version, State: v.State}.Change(), nil
}
