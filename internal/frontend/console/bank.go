package console

import (
	"context"
	"net/http"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
)

const (
	// doubtAfter is how long a transfer must have been prepared before the console reports it. A
	// healthy bank finishes one within milliseconds, and an election takes about a second.
	doubtAfter = 3 * time.Second
	// maxInDoubt is how many transfers InDoubt lists.
	maxInDoubt = 3
)

// Bank is what the console needs beyond the HTTP API. *opsclient.Client implements it.
type Bank interface {
	Names(context.Context, ...client.Account) map[client.Account]string
	InDoubt(context.Context) (opsapi.InDoubt, error)
	Books() client.Books
	Owed(context.Context, time.Time) (map[client.Currency]string, error)
	PaymentTotals(context.Context, client.TotalsQuery) (client.PaymentTotals, error)
}

// inDoubtList is the response of InDoubt.
type inDoubtList struct {
	Transfers []opsapi.InDoubtTransfer `json:"transfers"` // oldest first
	More      bool                     `json:"more"`      // the list was cut at maxInDoubt
}

// InDoubt responds with the transfers that have been waiting longest for their outcome.
func (c *Console) InDoubt(w http.ResponseWriter, r *http.Request) {
	all, err := c.Bank.InDoubt(r.Context())
	if err != nil {
		unavailable(w, err)
		return
	}
	slices.SortStableFunc(all.Transfers, func(a, b opsapi.InDoubtTransfer) int { return int(b.AgeMs - a.AgeMs) })
	list := inDoubtList{Transfers: []opsapi.InDoubtTransfer{}}
	for _, t := range all.Transfers {
		listed := slices.ContainsFunc(list.Transfers, func(other opsapi.InDoubtTransfer) bool { return other.ID == t.ID })
		if listed || t.AgeMs < doubtAfter.Milliseconds() { // each participant reports the transfer
			continue
		}
		if len(list.Transfers) == maxInDoubt {
			list.More = true
			break
		}
		c.name(r.Context(), &t.From, &t.To)
		list.Transfers = append(list.Transfers, t)
	}
	write(w, http.StatusOK, list)
}

// name replaces account numbers with the accounts' names.
func (c *Console) name(ctx context.Context, numbers ...*string) {
	for _, number := range numbers {
		if a, err := client.ParseAccount(*number); err == nil {
			*number = c.Bank.Names(ctx, a)[a]
		}
	}
}

func unavailable(w http.ResponseWriter, err error) {
	write(w, http.StatusServiceUnavailable, map[string]string{"title": "Unavailable", "detail": err.Error(), "retry": "same_id"})
}
