package client

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"raftbank/internal/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

const (
	// accountsPerPass is how many accounts one pass over the history looks for.
	accountsPerPass = 1024
	// leadsAtOnce is how many payments and holds one pass over the history looks for.
	leadsAtOnce = 1024
	// clockMargin is how far a cluster's time may be behind that of a hold's cluster. It matters only
	// for a capture that never reached the hold's cluster.
	clockMargin = time.Hour
	// rawRowsAtOnce is the most rows that a server of an earlier release returns for one wire.QueryRows.
	rawRowsAtOnce = 4096
)

// eraser finds what an erasure covers, and erases it as it goes. It searches by accounts and ids and
// never by text, so a repeated erasure finds all that an interrupted one has left. It works under
// one version of the placement table.
type eraser struct {
	c *Client

	mu sync.Mutex
	// guarded by mu
	found map[ID]bool // true once its erasure has been sent
	leads map[leadKey]*lead
}

// leadKey identifies a payment, or a hold if it has a payer.
type leadKey struct {
	id   ID
	hold ledger.HoldPlace
}

// lead is a payment or a hold whose refunds or captures have not been searched for yet.
type lead struct {
	leadKey
	rows   map[shard.ID]uint64 // its first row on each cluster that has it
	timeNs int64
}

func newEraser(c *Client) *eraser {
	return &eraser{c: c, found: map[ID]bool{}, leads: map[leadKey]*lead{}}
}

// addLead notes an operation that a cluster has. The caller holds mu.
func (e *eraser) addLead(cluster shard.ID, r *ledger.Related) {
	key := leadKey{id: ID(r.ID)}
	if r.Payer != 0 {
		key.hold = ledger.HoldPlace{Payer: r.Payer, Row: r.Row}
	}
	if e.leads[key] == nil {
		e.leads[key] = &lead{leadKey: key, rows: map[shard.ID]uint64{}, timeNs: r.TimeNs}
	}
	e.leads[key].rows[cluster] = r.Row
}

// lookUp makes leads of the payments and holds that have some ids.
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
			if len(t.Entries) == 0 || t.State == string(Aborted) || t.RefundOf != "" {
				return
			}
			first := &t.Entries[0]
			r := ledger.Related{ID: ledger.TransferID(id), Row: first.Row, TimeNs: first.TimeNs}
			if first.Kind == ledger.RowHold.String() {
				payer, _ := ParseAccount(first.From)
				r.Payer = shard.Account(payer)
			}
			e.mu.Lock()
			defer e.mu.Unlock()
			e.addLead(cluster, &r)
		})
	}
	return context.Cause(ctx)
}

// searchAccounts erases the operations that name some accounts. Every cluster is searched, because a
// hold is only on its payer's, and a refused transfer may not have reached the payee's.
func (e *eraser) searchAccounts(ctx context.Context, accounts []Account) error {
	for some := range slices.Chunk(accounts, accountsPerPass) {
		q := historySearch{Subjects: ledger.Subjects{Accounts: map[shard.Account]bool{}}}
		for _, a := range some {
			q.Accounts[shard.Account(a)] = true
		}
		if err := e.onAllClusters(ctx, func(shard.ID) historySearch { return q }); err != nil {
			return err
		}
	}
	return nil
}

