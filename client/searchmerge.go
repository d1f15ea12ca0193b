package client

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/holdstate"
	"raftbank/internal/client/ownership"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

const (
	// searchPageTime is how long a search tries to fill a page before it returns a short one.
	searchPageTime = 5 * time.Second
	// outcomeWait is how long a cluster's hits wait for lookups on their other clusters.
	outcomeWait = time.Second
	// outcomesAtOnce is how many of those are looked up concurrently for one cluster.
	outcomesAtOnce = 16
)

// searchStream is one cluster's hits, newest first.
type searchStream struct {
	shard  shard.ID
	bank   string
	hits   []serverapi.SearchHit // received and not yet merged
	before uint64                // where the next request continues; 0: at the newest row
	ended  bool                  // no hits follow those received
	behind bool
	err    error

	allowPartial bool // as in SearchQuery
}

// starved reports whether the stream must be read before its newest hit is known.
func (s *searchStream) starved() bool { return len(s.hits) == 0 && !s.ended && s.err == nil }

// head returns the place of the newest hit that is not merged yet.
func (s *searchStream) head() rowPlace { return rowPlace{s.hits[0].TimeNs, s.shard, s.hits[0].Row} }

// searchResult is a merged page.
type searchResult struct {
	hits   []serverapi.SearchHit
	next   string
	viewer ownership.Viewer // has the owner of the query or its cursor
	Coverage
}

// search merges the clusters' hits into one page.
func (c *Client) search(ctx context.Context, q SearchQuery, holds bool) (searchResult, error) {
	return withCurrentTable(c, func(c *Client) (searchResult, error) { return c.mergeHits(ctx, q, holds) })
}

func (c *Client) mergeHits(ctx context.Context, q SearchQuery, holds bool) (out searchResult, err error) {
	at, err := c.startOf(ctx, &q, holds)
	if err != nil {
		return out, err
	}
	limit := cmp.Or(q.Limit, DefaultSearchLimit)
	if at.RefundOf != "" {
		return c.searchRefunds(ctx, &at, limit)
	}
	out.viewer.Owner = at.Owner
	filters, err := c.serverQuery(ctx, &at)
	if err != nil {
		return out, err
	}
	var streams []*searchStream
	for _, id := range slices.Sorted(maps.Keys(at.Before)) {
		streams = append(streams, &searchStream{shard: id, before: at.Before[id], allowPartial: q.AllowPartial})
	}
	owns := c.ownership(ctx, at.Owner, &filters)
	for end := time.Now().Add(searchPageTime); ; {
		if slices.ContainsFunc(streams, (*searchStream).starved) {
			if time.Now().After(end) {
				break
			}
			filters.Limit = limit - len(out.hits) + 1 // one more shows whether a next page exists
			if at.byAmount() {
				filters.Limit = max(filters.Limit, amountHitsAtOnce)
			}
			c.readStarved(ctx, streams, filters, at.Owner)
			continue
		}
		newest := c.newestStream(streams)
		if newest == nil {
			break
		}
		// Other amounts are dropped only here, so that all streams go back in time together. Otherwise
		// a cluster without a match would delay the others' matches until it had been read to its end.
		matches, err := at.matchesAmounts(newest.hits[0].Parts, owns)
		if err != nil {
			return out, err
		}
		if !matches {
			newest.hits = newest.hits[1:]
			continue
		}
		if len(out.hits) == limit {
			break
		}
		if out.hits == nil { // a hit is large, so avoid growing the page step by step
			out.hits = make([]serverapi.SearchHit, 0, min(limit, len(newest.hits)))
		}
		out.hits, newest.hits = append(out.hits, newest.hits[0]), newest.hits[1:]
	}
	err = out.finish(&at, streams)
	return out, err
}

// finish sets a page's coverage and cursor from where the streams have stopped.
func (r *searchResult) finish(at *searchCursor, streams []*searchStream) error {
	var errs []error
	more := false
	for _, s := range streams {
		if at.Bank = cmp.Or(at.Bank, s.bank); s.bank != "" && s.bank != at.Bank {
			return badQuery("the cursor belongs to another bank, or to this one before it was restored: start the search again")
		}
		errs = append(errs, r.Coverage.add(s.shard, s.behind, s.err))
		more = more || len(s.hits) > 0 || s.starved()
		switch {
		case len(s.hits) > 0:
			at.Before[s.shard] = s.hits[0].Row + 1
		case s.ended:
			delete(at.Before, s.shard)
		default:
			at.Before[s.shard] = s.before
		}
	}
	if len(streams) > 0 && len(r.Silent) == len(streams) {
		return streams[0].err
	}
	if more {
		r.next = at.String()
	}
	return cmp.Or(errs...)
}

func (c *Client) newestStream(streams []*searchStream) (newest *searchStream) {
	for _, s := range streams {
		if len(s.hits) > 0 && (newest == nil || c.listedBefore(s.head(), newest.head())) {
			newest = s
		}
	}
	return newest
}

// readStarved sends one request to each cluster whose stream is starved.
func (c *Client) readStarved(ctx context.Context, streams []*searchStream, q serverapi.SearchQuery, owner string) {
	conn.Gather(ctx, streams, func(ctx context.Context, s *searchStream) (*searchStream, error) {
		if s.starved() {
			s.err = c.readStream(ctx, s, q, owner)
		}
		return s, s.err
	})
}

