package bank

import (
	"context"
	"maps"
	"slices"
	"time"

	"raftbank/client"
)

// cappedWait limits how long a cluster that is down delays the payments on the others.
const cappedWait = time.Second

// cappedPayees returns the value of Sequence.Capped for some payments. It reads only the accounts
// that are paid more than once. Without an answer they all count as capped, which keeps the order.
func cappedPayees(ctx context.Context, c client.AccountChanger, parts []client.Part) map[client.Account]bool {
	paid, capped := map[client.Account]bool{}, map[client.Account]bool{}
	for _, p := range parts {
		if paid[p.To] && !p.To.OfBank() {
			capped[p.To] = true
		}
		paid[p.To] = true
	}
	if len(capped) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, cappedWait)
	defer cancel()
	infos, err := c.Describe(ctx, slices.Collect(maps.Keys(capped))...)
	if err != nil {
		return capped
	}
	clear(capped)
	for i := range infos {
		capped[infos[i].Number()] = infos[i].MaxBalance != ""
	}
	return capped
}

// Capped returns the value of Sequence.Capped for some lines. Error: *ForbiddenError.
func (f Files) Capped(ctx context.Context, lines []client.Part) (map[client.Account]bool, error) {
	if err := f.who.needBankWide(rightRead); err != nil {
		return nil, err
	}
	return cappedPayees(ctx, f.bank.client, lines), nil
}