// followLeads erases captures and refunds until no lead is left. Holds lead to captures, and payments
// and captures to refunds, which lead to nothing.
func (e *eraser) followLeads(ctx context.Context) error {
	for len(e.leads) > 0 {
		leads := slices.SortedFunc(maps.Values(e.leads), func(a, b *lead) int { return cmp.Compare(a.timeNs, b.timeNs) })
		clear(e.leads)
		for some := range slices.Chunk(leads, leadsAtOnce) {
			if err := e.onAllClusters(ctx, func(s shard.ID) historySearch { return searchAfter(some, s) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// historySearch is api.RelatedQuery with the types of the ledger.
type historySearch struct {
	ledger.Subjects
	from    uint64
	sinceNs int64
}

// nowhere is the row at which a search begins that has nothing to read.
const nowhere = math.MaxUint64

// searchAfter returns what a cluster must be searched for. Refunds are only on clusters that have
// their payment, but a capture can pay an account on any cluster.
func searchAfter(leads []*lead, cluster shard.ID) historySearch {
	q := historySearch{Subjects: ledger.Subjects{Payments: map[ledger.TransferID]bool{}, Holds: map[ledger.HoldPlace]bool{}}, from: nowhere}
	for _, l := range leads {
		row, here := l.rows[cluster]
		if here {
			q.from = min(q.from, row)
		}
		q.Payments[ledger.TransferID(l.id)] = true // forced captures name a hold by its id too
		if l.hold.Payer == 0 {
			continue
		}
		q.Holds[l.hold] = true
		if since := max(1, l.timeNs-int64(clockMargin)); !here && (q.sinceNs == 0 || since < q.sinceNs) {
			q.sinceNs = since
		}
	}
	return q
}

func (e *eraser) onAllClusters(ctx context.Context, search func(shard.ID) historySearch) error {
	_, errs := conn.Gather(ctx, e.c.routes.Shards(), func(ctx context.Context, s shard.ID) (struct{}, error) {
		return struct{}{}, e.search(ctx, s, search(s))
	})
	return cmp.Or(errs...)
}

// search erases what a search finds among the rows that a cluster has when it begins.
func (e *eraser) search(ctx context.Context, cluster shard.ID, q historySearch) error {
	if q.from == nowhere && q.sinceNs == 0 {
		return nil
	}
	read, end := e.c.relatedPage, uint64(nowhere)
	for {
		page, err := read(ctx, cluster, &q)
		if refused, ok := errors.AsType[*Error](err); ok && refused.Code == CodeRefused { // it does not know the query
			read = e.c.relatedInRows
			page, err = read(ctx, cluster, &q)
		}
		if err != nil {
			return unsearched(cluster, err)
		}
		if page.ignoredAccounts {
			return e.searchEachAccount(ctx, cluster, q)
		}
		for some := range slices.Chunk(e.take(cluster, page.found), erasedAtOnce) {
			if _, err := e.c.eraseSome(ctx, some); err != nil {
				return err
			}
		}
		if q.from, q.sinceNs, end = page.next, 0, min(end, page.end); q.from >= end {
			return nil
		}
	}
}

// searchEachAccount continues a search on a leader that can look for only one account in a pass.
func (e *eraser) searchEachAccount(ctx context.Context, cluster shard.ID, q historySearch) error {
	for _, a := range slices.Sorted(maps.Keys(q.Accounts)) {
		one := q
		one.Accounts = map[shard.Account]bool{a: true}
		if err := e.search(ctx, cluster, one); err != nil {
			return err
		}
	}
	return nil
}

// take notes what a cluster has found, and returns the ids that must be erased now.
func (e *eraser) take(cluster shard.ID, found []ledger.Related) (erase []ID) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for i := range found {
		r, id := &found[i], ID(found[i].ID)
		if r.HasText && !e.found[id] {
			erase = append(erase, id)
		}
		if e.found[id] = e.found[id] || r.HasText; r.Leads {
			e.addLead(cluster, r)
		}
	}
	return erase
}

// relatedPage is api.RelatedPage with the types of the ledger.
type relatedPage struct {
	found     []ledger.Related
	next, end uint64
	// ignoredAccounts says that the page is incomplete, because the leader does not know lists of accounts.
	ignoredAccounts bool
}

func (c *Client) relatedPage(ctx context.Context, cluster shard.ID, q *historySearch) (relatedPage, error) {
	query := api.RelatedQuery{From: q.from, SinceNs: q.sinceNs}
	for a := range q.Accounts {
		if len(q.Accounts) == 1 {
			query.Account = uint64(a)
		} else {
			query.Accounts = append(query.Accounts, uint64(a))
		}
	}
	for id := range q.Payments {
		query.Payments = append(query.Payments, id.String())
	}
	for h := range q.Holds {
		query.Holds = append(query.Holds, [2]uint64{uint64(h.Payer), h.Row})
	}
	text, _ := json.Marshal(query) // it has only strings and numbers
	got, err := conn.Query[api.RelatedPage](ctx, c.view, cluster, 0, &wire.QueryRequest{Kind: wire.QueryRelated, Text: string(text)})
	page := relatedPage{next: got.Next, end: got.Rows, ignoredAccounts: got.Accounts < len(query.Accounts)}
	for _, r := range got.Found {
		id, invalid := ledger.ParseTransferID(r.ID)
		err = cmp.Or(err, invalid)
		page.found = append(page.found, ledger.Related{ID: id, Row: r.Row, TimeNs: r.TimeNs, Payer: shard.Account(r.Payer), HasText: r.HasText, Leads: r.Leads})
	}
	return page, err
}

// relatedInRows is relatedPage for a leader of an earlier release. It fetches the rows as a backup
// does, which needs the right operate, and searches them here.
func (c *Client) relatedInRows(ctx context.Context, cluster shard.ID, q *historySearch) (relatedPage, error) {
	from := q.from
	if q.sinceNs != 0 {
		from = 0
	}
	r, err := c.view.Ask(ctx, session.Call{Shard: cluster, Build: func(h wire.Header) wire.Message {
		return &wire.QueryRequest{Header: h, Kind: wire.QueryRows, Strong: true, Cursor: strconv.FormatUint(from, 10), Limit: rawRowsAtOnce}
	}}, "read")
	if errors.Is(err, ErrUnauthorised) {
		err = &Error{Code: CodeUnavailable, Phase: "read", Shard: int(cluster), Retryable: true,
			Message: "its leader runs an earlier release; upgrade it, or use a token that also has the right operate"}
	}
	if err != nil {
		return relatedPage{}, err
	}
	rows := uint64(len(r.Reply.Body) / ledger.RowSize)
	page := relatedPage{end: nowhere}
	if page.found, page.next = q.Find(nil, r.Reply.Body[:rows*ledger.RowSize], from); rows < rawRowsAtOnce {
		page.end = page.next
	}
	return page, nil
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
