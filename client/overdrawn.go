package client

import (
	"cmp"
	"context"
	"math/big"
	"slices"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// CustomerBalances adds up the customers' balances in one currency, in minor units.
type CustomerBalances struct {
	Owed      string `json:"owed"`      // the positive ones, which the company owes
	Overdrawn string `json:"overdrawn"` // the negative ones, including loans, as a positive amount
	Net       string `json:"net"`       // Owed minus Overdrawn
}

// CustomerBalances adds up the present balances of all customers' accounts. The amounts can be off by
// the transfers that are under way between clusters; a gross BalanceSheet has them exactly.
//
// Errors: ErrClosed, ErrUnavailable.
func (b Books) CustomerBalances(ctx context.Context) (map[Currency]CustomerBalances, error) {
	return withCurrentTable(b.c, func(c *Client) (map[Currency]CustomerBalances, error) {
		sums, errs := conn.Gather(ctx, c.routes.Shards(), func(ctx context.Context, s shard.ID) ([]serverapi.CustomerSum, error) {
			return conn.Query(ctx, c.view, s, 0, query.CustomerSums.With(struct{}{}))
		})
		if err := cmp.Or(errs...); err != nil {
			return nil, err
		}
		all := map[Currency]CustomerBalances{}
		for _, s := range slices.Concat(sums...) {
			currency := Currency(s.Currency.String())
			net := plus(all[currency].Net, s.Net.String())
			overdrawn := plus(all[currency].Overdrawn, s.Overdrawn.String())
			all[currency] = CustomerBalances{Owed: plus(net, overdrawn), Overdrawn: overdrawn, Net: net}
		}
		return all, nil
	})
}

// separateOverdrawn moves the negative closing balances from a draft's groups to separate lines.
// In a group of assets those balances are the normal ones, so it moves the positive ones.
func (b Books) separateOverdrawn(ctx context.Context, d *trialDraft) error {
	q := serverapi.ReportQuery{Span: d.Span, Patterns: d.query.Groups, ChartGroups: d.chart.Groups}
	q.From = q.To
	shares, errs := conn.Gather(ctx, b.c.routes.Shards(), func(ctx context.Context, s shard.ID) (debts, error) { return b.debts(ctx, s, q) })
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	all := debts{}
	for _, share := range shares {
		for key, amount := range share {
			all.add(key, amount)
		}
	}
	for key, group := range d.sums {
		line := TrialLine{Name: key.Group, Kind: LineOverdrawn, Type: Asset, Currency: Currency(key.Currency.String())}
		moved := cmp.Or(all[key], new(big.Int)) // debits minus credits
		if key.Asset {
			line.Kind, line.Type = LineOverpaid, Liability
			closing := new(big.Int).Add(group.Opening, group.Debits)
			closing.Sub(closing, group.Credits)
			moved = closing.Sub(closing, moved)
		}
		group.Opening.Sub(group.Opening, moved)
		d.addBalance(line, moved)
		delete(all, key)
	}
	for key, amount := range all { // any debt that is left makes the report say that it does not add up
		d.addBalance(TrialLine{Name: key.Group, Kind: LineOverdrawn, Type: Asset, Currency: Currency(key.Currency.String())}, amount)
	}
	return nil
}

// debts has what the overdrawn accounts of each group owe.
type debts map[serverapi.TrialKey]*big.Int

func (d debts) add(key serverapi.TrialKey, amount *big.Int) {
	sum := cmp.Or(d[key], new(big.Int))
	d[key] = sum.Add(sum, amount)
}

// debts reads all pages of one cluster.
func (b Books) debts(ctx context.Context, s shard.ID, q serverapi.ReportQuery) (debts, error) {
	found := debts{}
	for {
		page, err := askReport(ctx, b.c, s, query.Overdrawn, &q)
		if err != nil {
			return nil, err
		}
		for _, sum := range page.Sums {
			found.add(sum.TrialKey, sum.Amount)
		}
		if page.Busy != 0 {
			a, err := b.dated(ctx, Account(page.Busy), "", serverapi.ReportQuery{Span: q.Span})
			if err != nil {
				return nil, err
			}
			_, debt := bySign(a.closing())
			found.add(q.TrialKey(a.head.Name, shard.CurrencyOf(a.head.Currency)), debt)
		}
		if page.Next == 0 {
			return found, nil
		}
		q.Row = page.Next
	}
}
