package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// This file writes decimal places to the bank's logs: a currency's before its first account is
// opened, and an existing bank's whole table at the end of its upgrade. The first cluster is always
// written first, so that it decides between clients that disagree.

// currenciesOf checks the currencies of accounts that are to be opened, and returns the entries
// that their clusters must have first. There are none while the bank keeps no table.
func (c *Client) currenciesOf(ctx context.Context, openings []Opening) (map[Currency]int, error) {
	entries, seen := map[Currency]int{}, map[Currency]bool{}
	for _, o := range openings {
		if seen[o.Currency] {
			continue
		}
		seen[o.Currency] = true
		if _, err := ParseCurrency(string(o.Currency)); err != nil {
			return nil, err
		}
		digits, confirmed, err := c.decimalPlaces(ctx, o.Currency)
		switch {
		case !confirmed:
			err = c.checkCurrency(o.Currency)
		case errors.Is(err, ErrRefused):
			err = unknownCurrency(CodeUsage, o.Currency)
		case err == nil:
			entries[o.Currency] = digits
			if _, recorded := c.decimals.lookUp(o.Currency); !recorded {
				err = c.recordCurrency(ctx, currencyAt{o.Currency, c.topology.Clusters[0].Shard}, digits)
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return entries, nil
}

// recordCurrencies makes sure that a cluster has the entries of currenciesOf.
func (c *Client) recordCurrencies(ctx context.Context, s shard.ID, entries map[Currency]int) error {
	for code, digits := range entries {
		if err := c.recordCurrency(ctx, currencyAt{code, s}, digits); err != nil {
			return err
		}
	}
	return nil
}

// recordCurrency makes sure that a cluster has a currency's entry.
func (c *Client) recordCurrency(ctx context.Context, at currencyAt, digits int) error {
	if c.decimals.isStored(at) {
		return nil
	}
	res, err := c.view.Change(ctx, session.Call{Shard: at.cluster}, ledger.AddDecimals(shard.Decimals{Currency: shard.CurrencyOf(at.code), Digits: uint8(digits)}))
	switch {
	case err != nil:
		return err
	case res.Code == ledger.ResultConflict:
		return otherDecimals(fmt.Sprintf("%s cannot get %d decimal places: %s has just recorded another number", at.code, digits, at.cluster),
			"use the same [decimals] table on every machine, and run the command again")
	case res.Reason == ledger.ReasonFull:
		return conn.RefusedChange(res, "cannot add the currency %s: a bank can have at most %d", at.code, ledger.MaxCurrencies)
	case res.Code == ledger.ResultChanged:
		c.decimals.noteStored(at.cluster, map[string]int{string(at.code): digits})
	}
	return nil // a cluster without a table gets the first cluster's from `upgrade finish`
}

// serverDecimals asks every server for its tables and for the currencies in use.
func (c *Client) serverDecimals(ctx context.Context) (map[int]*api.Decimals, error) {
	servers := c.topology.Servers()
	answers, errs := conn.Gather(ctx, servers, func(ctx context.Context, s shard.Server) (api.Decimals, error) {
		_, cluster, _ := c.topology.Server(s.ID)
		return conn.AskFor[api.Decimals](ctx, c.view, session.Call{Shard: cluster.Shard, Server: s.ID, Build: func(h wire.Header) wire.Message {
			return &wire.QueryRequest{Header: h, Kind: wire.QueryDecimals, Limit: 1}
		}}, "upgrade")
	})
	byServer := map[int]*api.Decimals{}
	for i, s := range servers {
		if errs[i] != nil {
			return nil, errs[i]
		}
		byServer[int(s.ID)] = &answers[i]
	}
	return byServer, nil
}

// tableToConfirm returns the table that an upgrade records. chosen is the operator's decision for
// some currencies. Error: usage, with every currency that needs a decision.
func (c *Client) tableToConfirm(ctx context.Context, chosen map[string]int) (map[string]int, error) {
	servers, err := c.serverDecimals(ctx)
	if err != nil {
		return nil, err
	}
	table, codes := map[string]int{}, slices.Collect(maps.Keys(c.decimals.own))
	resumed := false // an earlier call has decided
	for _, s := range servers {
		maps.Copy(table, s.Recorded)
		resumed = resumed || s.Confirmed
		codes = slices.AppendSeq(append(codes, s.InUse...), maps.Keys(s.Configured))
	}
	for _, code := range slices.Sorted(maps.Keys(chosen)) {
		if digits, recorded := table[code]; recorded && digits != chosen[code] {
			return nil, &Error{Code: CodeUsage, Phase: "upgrade", Hint: finishUpgrade,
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
		if digits, problem := c.agreedDigits(Currency(code), servers); problem == "" {
			table[code] = digits
		} else {
			problems, flags = append(problems, problem), append(flags, code+"=N")
		}
	}
	if len(problems) > 0 {
		return nil, &Error{Code: CodeUsage, Phase: "upgrade",
			Message: "the upgrade records each currency's decimal places permanently, and needs your decision: " + strings.Join(problems, "; ") + ". Nothing was changed",
			Hint:    fmt.Sprintf("give the numbers that the bank's amounts were entered with: %s --decimals %s", finishUpgrade, strings.Join(flags, ","))}
	}
	return table, nil
}

// agreedDigits returns the decimal places that all configurations give a currency, or else says how
// they differ. A client without a table has no opinion, and neither has a table that omits a custom
// currency.
func (c *Client) agreedDigits(code Currency, servers map[int]*api.Decimals) (digits int, problem string) {
	founding := shard.CurrencyOf(code) == c.topology.Currency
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
	own, ok := digitsIn(shard.DigitsByCode(c.topology.AllDecimals()), code)
	if ok && len(c.decimals.own) > 0 && byDigits[own] == nil {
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

// confirmDecimals gives every cluster a table, the first cluster first.
func (c *Client) confirmDecimals(ctx context.Context, table map[string]int) error {
	entries, err := shard.ParseDigits(table)
	if err != nil {
		return &Error{Code: CodeInternal, Phase: "upgrade", Message: err.Error()}
	}
	for i := range c.topology.Clusters {
		s := c.topology.Clusters[i].Shard
		results, err := c.view.Changes(ctx, session.Call{Shard: s}, ledger.ConfirmDecimals(entries))
		if e := (*Error)(nil); errors.As(err, &e) && e.Retryable {
			return &Error{Code: e.Code, Cause: e.Cause, Phase: "upgrade", Retryable: true, Hint: finishUpgrade,
				Message: fmt.Sprintf("the upgrade is not finished, because the decimal places have not reached %s: %s", s, e.Message)}
		}
		if err != nil {
			return err
		}
		for j := range results {
			if results[j].Code != ledger.ResultChanged {
				e := conn.RefusedChange(&results[j], "%s refused the table of decimal places: it has recorded a different one in the meantime", s)
				e.Hint = finishUpgrade
				return e
			}
		}
	}
	return nil
}

// decimalsForBackup returns the bank's recorded table, or nil if it keeps none yet, and the
// configuration with [decimals] corrected by that table.
func (c *Client) decimalsForBackup(ctx context.Context) (recorded map[string]int, t shard.Topology, err error) {
	t = *c.topology
	a := c.askClusterDecimals(ctx, t.Clusters[0].Shard, true)
	if errors.Is(a.err, ErrRefused) || a.err == nil && !a.Confirmed {
		return nil, t, nil
	}
	if a.err != nil {
		return nil, t, a.err
	}
	listed := shard.DigitsByCode(t.Decimals)
	implied := shard.DigitsByCode(t.AllDecimals())
	for code, digits := range a.Recorded {
		if n, known := digitsIn(implied, Currency(code)); n != digits || !known && code != t.Currency.String() {
			listed[code] = digits
		}
	}
	t.Decimals, err = shard.ParseDigits(listed)
	return a.Recorded, t, err
}
