package client

import (
	"context"
	"slices"
	"sync"
	"time"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
)

// Transfers that are not plain (see Transfer.plain) are sent in chunks. Each chunk has its own
// deadline, so a large batch may take longer than Options.Deadline.
const (
	chunkTransfers = 1024
	chunksAtOnce   = 2
)

// usualTextRecords is how many records an id and a short reference take.
const usualTextRecords = 2

// transferMixed carries out transfers of which some have several parts, text, or a currency that
// has to be looked up.
func (c *Client) transferMixed(ctx context.Context, ts []Transfer) ([]Result, error) {
	results := make([]Result, len(ts))
	var plain []Transfer
	var plainAt, othersAt []int
	for i := range ts {
		if ts[i].plain() {
			plain, plainAt = append(plain, ts[i]), append(plainAt, i)
		} else {
			results[i].Transfer, othersAt = ts[i], append(othersAt, i)
		}
	}
	var wg sync.WaitGroup
	slots := make(chan struct{}, chunksAtOnce)
	for places := range slices.Chunk(othersAt, chunkTransfers) {
		slots <- struct{}{}
		wg.Go(func() {
			c.transferChunk(ctx, results, places)
			<-slots
		})
	}
	some, err := c.TransferBatch(ctx, plain)
	for i, at := range plainAt {
		if some == nil {
			results[at] = Result{Transfer: ts[at], err: err}
		} else {
			results[at] = some[i]
		}
	}
	wg.Wait()
	return results, batchError(results)
}

// transferChunk sends the transfers of the results at the given indexes, and completes those
// results.
func (c *Client) transferChunk(ctx context.Context, results []Result, places []int) {
	var alone sync.WaitGroup
	defer alone.Wait()
	b := &batch{c: c, ops: make([]ledger.Operation, 0, len(places)), origins: make([]session.Origin, 0, len(places))}
	sent, drawn := make([]*Result, 0, len(places)), make([]bool, 0, len(places))
	warm := sync.OnceValue(func() bool { return c.Books().warm(ctx) })
	for _, at := range places {
		res := &results[at]
		t := &res.Transfer
		if res.err = t.Note.checkID(t.ID); res.err != nil {
			continue
		}
		if t.All || len(t.Conditions) > 0 || c.needsLookup(ctx, t) || t.hasTerms() && !warm() { // it takes several requests, which must not delay the others
			alone.Go(func() { *res, _ = c.Transfer(ctx, *t) }) // the result has the error
			continue
		}
		draws := t.ID.IsZero()
		if draws {
			t.ID = NewID()
		}
		op, err := c.operation(ctx, make(ledger.Operation, 0, 1+len(t.And)+usualTextRecords), t, ledger.KindTransfer)
		if err == nil {
			err = c.Books().admitOperation(ctx, op)
		}
		if err != nil {
			_ = failUnsent(res, t, err) // the result keeps it
			continue
		}
		if why := c.view.Forbidden(op); why != "" {
			*res = Result{Transfer: *t, Outcome: Unavailable, Cause: CauseUnauthorised, Detail: why}
			continue
		}
		b.ops, sent, drawn = append(b.ops, op), append(sent, res), append(drawn, draws)
		b.origins = append(b.origins, c.originOf(ctx, draws))
	}
	b.ended, b.results = make([]bool, len(sent)), sent
	if err := b.do(ctx); err != nil {
		for _, res := range sent {
			res.err = err
		}
		return
	}
	b.complete(ctx, func(at int) bool { return !drawn[at] })
	for i, res := range sent {
		if drawn[i] {
			res.Already = time.Time{} // the id is new, so only this call can have decided the transfer
		}
	}
	c.checkTexts(ctx, sent...)
	for _, res := range sent {
		_ = res.checkReference(nil) // the result keeps the error
	}
}

// needsLookup reports whether a cluster has to be asked for the currency of one of a transfer's parts,
// or by checkCompanyCurrency.
func (c *Client) needsLookup(ctx context.Context, t *Transfer) bool {
	unknown := func(p Part) bool {
		a := p.From // the account that currencyOf looks at
		if a == 0 || a.OfBank() {
			a = p.To
		}
		if p.Currency != "" || !a.Opened() {
			return false
		}
		_, known := c.accounts.Of(a)
		return !known
	}
	if unknown(Part{From: t.From, To: t.To, Currency: t.Currency}) || slices.ContainsFunc(t.And, unknown) {
		return true
	}
	suggested, err := suggestedCurrency(ctx, c, t)
	return suggested != "" || err != nil
}
