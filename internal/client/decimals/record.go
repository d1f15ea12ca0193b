package decimals

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// This file writes decimal places to the bank's logs. A currency's entry is written before its
// first account is opened, and an existing bank's whole table at the end of its upgrade. Every
// write goes to the first cluster first, so that this cluster decides between clients that
// disagree.

// Prepare checks the currencies of accounts that are to be opened, and returns the entries
// that their clusters must have first. There are none while the bank keeps no table.
func (tab Table) Prepare(ctx context.Context, codes []api.Currency) (map[api.Currency]int, error) {
	entries, seen := map[api.Currency]int{}, map[api.Currency]bool{}
	for _, code := range codes {
		if seen[code] {
			continue
		}
		seen[code] = true
		if _, err := api.ParseCurrency(string(code)); err != nil {
			return nil, err
		}
		digits, confirmed, err := tab.decimalPlaces(ctx, code)
		switch {
		case !confirmed:
			err = tab.Check(code)
		case errors.Is(err, conn.ErrRefused):
			err = unknownCurrency(api.CodeUsage, code)
		case err == nil:
			entries[code] = digits
			if _, recorded := tab.Cache.lookUp(code); !recorded {
				err = tab.recordCurrency(ctx, currencyAt{code, tab.Topology.Clusters[0].Shard}, digits)
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return entries, nil
}

// Record makes sure that a cluster has the entries of Prepare.
func (tab Table) Record(ctx context.Context, s shard.ID, entries map[api.Currency]int) error {
	for code, digits := range entries {
		if err := tab.recordCurrency(ctx, currencyAt{code, s}, digits); err != nil {
			return err
		}
	}
	return nil
}

// recordCurrency makes sure that a cluster has a currency's entry.
func (tab Table) recordCurrency(ctx context.Context, at currencyAt, digits int) error {
	if tab.Cache.isStored(at) {
		return nil
	}
	res, err := tab.Change(ctx, session.Call{Shard: at.cluster}, ledger.AddDecimals(shard.Decimals{Currency: shard.CurrencyOf(at.code), Digits: uint8(digits)}))
	switch {
	case err != nil:
		return err
	case res.Code == ledger.ResultConflict:
		return otherDecimals(fmt.Sprintf("%s cannot get %d decimal places: %s has just recorded another number", at.code, digits, at.cluster),
			"use the same [decimals] table on every machine, and run the command again")
	case res.Reason == ledger.ReasonFull:
		return conn.RefusedChange(res, "cannot add the currency %s: a bank can have at most %d", at.code, ledger.MaxCurrencies)
	case res.Code == ledger.ResultChanged:
		tab.Cache.noteStored(at.cluster, map[string]int{string(at.code): digits})
	}
	return nil // a cluster without a table gets the first cluster's from `upgrade finish`
}

// serverDecimals asks every server for its tables and for the currencies in use.
func (tab Table) serverDecimals(ctx context.Context) (map[int]*serverapi.Decimals, error) {
	servers := tab.Topology.Servers()
	answers, errs := conn.Gather(ctx, servers, func(ctx context.Context, s shard.Server) (serverapi.Decimals, error) {
		_, cluster, _ := tab.Topology.Server(s.ID)
		return conn.AskFor[serverapi.Decimals](ctx, tab.View, session.Call{Shard: cluster.Shard, Server: s.ID, Build: func(h wire.Header) wire.Message {
			return query.Decimals.With(query.DecimalsArgs{InUse: true}).Message(h, false)
		}}, "upgrade")
	})
	byServer := map[int]*serverapi.Decimals{}
	for i, s := range servers {
		if errs[i] != nil {
			return nil, errs[i]
		}
		byServer[int(s.ID)] = &answers[i]
	}
	return byServer, nil
}

// ToConfirm returns the table that an upgrade records. chosen is the operator's decision for
// some currencies. Error: usage, with every currency that needs a decision.
func (tab Table) ToConfirm(ctx context.Context, chosen map[string]int) (map[string]int, error) {
	servers, err := tab.serverDecimals(ctx)
	if err != nil {
		return nil, err
	}
	table, codes := map[string]int{}, slices.Collect(maps.Keys(tab.Cache.own))
	resumed := false // an earlier call has decided
	for _, s := range servers {
		maps.Copy(table, s.Recorded)
		resumed = resumed || s.Confirmed
		codes = slices.AppendSeq(append(codes, s.InUse...), maps.Keys(s.Configured))
	}
	for _, code := range slices.Sorted(maps.Keys(chosen)) {
		if digits, recorded := table[code]; recorded && digits != chosen[code] {
			return nil, &api.Error{Code: api.CodeUsage, Phase: "upgrade", Hint: conn.FinishUpgrade,
				Message: fmt.Sprintf("%s is already recorded with %d decimal places, which cannot be changed to %d", code, digits, chosen[code])}
		}
		table[code] = chosen[code]
	}
	if resumed {
		return table, nil
	}
	var problems, flags []string
	for _, code := range slices.Compact(slices.Sorted(slices.Values(codes))) {
		if _, ok := table[code]; ok {
			continue
		}
		if digits, problem := tab.agreedDigits(api.Currency(code), servers); problem == "" {
			table[code] = digits
		} else {
			problems, flags = append(problems, problem), append(flags, code+"=N")
		}
	}
	if len(problems) > 0 {
		return nil, &api.Error{Code: api.CodeUsage, Phase: "upgrade",
			Message: "the upgrade records each currency's decimal places permanently, and needs your decision: " + strings.Join(problems, "; ") + ". Nothing was changed",
			Hint:    fmt.Sprintf("give the numbers that the bank's amounts were entered with: %s --decimals %s", conn.FinishUpgrade, strings.Join(flags, ","))}
	}
	return table, nil
}

// agreedDigits returns the decimal places that all configurations give a currency, or else
// describes how they differ. It ignores the client's configuration if that has no [decimals] table,
// and any table that omits a custom currency.
func (tab Table) agreedDigits(code api.Currency, servers map[int]*serverapi.Decimals) (digits int, problem string) {
	founding := shard.CurrencyOf(code) == tab.Topology.Currency
	byDigits := map[int][]int{}
	for _, id := range slices.Sorted(maps.Keys(servers)) {
		if n, ok := digitsIn(servers[id].Configured, code); ok || founding {
			byDigits[n] = append(byDigits[n], id)
		}
	}
	var opinions []string
	for _, digits = range slices.Sorted(maps.Keys(byDigits)) {
		opinions = append(opinions, fmt.Sprintf("%d on %s", digits, shard.ServerNames(byDigits[digits])))
	}
	own, ok := digitsIn(shard.DigitsByCode(tab.Topology.AllDecimals()), code)
	if ok && len(tab.Cache.own) > 0 && byDigits[own] == nil {
		digits, opinions = own, append(opinions, fmt.Sprintf("%d in this command's configuration", own))
	}
	switch len(opinions) {
	case 0:
		return 0, fmt.Sprintf("%s has accounts, but no configuration lists it under [decimals]", code)
	case 1:
		return digits, ""
	}
	return 0, fmt.Sprintf("%s has %s", code, strings.Join(opinions, ", but "))
}

// Confirm records the table on every cluster, beginning with the first.
func (tab Table) Confirm(ctx context.Context, table map[string]int) error {
	entries, err := shard.ParseDigits(table)
	if err != nil {
		return &api.Error{Code: api.CodeInternal, Phase: "upgrade", Message: err.Error()}
	}
	for i := range tab.Topology.Clusters {
		s := tab.Topology.Clusters[i].Shard
		results, err := tab.Changes(ctx, session.Call{Shard: s}, ledger.ConfirmDecimals(entries))
		if e := (*api.Error)(nil); errors.As(err, &e) && e.Retryable {
			return &api.Error{Code: e.Code, Cause: e.Cause, Phase: "upgrade", Retryable: true, Hint: conn.FinishUpgrade,
				Message: fmt.Sprintf("the upgrade is not finished, because the decimal places have not reached %s: %s", s, e.Message)}
		}
		if err != nil {
			return err
		}
		for j := range results {
			if results[j].Code != ledger.ResultChanged {
				e := conn.RefusedChange(&results[j], "%s refused the table of decimal places: it has recorded a different one in the meantime", s)
				e.Hint = conn.FinishUpgrade
				return e
			}
		}
	}
	return nil
}

// ForBackup returns the bank's recorded table, or nil if it keeps none yet, and the
// configuration with [decimals] corrected by that table.
func ForBackup(ctx context.Context, view *conn.View) (recorded map[string]int, t shard.Topology, err error) {
	a, _ := conn.Follow(view, func(v *conn.View) (decimalsAnswer, error) {
		t = *v.Topology
		return askCluster(ctx, v, t.Clusters[0].Shard, true), nil
	})
	if a.err == nil && !a.Confirmed {
		return nil, t, nil
	}
	if a.err != nil {
		return nil, t, a.err
	}
	listed := shard.DigitsByCode(t.Decimals)
	implied := shard.DigitsByCode(t.AllDecimals())
	for code, digits := range a.Recorded {
		if n, known := digitsIn(implied, api.Currency(code)); n != digits || !known && code != t.Currency.String() {
			listed[code] = digits
		}
	}
	t.Decimals, err = shard.ParseDigits(listed)
	return a.Recorded, t, err
}

// Check returns a usage error unless a new account may have the currency. Allowed are the standard
// currencies, those in the configuration, and the currency of the founding accounts. An account's
// currency is permanent, so a mistake such as EURO, or a missing code, must be caught here.
func (tab Table) Check(code api.Currency) error {
	if _, err := api.ParseCurrency(string(code)); err != nil {
		return err
	}
	_, standard := code.Digits()
	own := slices.ContainsFunc(tab.Topology.Decimals, func(d shard.Decimals) bool { return d.Currency == shard.CurrencyOf(code) })
	if standard || own || shard.CurrencyOf(code) == tab.Topology.Currency {
		return nil
	}
	return unknownCurrency(api.CodeUsage, code)
}
