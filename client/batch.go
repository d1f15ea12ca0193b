package client

import (
	"context"
	"fmt"
	"slices"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
)

// Tally is what became of many transfers: how many committed and when, and a result for each other one.
type Tally struct {
	Committed []Commits
	Others    []Other
	// TextDiffers has the results with Result.TextDiffers. They are also counted in Committed.
	TextDiffers []Other
}

// Commits are transfers of one kind that ended together, after Latency.
type Commits struct {
	Kind    Kind
	Count   int
	Latency time.Duration
}

// Other is the result of the transfer at Index.
type Other struct {
	Index  int
	Result Result
}

// batch is the transfers of one call and what became of them. The loop owns it until the call is done.
type batch struct {
	c       *Client
	records []ledger.Record    // with their ids; the engine's
	ops     []ledger.Operation // instead of records, if a transfer may have several
	origins []session.Origin   // of their ids; nil: none is to be checked
	ended   []bool             // parallel to them
	results []*Result          // parallel, if the caller wants one of each; they begin with only their Transfer
	tally   Tally              // if it does not
}

// TransferBatch carries out transfers as one call and returns their results in the same order when
// the last of them has ended. They are independent of each other: each ends as with Transfer, in no
// particular order, and each Latency runs to its own end. A batch saves the caller a goroutine per
// transfer; steps are not recorded. A batch may have any size: see Options.MaxInFlight.
//
// ctx's end gives what is open then Unknown (or Unavailable if surely nothing was appended).
// Errors: that of the first transfer that did not commit; every Result has its own, by Err. ErrClosed: there are no results.
func (c *Client) TransferBatch(ctx context.Context, ts []Transfer) ([]Result, error) {
	if slices.ContainsFunc(ts, func(t Transfer) bool { return !t.plain() }) {
		return c.transferMixed(ctx, ts)
	}
	b := c.newBatch(ts)
	results := make([]Result, len(ts))
	b.results = make([]*Result, len(ts))
	for i := range results {
		results[i].Transfer = transferOf(b.operation(i))
		b.results[i] = &results[i]
	}
	if err := b.do(ctx); err != nil {
		return nil, err
	}
	b.recognise(ctx, func(at int) bool { return !ts[at].ID.IsZero() })
	b.completeRefusals(ctx)
	b.checkTexts(ctx)
	for i := range b.results {
		if b.results[i].Outcome != Committed {
			return results, b.failed(i, b.results[i])
		}
	}
	return results, nil
}

// TransferMany is TransferBatch for callers to whom it is enough to know which transfers did not commit: the
// others cost next to nothing. Others are in the order of their indexes. A transfer whose id the client drew
// and that committed is not named: who needs its id draws it with NewID.
// Errors: as those of TransferBatch.
func (c *Client) TransferMany(ctx context.Context, ts []Transfer) (Tally, error) {
	if slices.ContainsFunc(ts, func(t Transfer) bool { return !t.plain() }) {
		results, err := c.transferMixed(ctx, ts)
		return tallyOf(results), err
	}
	b := c.newBatch(ts)
	if err := b.do(ctx); err != nil {
		return Tally{}, err
	}
	b.recognise(ctx, func(at int) bool { return !ts[at].ID.IsZero() })
	b.completeRefusals(ctx)
	b.checkTexts(ctx)
	b.tally.Others = slices.DeleteFunc(b.tally.Others, func(o Other) bool {
		if o.Result.Outcome == Committed {
			b.tally.count(o.Result.Kind, 1, o.Result.Latency)
		}
		if o.Result.TextDiffers {
			b.tally.TextDiffers = append(b.tally.TextDiffers, o)
		}
		return o.Result.Outcome == Committed
	})
	if len(b.tally.Others) == 0 {
		return b.tally, nil
	}
	slices.SortFunc(b.tally.Others, func(a, b Other) int { return a.Index - b.Index })
	return b.tally, b.failed(b.tally.Others[0].Index, &b.tally.Others[0].Result)
}

func tallyOf(results []Result) (t Tally) {
	for i := range results {
		if r := &results[i]; r.Outcome == Committed {
			t.count(r.Kind, 1, r.Latency)
		} else {
			t.Others = append(t.Others, Other{i, *r})
		}
		if results[i].TextDiffers {
			t.TextDiffers = append(t.TextDiffers, Other{i, results[i]})
		}
	}
	return t
}

