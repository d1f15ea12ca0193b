package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/query"
)

// The payee's cluster takes no part in a hold, so the client itself refuses a hold that its payee
// could never capture.

// checkPayee refuses a hold whose payee does not exist or has another currency. It also fills in a
// missing currency.
func checkPayee(ctx context.Context, c *Client, t *Transfer) error {
	if !t.To.Opened() {
		return nil
	}
	payee, err := c.infoOf(ctx, t.To)
	if err != nil {
		return err
	}
	own := Currency(payee.Currency)
	t.Currency = cmp.Or(t.Currency, own)
	if shard.CurrencyOf(t.Currency) != shard.CurrencyOf(own) {
		return &Error{Code: CodeRefused, Phase: "route", Reason: ReasonBadCurrency, Account: t.To,
			Message: fmt.Sprintf("account %s has a different currency: %s", payee.Name, own)}
	}
	return nil
}

// isFoundClosed reports whether an account's cluster says that it is closed, which is permanent. It
// waits only briefly for that cluster, and not at all if it is down.
func isFoundClosed(ctx context.Context, c *Client, a Account) bool {
	home, ok := c.latest().routes.Shard(shard.Account(a))
	if !ok || a.OfBank() || c.view.Down(home) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, c.holdWait)
	defer cancel()
	infos, _ := c.describe(ctx, query.AccountOptions{}, a)
	return len(infos) == 1 && infos[0].State == AccountClosed
}

// blockHold keeps a hold from being placed unless it already is, by using up its id on the payer's
// cluster. The hold must still be sent, so that a retry gets its first outcome. Like any invalid
// request, a malformed hold leaves its id unused.
func blockHold(ctx context.Context, c *Client, t *Transfer) error {
	op, err := c.operation(ctx, nil, t, ledger.KindHold)
	if err != nil {
		return err
	}
	_, routed := c.latest().routes.Shard(shard.Account(t.From))
	if !routed || ledger.Check(op) != ledger.ReasonNone {
		return nil
	}
	err = c.runWithCurrentTable(func(c *Client) error {
		home, _ := c.routes.Shard(shard.Account(t.From))
		refusal := ledger.RefuseID(ledger.TransferID(t.ID), storedReason(ReasonAccountClosed))
		_, err := c.view.Change(ctx, session.Call{Shard: home}, refusal)
		return err
	})
	if err == nil || errors.Is(err, ErrUnavailable) {
		return err
	}
	_, err = cancelForPayer(ctx, c, t.ID, t.From) // below format level 2, a cluster can only cancel
	return err
}
