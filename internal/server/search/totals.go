package search

import (
	"cmp"
	"maps"
	"math/big"
	"slices"

	"raftbank/internal/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// Totals implements view.SearchIndex. The query must be valid.
func (x *Index) Totals(a *ledger.Archive, q *api.TotalsQuery) *api.PaymentTotals {
	type period struct {
		number   int
		currency shard.Currency
	}
	sums, accounts := map[period]*tally{}, slices.Sorted(slices.Values(q.Accounts))
	add := func(key tallyKey, t *tally) {
		_, wanted := slices.BinarySearch(accounts, uint64(key.account))
		if !wanted && (len(accounts) > 0 || key.account != 0 || key.keeper != a.Shard()) {
			return
		}
		after, _ := slices.BinarySearch(q.Bounds, int64(key.quarter)*quarterNs+1)
		if after == 0 || after == len(q.Bounds) {
			return
		}
		p := period{after - 1, key.currency}
		if sums[p] == nil {
			sums[p] = &tally{}
		}
		sums[p].add(t)
	}
	series := uint32(0)
	if len(accounts) > 0 {
		series = shard.Account(accounts[0]).Series()
	}
	var recent [][]byte
	s := x.snapshot(a, func(_ *snapshot, segments []*segment) {
		for _, segment := range segments {
			recent = append(recent, segment.totals.series[series].data)
		}
	})
	defer s.release()
	for _, data := range recent {
		decodeTallies(series, data, add)
	}
	// A payment is never dated after the row that commits it, so earlier rows do not count.
	for value := range s.stored(totalsName(series), firstRowSince(a, q.Bounds[0])) {
		decodeTallies(series, value, add)
	}
	out := &api.PaymentTotals{Behind: s.rows < a.Len() || s.err != nil}
	for _, p := range slices.SortedFunc(maps.Keys(sums), func(a, b period) int {
		return cmp.Or(cmp.Compare(a.number, b.number), cmp.Compare(a.currency, b.currency))
	}) {
		t := sums[p]
		out.Totals = append(out.Totals, api.PeriodTotal{
			Period: p.number, Currency: p.currency.String(), Payments: t.payments, Refunds: t.refunds,
			Paid: t.sums[sumPaid].String(), Refunded: t.sums[sumRefunded].String(),
			Fees:   new(big.Int).Sub(t.sums[sumFeesPaid].Big(), t.sums[sumFeesReturned].Big()).String(),
			TopUps: t.sums[sumTopUps].String(), Payouts: t.sums[sumPayouts].String(),
		})
	}
	return out
}
