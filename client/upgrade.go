package client

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

const finishUpgrade = "raftbank upgrade finish"

// Upgrade asks every server which version it runs. Errors: ErrClosed.
func (c *Client) Upgrade(ctx context.Context) (Upgrade, error) {
	s, err := c.Status(ctx)
	return s.Upgrade(), err
}

// FinishUpgrade lets every cluster use what a new version has brought. Every server must answer, and run the new version. From then on no older one can read the
// bank's logs. Once more changes nothing; after an interruption it goes on.
//
// The upgrade from 0.2.0 also records the decimal places of the bank's currencies. If the configurations
// disagree about them, nothing is changed and the usage error lists them: decide with FinishUpgradeWith.
// The upgrade to format level 3 permanently records the list bank_accounts, which must be the same
// for this client and every server.
// Errors: ErrClosed, *Error: it names the servers that are old or silent, or the clusters that cannot be told yet.
func (c *Client) FinishUpgrade(ctx context.Context) (Upgrade, error) {
	return c.FinishUpgradeWith(ctx, UpgradeOptions{})
}

// FinishUpgradeWith is FinishUpgrade with options.
func (c *Client) FinishUpgradeWith(ctx context.Context, o UpgradeOptions) (Upgrade, error) {
	return follow(c, func(c *Client) (Upgrade, error) { return c.raiseLevel(ctx, o) })
}

func (c *Client) raiseLevel(ctx context.Context, o UpgradeOptions) (Upgrade, error) {
	chosen := map[string]int{}
	for code, digits := range o.Decimals {
		chosen[string(code)] = digits
	}
	if _, err := shard.ParseDigits(chosen); err != nil {
		return Upgrade{}, &Error{Code: CodeUsage, Phase: "upgrade", Message: err.Error()}
	}
	status, err := c.Status(ctx)
	u, misconfigured := status.Upgrade(), otherConfiguration(&status)
	switch {
	case err != nil:
		return u, err
	case u.Error != nil && conn.Unfit(u.Error):
		return u, u.Error
	case u.Next == "" && len(chosen) == 0:
		return u, nil
	case misconfigured != nil:
		return u, misconfigured
	case len(u.Old) > 0:
		return u, &Error{Code: CodeRefused, Phase: "upgrade", Hint: u.Next,
			Message: fmt.Sprintf("an older version, which cannot read the new data format, is still running on %s", shard.ServerNames(u.Old))}
	case len(u.Silent) > 0:
		return u, &Error{Code: CodeUnavailable, Phase: "upgrade", Retryable: true, Hint: u.Next,
			Message: fmt.Sprintf("no answer from %s: every server must confirm that it runs the new version", shard.ServerNames(u.Silent))}
	}
	var table map[string]int
	if u.Level >= ledger.LevelFacts {
		if table, err = c.tableToConfirm(ctx, chosen); err != nil {
			return u, err
		}
	}
	if lack, err := c.raiseClusters(ctx, u.Level); err != nil {
		if e := (*Error)(nil); len(lack) > 0 && errors.As(err, &e) {
			return u, &Error{Code: e.Code, Cause: e.Cause, Phase: "upgrade", Retryable: true, Hint: finishUpgrade,
				Message: fmt.Sprintf("the upgrade is not finished, because it has not reached %s: %s", strings.Join(lack, " and "), e.Message)}
		}
		return u, err
	}
	if table != nil {
		if err := c.confirmDecimals(ctx, table); err != nil {
			return u, err
		}
		u.Decimals = map[Currency]int{}
		for code, digits := range table {
			u.Decimals[Currency(code)] = digits
		}
		delete(u.Decimals, "") // the unnamed currency
	}
	if u.Level >= ledger.LevelNames { // the handshakes have shown that these are the leaders' names
		u.BankAccounts = c.topology.BankNames()
	}
	u.Behind, u.Next = nil, ""
	return u, nil
}

// otherConfiguration returns the error for the first server whose configuration is not the client's,
// or nil. Such a server counts as silent, but starting it again would not help.
func otherConfiguration(status *Status) *Error {
	for _, cluster := range status.Shards {
		for i := range cluster.Servers {
			if s := &cluster.Servers[i]; s.Cause == CauseOtherConfiguration {
				return &Error{Code: CodeUsage, Cause: s.Cause, Phase: "upgrade", Message: s.Note,
					Hint: "give every server the configuration that the bank was created with, then: " + finishUpgrade}
			}
		}
	}
	return nil
}

// raiseClusters raises the first cluster, and then all others. Leaders record the names of the bank's
// own accounts with the level, so the first cluster decides between runs whose names differ.
func (c *Client) raiseClusters(ctx context.Context, level uint32) (lack []string, err error) {
	first := c.topology.Clusters[0].Shard
	if _, err := c.view.Change(ctx, session.Call{Shard: first}, ledger.RaiseLevel(level)); err != nil {
		if e := (*Error)(nil); errors.As(err, &e) && e.Retryable {
			lack = []string{first.String()}
		}
		return lack, err
	}
	return c.view.ChangeAll(ctx, ledger.RaiseLevel(level))
}
