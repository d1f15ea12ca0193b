package client

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// maxIncomingHolds is the largest page of IncomingHolds, and its default size.
const maxIncomingHolds = 256

// IncomingQuery selects a page of the holds for a payee.
type IncomingQuery struct {
	Payee Account
	After string // the next value of the previous page; "": the first page
	Limit int    // holds per page; 0 or above 256: 256
}

// IncomingHolds lists the active holds of which an account is the payee, newest first. next is ""
// on the last page. A hold that stays active while the pages are read appears exactly once. Holds
// are stored with their payers, so every cluster must answer; a list is never silently incomplete.
//
// Errors: ErrClosed, ErrNoAccount, ErrUnavailable; *Error, usage, for an invalid After.
func (c *Client) IncomingHolds(ctx context.Context, q IncomingQuery) (holds []HoldInfo, next string, err error) {
	return pageWithCurrentTable(c, func(c *Client) ([]HoldInfo, string, error) { return c.incomingHolds(ctx, q) })
}

func (c *Client) incomingHolds(ctx context.Context, q IncomingQuery) (holds []HoldInfo, next string, err error) {
	if _, ok := c.routes.Shard(shard.Account(q.Payee)); !ok && !q.Payee.OfBank() {
		return nil, "", c.view.NoAccount(q.Payee)
	}
	before, err := c.incomingRows(ctx, q.After)
	if err != nil {
		return nil, "", err
	}
	limit := min(cmp.Or(max(q.Limit, 0), maxIncomingHolds), maxIncomingHolds)
	pages, errs := conn.QueryAll(ctx, c.view, 0, func(i int) query.Request[serverapi.Holds] {
		return query.HoldsFor.With(query.AccountPage{Account: shard.Account(q.Payee), Limit: uint32(limit), Cursor: before[i]})
	}, func(*serverapi.Holds) bool { return false })
	if err := cmp.Or(errs...); err != nil {
		return nil, "", err
	}
	holds = []HoldInfo{}
	head := func(i int) rowPlace {
		return rowPlace{pages[i].Holds[0].PlacedNs, c.topology.Clusters[i].Shard, pages[i].Holds[0].Row}
	}
	for {
		newest, more := -1, false
		for i, p := range pages {
			more = more || len(p.Holds) > 0 || p.Next != 0
			if len(p.Holds) > 0 && (newest < 0 || c.listedBefore(head(i), head(newest))) {
				newest = i
			}
		}
		switch {
		case !more:
			return holds, "", nil
		case len(holds) == limit || newest < 0:
			return holds, strings.Join(before, "."), nil
		}
		p := &pages[newest]
		holds, before[newest] = append(holds, p.Holds[0]), strconv.FormatUint(p.Holds[0].Row, 10)
		p.Holds = p.Holds[1:]
	}
}

// incomingRows reads a cursor. It returns, for each cluster, the row of its last hold that was listed,
// or "". The child of a later split continues where its parent stopped.
func (c *Client) incomingRows(ctx context.Context, cursor string) ([]string, error) {
	clusters := len(c.topology.Clusters)
	if cursor == "" {
		return make([]string, clusters), nil
	}
	rows := strings.SplitN(cursor, ".", shard.MaxClusters)
	valid := len(rows) >= c.founders()
	for _, row := range rows {
		_, err := strconv.ParseUint(cmp.Or(row, "0"), 10, 64)
		valid = valid && err == nil
	}
	if valid && len(rows) > clusters {
		c.view.Refresh(ctx) // the cursor may be from a newer table
		valid = false
	}
	if !valid {
		return nil, &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf("invalid cursor %.100q: use the next value of the previous page", cursor)}
	}
	for i := len(rows); i < clusters; i++ {
		rows = append(rows, rows[c.parentIndex(i)])
	}
	return rows, nil
}
