package client

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"raftbank/internal/client/conn"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// eventPages has the clusters' answers to one round of requests for events.
type eventPages struct {
	from   position
	pages  []*serverapi.Events // in the order of the clusters; nil for one that contributes no events
	silent []string

	obstacles Obstacles // of the silent clusters

	// next and more are as in Events, provided that every event of the pages can be completed.
	next string
	more bool

	resume string // as in Events
}

// readEvents reads the events after a position of this bank. If it takes several rounds, the
// clusters build the pages of the next round while the client converts those of the last one.
// Nothing is read ahead for a later call, which could then return text that has been erased.
func (c *Client) readEvents(ctx context.Context, q EventQuery) (Events, error) {
	out := Events{Next: q.After}
	round, err := c.askEvents(ctx, q)
	if err != nil {
		out.Silent = round.silent
		out.Obstacles = round.obstacles
		out.Resume = round.resume
		return out, err
	}
	var fetching sync.WaitGroup
	defer fetching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for rounds := 1; ; rounds++ {
		var ahead eventPages
		var aheadErr error
		continues := rounds < q.maxRounds() && round.more && round.silent == nil
		if continues {
			later := q
			later.After = round.next
			fetching.Go(func() { ahead, aheadErr = c.askEvents(ctx, later) })
		}
		if continues && rounds == 1 {
			out.Events = slices.Grow(out.Events, q.maxRounds()*round.count()*9/8) // pages vary a little
		}
		longer, err := c.appendEvents(ctx, out.Events, &round, &q)
		// After the first round, an error only ends the call early. The next call reports it.
		if err != nil && rounds == 1 {
			return Events{Next: q.After}, err
		}
		if err != nil {
			return out, nil
		}
		out = longer
		if !continues || out.Next != round.next || out.Silent != nil {
			return out, nil
		}
		fetching.Wait()
		if aheadErr != nil {
			return out, nil
		}
		round = ahead
	}
}

// askEvents asks every cluster for the page after a position of this bank.
func (c *Client) askEvents(ctx context.Context, q EventQuery) (round eventPages, err error) {
	p, invalid := c.position(q.After)
	types, badType := q.typeNames()
	if err := cmp.Or(invalid, badType); err != nil {
		return round, err
	}
	clusters := c.topology.Clusters
	if len(p.rows) > len(clusters) {
		c.view.Refresh(ctx) // if this finds a newer table, withCurrentTable drops the error and starts over
		return round, badPosition(q.After)
	}
	pages, errs := conn.QueryAll(ctx, c.view, c.o.Deadline, func(i int) query.Request[serverapi.Events] {
		return query.Events.With(query.EventsArgs{Cursor: p.rows[i], Types: types, Limit: q.clusterLimit(len(clusters)), Encoding: serverapi.CompactEvents})
	}, func(*serverapi.Events) bool { return q.After != Now })
	for i := range clusters {
		name := clusters[i].Shard.String()
		if errs[i] != nil {
			var e *Error
			if q.After == Now || !errors.As(errs[i], &e) || e.Code != CodeUnavailable {
				return round, errs[i]
			}
			round.silent = append(round.silent, name)
			round.obstacles.add(name, e)
			continue
		}
		if p.bank == "" {
			p.bank = pages[i].Bank
		}
		if p.bank != pages[i].Bank {
			return round, ErrOtherBank
		}
	}
	if len(round.silent) == len(clusters) {
		return round, errs[0]
	}
	if round.resume = p.beforeLosses(pages); round.resume != "" {
		return round, errEventsLost
	}
	round.from = position{p.bank, slices.Clone(p.rows)}
	round.pages = make([]*serverapi.Events, len(pages))
	for i := range pages {
		if errs[i] == nil && p.reached(c.parentIndex(i), pages[i].First) {
			round.pages[i] = &pages[i]
			round.more = round.more || pages[i].More
			p.rows[i] = pages[i].CursorAt(pages[i].Next).String()
		}
	}
	round.next = p.String()
	return round, nil
}

// count returns the number of entries in all pages.
func (r *eventPages) count() (n int) {
	for _, page := range r.pages {
		if page != nil {
			n += len(page.Entries)
		}
	}
	return n
}

// appendEvents completes and converts the events of a round. The result has them after the earlier
// events.
func (c *Client) appendEvents(ctx context.Context, earlier []Event, round *eventPages, q *EventQuery) (out Events, err error) {
	out = Events{Events: slices.Grow(earlier, round.count()), Silent: round.silent, Obstacles: round.obstacles}
	p := round.from
	names := eventNames{c: c}
	for i, page := range round.pages {
		if page == nil || !p.reached(c.parentIndex(i), page.First) { // the parent's page may have been cut
			continue
		}
		awaited, err := c.completeEvents(ctx, page, out.Silent)
		if err != nil {
			return out, err
		}
		if awaited != "" && !slices.Contains(out.Silent, awaited) {
			out.Silent = append(out.Silent, awaited)
		}
		cluster := c.topology.Clusters[i].Shard
		clusterName := cluster.String()
		wait := EventWait{Cluster: clusterName, WaitsFor: awaited, Needs: NeedsDetails}
		for j := range page.Entries {
			row := &page.Entries[j]
			if row.Erased != nil && row.Erased.Unless != 0 { // that cluster reports it
				continue
			}
			e, err := eventOf(cluster, row)
			if err != nil {
				return out, err
			}
			if q.Named {
				e.Unnamed = names.unavailable(&e, out.Silent)
			}
			if e.Unnamed != nil && !q.AllowUnnamed {
				wait.WaitsFor, wait.Needs = names.clusterOf(e.Unnamed[0]), NeedsName
				page.Next, page.More = row.Row, false
				break
			}
			e.Cluster = clusterName
			e.After = p.withRow(i, page.CursorAt(row.Row+1))
			out.Events = append(out.Events, e)
		}
		if wait.WaitsFor != "" {
			out.Waiting = append(out.Waiting, wait)
		}
		p.rows[i] = page.CursorAt(page.Next).String()
		out.More = out.More || page.More
	}
	out.Next = p.String()
	return out, names.fetch(ctx)
}