func (c *Client) readStream(ctx context.Context, s *searchStream, q serverapi.SearchQuery, owner string) error {
	q.Before = s.before
	args := query.SearchArgs{Query: query.Encode(q), Limit: uint32(q.Limit), Encoding: serverapi.Compact}
	page, err := indexRead[serverapi.SearchPage]{
		cluster: s.shard,
		request: query.Search.With(args),
		behind:  func(p *serverapi.SearchPage) bool { return p.Behind },
		partial: s.allowPartial || s.behind, // one wait is enough
	}.ask(ctx, c)
	if err != nil {
		return err
	}
	if q.DeclinedTransfers() {
		page.Hits = c.withoutRepeatedRefusals(ctx, page.Hits)
	} else {
		page.Hits = c.completeOutcomes(ctx, page.Hits)
	}
	hits := page.Hits[:0]
	for i := range page.Hits {
		h := &page.Hits[i]
		visible := q.Includes(h.DateNs()) && countsIn(h, q.Days)
		if visible && owner != "" {
			if visible, err = c.restrictHit(ctx, h, &q, owner); err != nil {
				return err
			}
		}
		if visible {
			hits = append(hits, *h)
		}
	}
	s.bank, s.hits, s.before, s.ended, s.behind = page.Bank, hits, page.Next, page.Next == 0, s.behind || page.Behind
	return nil
}

// completeOutcomes looks up the hits that their cluster has not finished yet. A payment is
// acknowledged as soon as all votes exist, so these may already be committed. It returns the hits
// that have not been aborted.
func (c *Client) completeOutcomes(ctx context.Context, hits []serverapi.SearchHit) []serverapi.SearchHit {
	prepared := func(h *serverapi.SearchHit) bool { return h.CommitNs == 0 }
	return dropHits(ctx, hits, prepared, func(ctx context.Context, h *serverapi.SearchHit) bool {
		r, err := c.GetTransfer(ctx, h.ID)
		if err != nil {
			return false // it is listed as in doubt
		}
		for _, t := range append([]TransferRecord{r}, r.Others...) {
			if holdstate.IsHold(t.Shards) || !slices.Equal(t.Parts, h.Parts) {
				continue
			}
			if t.Outcome == Committed {
				h.CommitNs = t.CommittedAt.UnixNano()
			}
			return t.Outcome == Aborted
		}
		return false
	})
}

// dropHits calls lookUp concurrently for the doubtful hits, for at most outcomeWait, and removes
// those for which it returns true.
func dropHits(ctx context.Context, hits []serverapi.SearchHit, doubtful func(*serverapi.SearchHit) bool,
	lookUp func(context.Context, *serverapi.SearchHit) (drop bool),
) []serverapi.SearchHit {
	ctx, cancel := context.WithTimeout(ctx, outcomeWait)
	defer cancel()
	dropped := make([]bool, len(hits))
	var wg sync.WaitGroup
	slots := make(chan struct{}, outcomesAtOnce)
	for i := range hits {
		if h := &hits[i]; doubtful(h) {
			slots <- struct{}{}
			wg.Go(func() {
				defer func() { <-slots }()
				dropped[i] = lookUp(ctx, h)
			})
		}
	}
	wg.Wait()
	kept := hits[:0]
	for i := range hits {
		if !dropped[i] {
			kept = append(kept, hits[i])
		}
	}
	return kept
}

// ownership returns a function that reports whether an account is an owner's. Unless q has all of
// that owner's accounts, the function looks up those whose numbers could be the owner's.
func (c *Client) ownership(ctx context.Context, owner string, q *serverapi.SearchQuery) func(Account) (bool, error) {
	return func(a Account) (bool, error) {
		if q.Accounts != nil || shard.Account(a).Series() != q.Series {
			return slices.Contains(q.Accounts, uint64(a)), nil
		}
		name, err := private{c}.OwnerOf(ctx, a)
		if errors.Is(err, ErrNoAccount) { // a declined transfer can name any number
			return false, nil
		}
		return name == owner, err
	}
}

// restrictHit removes the parts that an owner may not see, and reports whether it may see the hit.
func (c *Client) restrictHit(ctx context.Context, h *serverapi.SearchHit, q *serverapi.SearchQuery, owner string) (visible bool, err error) {
	all := h.Parts
	facts := ownership.Facts{Committed: h.CommitNs != 0 && !q.Declined}
	if !facts.Committed || h.ByID { // otherwise the sender does not matter, and it takes two hashes
		note, key := ParseNote(h.Text), h.ID.String()
		facts.Sender = note.SentID(owner, key) != key
	}
	h.Parts, err = ownership.VisibleParts(all, facts, c.ownership(ctx, owner, q))
	if h.Refusal != nil {
		restrictRefusal(ctx, c.viewer(owner), h, all)
	}
	involved := slices.ContainsFunc(h.Parts, func(p Part) bool { return q.Account == 0 || p.From == Account(q.Account) || p.To == Account(q.Account) })
	return involved && (facts.Sender || !h.ByID), err // only the sender may find a payment by the text of its id
}
