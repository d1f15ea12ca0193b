package bank

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"raftbank/client"
)

// namesAtOnce bounds the names that are looked up individually at the same time.
const namesAtOnce = 32

// FindEach finds the accounts of texts of which some may name none. Those have the account 0 and an
// entry in notFound: ErrNoAccount, or a usage error for an invalid name. err is any other failure.
func (f Files) FindEach(ctx context.Context, texts []string) (found []client.Account, notFound map[string]error, err error) {
	if err := f.who.needBankWide(rightRead); err != nil {
		return nil, nil, err
	}
	c := f.bank.client
	if found, err = c.FindAll(ctx, texts...); !namesNoAccount(err) {
		return found, nil, err
	}
	// The client remembers the names that it has found, so most texts need no further request.
	accounts, notFound := map[string]client.Account{}, map[string]error{}
	for some := range slices.Chunk(slices.Compact(slices.Sorted(slices.Values(texts))), namesAtOnce) {
		numbers, errs := make([]client.Account, len(some)), make([]error, len(some))
		var wg sync.WaitGroup
		for i, text := range some {
			wg.Go(func() {
				var one []client.Account
				if one, errs[i] = c.FindAll(ctx, text); errs[i] == nil {
					numbers[i] = one[0]
				}
			})
		}
		wg.Wait()
		for i, text := range some {
			switch {
			case errs[i] == nil:
				accounts[text] = numbers[i]
			case namesNoAccount(errs[i]):
				notFound[text] = errs[i]
			default:
				return nil, nil, errs[i]
			}
		}
	}
	found = make([]client.Account, len(texts))
	for i, text := range texts {
		found[i] = accounts[text]
	}
	return found, notFound, nil
}

// namesNoAccount reports whether FindAll failed because of a text, rather than because of the bank.
func namesNoAccount(err error) bool {
	var e *client.Error
	return errors.As(err, &e) && (e.Reason == client.ReasonNoAccount || e.Code == client.CodeUsage && e.Phase == "route" && e.Cause == "")
}

// Limits of Solvent.
const (
	solventLines  = 8  // a payer with fewer lines does not wait long anyway
	solventPayers = 64 // the most balances that are read per call
	solventWait   = 500 * time.Millisecond
)

// Solvent finds accounts that pay many lines, as an employer does, and have enough money for
// all of them. None of those lines can be refused in any order, so they need not wait for each
// other. An account with a maximum balance is left out, because its payments make room for others.
func (f Files) Solvent(ctx context.Context, lines []client.Part) (map[client.Account]bool, error) {
	if err := f.who.needBankWide(rightRead); err != nil {
		return nil, err
	}
	type spending struct {
		lines    int
		sum      client.Amount
		overflow bool // the sum overflows
	}
	all := map[client.Account]spending{}
	for _, p := range lines {
		s := all[p.From]
		sum, ok := s.sum.Add(p.Amount)
		all[p.From] = spending{s.lines + 1, sum, s.overflow || !ok}
	}
	maps.DeleteFunc(all, func(_ client.Account, s spending) bool { return s.lines < solventLines || s.overflow })
	payers := slices.SortedFunc(maps.Keys(all), func(a, b client.Account) int {
		return cmp.Or(all[b].lines-all[a].lines, cmp.Compare(a, b))
	})
	ctx, cancel := context.WithTimeout(ctx, solventWait)
	defer cancel()
	solvent := map[client.Account]bool{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, a := range payers[:min(len(payers), solventPayers)] {
		wg.Go(func() {
			b, err := f.bank.client.Balance(ctx, a)
			mu.Lock()
			defer mu.Unlock()
			solvent[a] = err == nil && b.MaxBalance == "" && b.Available.Cmp(all[a].sum) >= 0 // the lines will report any error
		})
	}
	wg.Wait()
	return solvent, nil
}

// Closed returns which of some accounts are closed. They may be given more than once.
func (f Files) Closed(ctx context.Context, accounts []client.Account) (map[client.Account]bool, error) {
	if err := f.who.needBankWide(rightRead); err != nil {
		return nil, err
	}
	distinct := slices.Compact(slices.Sorted(slices.Values(accounts)))
	customers := slices.DeleteFunc(distinct, client.Account.OfBank)
	if len(customers) == 0 {
		return nil, nil
	}
	infos, err := f.bank.client.Describe(ctx, customers...)
	closed := map[client.Account]bool{}
	for i := range infos {
		closed[infos[i].Number()] = infos[i].State == client.AccountClosed
	}
	return closed, err
}
