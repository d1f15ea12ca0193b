package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

const (
	// accountsPerPass is how many accounts one pass over the history looks for.
	accountsPerPass = 1024
	// leadsAtOnce is how many payments and holds one search looks for.
	leadsAtOnce = 1024
)

// eraser finds what an erasure covers, and erases it as it goes. It searches by accounts and ids and
// never by text, so a repeated erasure finds all that an interrupted one has left. It works under
// one version of the placement table.
type eraser struct {
	c *Client

	mu sync.Mutex
	// guarded by mu
	found map[ID]bool // true once its erasure has been sent
	// leads are the payments and holds whose refunds and captures have not been searched for yet.
	leads []ledger.Target
	// seen has every target that has ever been a lead. It prevents a loop, because forced captures
	// can name each other as their holds.
	seen map[ledger.Target]bool
	// captured has the holds that a forced capture names.
	captured map[ID]bool
}

func newEraser(c *Client) *eraser {
	return &eraser{c: c, found: map[ID]bool{}, seen: map[ledger.Target]bool{}, captured: map[ID]bool{}}
}

// addLead notes a payment or a hold. While searches run, the caller holds mu.
func (e *eraser) addLead(target ledger.Target) {
	if !e.seen[target] {
		e.seen[target] = true
		e.leads = append(e.leads, target)
	}
}

// lookUp finds the holds among the ids, and adds each hold's payer and history row as a lead,
// because an ordinary capture refers to its hold by payer and row, not by id.
func (e *eraser) lookUp(ctx context.Context, ids []ID) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	for _, cluster := range e.c.routes.Shards() {
		eachConcurrently(ids, func(id ID) {
			if ctx.Err() != nil {
				return
			}
			t, err := e.c.askTransfer(ctx, cluster, 0, id)
			if err != nil {
				fail(unsearched(cluster, err))
			}
			if len(t.Entries) == 0 || t.Entries[0].Kind != ledger.RowHold.String() {
				return
			}
			first := &t.Entries[0]
			payer, _ := ParseAccount(first.From)
			e.mu.Lock()
			defer e.mu.Unlock()
			e.addLead(ledger.Target{Hold: ledger.HoldPlace{Payer: shard.Account(payer), Row: first.Row}})
		})
	}
	return context.Cause(ctx)
}

// searchAccounts erases the operations that name the accounts. It searches every cluster, because a
// hold is stored only on its payer's cluster, and a refused transfer may not have reached the
// payee's cluster.
func (e *eraser) searchAccounts(ctx context.Context, accounts []Account) error {
	for some := range slices.Chunk(accounts, accountsPerPass) {
		q := historySearch{Accounts: map[shard.Account]bool{}}
		for _, a := range some {
			q.Accounts[shard.Account(a)] = true
		}
		if err := e.onAllClusters(ctx, q); err != nil {
			return err
		}
	}
	return nil
}

// followLeads erases captures and refunds until no lead is left. Holds lead to captures, and payments
// and captures to refunds, which lead to nothing. A forced capture can precede its hold by any time, so
// every search begins at the first row. Servers answer it from their index.
func (e *eraser) followLeads(ctx context.Context) error {
	for len(e.leads) > 0 {
		leads := e.leads
		e.leads = nil
		for some := range slices.Chunk(leads, leadsAtOnce) {
			q := historySearch{Targets: map[ledger.Target]bool{}}
			for _, target := range some {
				q.Targets[target] = true
			}
			if err := e.onAllClusters(ctx, q); err != nil {
				return err
			}
		}
	}
	return nil
}

// historySearch is serverapi.RelatedQuery with the types of the ledger.
type historySearch struct {
	ledger.Subjects
	from uint64
}

// unknownEnd stands for the length of a history that a cluster has not reported yet.
const unknownEnd = math.MaxUint64

func (e *eraser) onAllClusters(ctx context.Context, q historySearch) error {
	_, errs := conn.Gather(ctx, e.c.routes.Shards(), func(ctx context.Context, s shard.ID) (struct{}, error) {
		return struct{}{}, e.search(ctx, s, q)
	})
	return cmp.Or(errs...)
}

// search runs q over the rows that a cluster has when the call begins, and erases what it finds.
func (e *eraser) search(ctx context.Context, cluster shard.ID, q historySearch) error {
	end := uint64(unknownEnd)
	for {
		page, err := e.c.relatedPage(ctx, cluster, &q)
		if err != nil {
			return unsearched(cluster, err)
		}
		for some := range slices.Chunk(e.take(page.found), erasedAtOnce) {
			if _, err := e.c.eraseSome(ctx, some); err != nil {
				return err
			}
		}
		q.from = page.next
		end = min(end, page.end)
		if q.from >= end {
			return nil
		}
	}
}

// take notes what a cluster has found, and returns the ids that must be erased now.
func (e *eraser) take(found []ledger.Related) (erase []ID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for i := range found {
		r, id := &found[i], ID(found[i].ID)
		if r.HasText && !e.found[id] {
			erase = append(erase, id)
		}
		e.found[id] = e.found[id] || r.HasText
		if r.Leads || r.Payer != 0 { // even a declined hold can have forced captures, of any payer
			e.addLead(ledger.Target{ID: r.ID})
		}
		if r.Leads && r.Payer != 0 {
			e.addLead(ledger.Target{Hold: ledger.HoldPlace{Payer: r.Payer, Row: r.Row}})
		}
		if !r.Hold.IsZero() {
			e.captured[ID(r.Hold)] = true
		}
	}
	return erase
}

// relatedPage is serverapi.RelatedPage with the types of the ledger.
type relatedPage struct {
	found     []ledger.Related
	next, end uint64
}

func (c *Client) relatedPage(ctx context.Context, cluster shard.ID, q *historySearch) (relatedPage, error) {
	query := serverapi.RelatedQuery{From: q.from}
	for a := range q.Accounts {
		if len(q.Accounts) == 1 {
			query.Account = uint64(a)
		} else {
			query.Accounts = append(query.Accounts, uint64(a))
		}
	}
	for o := range q.Targets {
		if o.Hold.Payer == 0 {
			query.Payments = append(query.Payments, o.ID.String())
		} else {
			query.Holds = append(query.Holds, [2]uint64{uint64(o.Hold.Payer), o.Hold.Row})
		}
	}
	got, err := conn.Query(ctx, c.view, cluster, 0, relatedRequest(query))
	page := relatedPage{next: got.Next, end: got.Rows}
	for _, r := range got.Found {
		id, invalid := ledger.ParseTransferID(r.ID)
		err = cmp.Or(err, invalid)
		page.found = append(page.found, ledger.Related{
			ID: id, Row: r.Row, Payer: shard.Account(r.Payer), Hold: ledger.TransferID(r.Hold), HasText: r.HasText, Leads: r.Leads,
		})
	}
	return page, err
}

func relatedRequest(q serverapi.RelatedQuery) query.Request[serverapi.RelatedPage] {
	return query.Related.With(query.RelatedArgs{Query: query.Encode(q)})
}

// unsearched explains the error of a cluster that could not be searched.
func unsearched(cluster shard.ID, err error) error {
	e, ok := errors.AsType[*Error](err)
	if !ok || !e.Retryable {
		return err
	}
	explained := *e
	explained.Message, explained.Detail = fmt.Sprintf("the erasure is incomplete, because %s could not be searched: %s", cluster, e.Message), ""
	return &explained
}
