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

// OnlyFreezes reports whether the right support is enough to give an account these settings.
func (v Settings) OnlyFreezes(now AccountInfo) bool {
	old, knowsOld := ledger.ParseAccountState(string(now.State))
	state, knowsNew := ledger.ParseAccountState(string(v.State))
	if !knowsOld || !knowsNew || !ledger.Freezes(old, state) {
		return false
	}
	keepsLine := v.CreditLine == nil || v.CreditLine.String() == now.CreditLine
	return keepsLine && v == Settings{Version: v.Version, CreditLine: v.CreditLine, State: v.State}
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
	if !asked.OnlyFreezes(AccountInfo{State: now.State, CreditLine: now.CreditLine.String()}) {
		return nil, conn.Unauthorised(fmt.Sprintf("%stoken %s has the rights %s, but this change requires accounts: %s",
			conn.NotAuthorised, claims().Name, claims().Rights, WhyNotFreeze), "change")
	}
	return ledger.Freeze{Account: v.Account, Version: v.Version, State: v.State}.Change(), nil
}
