package admin

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/decimals"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
)

// FinishUpgrade raises every cluster's format level, which enables the features of the new version.
// Every server must be running that version, and must answer. Afterwards, older versions cannot
// read the bank's logs. The call is safe to repeat, and continues after an interruption.
//
// The upgrade to format level 2 also records the decimal places of the bank's currencies. If the
// configurations disagree about them, nothing is changed and the usage error lists them: decide
// with o.Decimals. The upgrade to format level 3 permanently records the list bank_accounts,
// which must be the same for this client and every server. Level 4 records this machine's zone
// offsets for the closed days.
//
// Errors: ErrClosed; an *Error that names the servers that are too old or do not answer, or the
// clusters that the upgrade has not reached yet.
func (op Operator) FinishUpgrade(ctx context.Context, o opsapi.UpgradeOptions) (opsapi.Upgrade, error) {
	u, err := conn.Follow(op.View, func(v *conn.View) (opsapi.Upgrade, error) { return op.at(v).raiseLevel(ctx, o) })
	if err != nil {
		return u, err
	}
	return u, op.RecordOffsets(ctx)
}

func (op Operator) raiseLevel(ctx context.Context, o opsapi.UpgradeOptions) (opsapi.Upgrade, error) {
	chosen := map[string]int{}
	for code, digits := range o.Decimals {
		chosen[string(code)] = digits
	}
	if _, err := shard.ParseDigits(chosen); err != nil {
		return opsapi.Upgrade{}, &api.Error{Code: api.CodeUsage, Phase: "upgrade", Message: err.Error()}
	}
	status, err := op.status(ctx)
	u, misconfigured := status.Upgrade(), otherConfiguration(&status)
	switch {
	case err != nil:
		return u, err
	case u.Error != nil && conn.IsSetupError(u.Error):
		return u, u.Error
	case u.Next == "" && len(chosen) == 0:
		return u, nil
	case misconfigured != nil:
		return u, misconfigured
	case len(u.Old) > 0:
		return u, &api.Error{Code: api.CodeRefused, Phase: "upgrade", Hint: u.Next,
			Message: fmt.Sprintf("an older version, which cannot read the new data format, is still running on %s", shard.ServerNames(u.Old))}
	case len(u.Silent) > 0:
		return u, &api.Error{Code: api.CodeUnavailable, Phase: "upgrade", Retryable: true, Hint: u.Next,
			Message: fmt.Sprintf("no answer from %s: every server must confirm that it runs the new version", shard.ServerNames(u.Silent))}
	}
	places := decimals.Table{View: op.View, Cache: op.Places}
	var table map[string]int
	if u.Level >= ledger.LevelFacts {
		if table, err = places.ToConfirm(ctx, chosen); err != nil {
			return u, err
		}
	}
	if lack, err := op.raiseClusters(ctx, u.Level); err != nil {
		if e := (*api.Error)(nil); len(lack) > 0 && errors.As(err, &e) {
			return u, &api.Error{Code: e.Code, Cause: e.Cause, Phase: "upgrade", Retryable: true, Hint: conn.FinishUpgrade,
				Message: fmt.Sprintf("the upgrade is not finished, because it has not reached %s: %s", strings.Join(lack, " and "), e.Message)}
		}
		return u, err
	}
	if table != nil {
		if err := places.Confirm(ctx, table); err != nil {
			return u, err
		}
		u.Decimals = map[api.Currency]int{}
		for code, digits := range table {
			u.Decimals[api.Currency(code)] = digits
		}
		delete(u.Decimals, "") // the unnamed currency
	}
	if u.Level >= ledger.LevelNames { // the handshakes have shown that the leaders have the same company account names
		u.BankAccounts = op.Topology.BankNames()
	}
	u.Behind, u.Next = nil, ""
	return u, nil
}

// otherConfiguration returns the error for the first server whose configuration is not the client's,
// or nil. Such a server counts as silent, but starting it again would not help.
func otherConfiguration(status *opsapi.Status) *api.Error {
	for _, cluster := range status.Shards {
		for i := range cluster.Servers {
			if s := &cluster.Servers[i]; s.Cause == api.CauseOtherConfiguration {
				return &api.Error{Code: api.CodeUsage, Cause: s.Cause, Phase: "upgrade", Message: s.Note,
					Hint: "give every server the configuration that the bank was created with, then: " + conn.FinishUpgrade}
			}
		}
	}
	return nil
}

// raiseClusters raises the format level of the first cluster, and then of all others. A leader
// records the configured names of the company accounts together with the level. If two concurrent
// upgrades have different names, the first cluster therefore decides which names apply.
func (op Operator) raiseClusters(ctx context.Context, level uint32) (lack []string, err error) {
	first := op.Topology.Clusters[0].Shard
	if _, err := op.Change(ctx, session.Call{Shard: first}, ledger.RaiseLevel(level)); err != nil {
		if e := (*api.Error)(nil); errors.As(err, &e) && e.Retryable {
			lack = []string{first.String()}
		}
		return lack, err
	}
	return op.ChangeAll(ctx, ledger.RaiseLevel(level))
}