// each calls visit for every result that the batch keeps, with the transfer's position.
func (b *batch) each(visit func(at int, res *Result)) {
	for i := range b.results {
		visit(i, b.results[i])
	}
	for i := range b.tally.Others {
		visit(b.tally.Others[i].Index, &b.tally.Others[i].Result)
	}
}

// operation returns the records of the transfer at a place.
func (b *batch) operation(at int) ledger.Operation {
	if b.ops != nil {
		return b.ops[at]
	}
	return b.records[at : at+1]
}

func (c *Client) newBatch(ts []Transfer) *batch {
	b := &batch{c: c, records: make([]ledger.Record, len(ts)), ended: make([]bool, len(ts))}
	for i := range ts {
		b.records[i] = c.recordOf(&ts[i], ledger.KindTransfer)
		if c.originOf(ts[i].ID.IsZero()) == session.Chosen {
			if b.origins == nil {
				b.origins = make([]session.Origin, len(ts))
			}
			b.origins[i] = session.Chosen
		}
	}
	drawIDs(b.records)
	return b
}

// failed is the error of a batch of which this is the first transfer that did not commit.
func (b *batch) failed(at int, r *Result) error {
	return fmt.Errorf("transfer %d of %d: %w", at+1, len(b.ended), r.Err())
}

func (b *batch) do(ctx context.Context) error {
	if len(b.ended) == 0 {
		return nil
	}
	_, err := b.c.view.Do(ctx, &conn.Call{Batch: b})
	return err
}

// Begin implements conn.Batch.
func (b *batch) Begin(e *session.Engine, first, end int) session.OpID {
	origins := b.origins
	if origins != nil {
		origins = origins[first:end]
	}
	if b.ops != nil {
		return e.TransferOperations(b.ops[first:end], origins)
	}
	return e.TransferBatch(b.records[first:end], origins)
}

// Len implements conn.Batch.
func (b *batch) Len() int { return len(b.ended) }

// Records implements conn.Batch.
func (b *batch) Records() []ledger.Record { return b.records }

// Committed implements conn.Batch.
func (b *batch) Committed(first uint32, c *session.Committed, latency time.Duration) {
	if b.results == nil {
		b.tally.count(kindWhen(c.Cross), int(c.Count), latency)
	}
	for i := range c.Count {
		at := first + c.Place(i)
		b.ended[at] = true
		if b.results != nil {
			res := b.results[at]
			res.Kind = kindWhen(c.Cross)
			res.Outcome = Committed
			res.Latency = latency
			res.CommittedAt = decidedAt(c.CommitNs).UTC()
		}
	}
}

// Answer implements conn.Batch.
func (b *batch) Answer(at uint32, r *session.Result, latency time.Duration) {
	b.ended[at] = true
	if b.results == nil && r.Decision == txn.DecidedCommitted {
		b.tally.count(kindWhen(r.Cross), 1, latency)
		return
	}
	if b.results != nil {
		b.results[at].Latency = latency
		b.c.fill(b.results[at], r)
		return
	}
	res := Result{Transfer: transferOf(b.operation(int(at))), Latency: latency}
	b.c.fill(&res, r)
	b.tally.Others = append(b.tally.Others, Other{Index: int(at), Result: res})
}

func kindWhen(cross bool) Kind {
	if cross {
		return Cross
	}
	return Intra
}

// count counts transfers that committed.
func (t *Tally) count(k Kind, n int, latency time.Duration) {
	if last := len(t.Committed) - 1; last >= 0 {
		if c := &t.Committed[last]; c.Kind == k && c.Latency == latency {
			c.Count += n
			return
		}
	}
	t.Committed = append(t.Committed, Commits{Kind: k, Count: n, Latency: latency})
}

// End implements conn.Batch.
func (b *batch) End(r *session.Result, latency time.Duration) {
	for at := range b.ended {
		if !b.ended[at] {
			r.Operation = b.operation(at)
			b.Answer(uint32(at), r, latency)
		}
	}
}
