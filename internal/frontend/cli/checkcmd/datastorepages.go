package checkcmd

import (
	"context"
	"errors"
	"slices"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/serverapi/opsapi"
)

// datastorePageRows is how many rows of one server are in memory at a time.
const datastorePageRows = 2048

// pageLimit returns the size of the next page after some rows were read. A limit of 0 means all rows.
func pageLimit(limit, read int) int {
	if limit == 0 {
		return datastorePageRows
	}
	return min(limit-read, datastorePageRows)
}

// planPages returns the queries for the pages before s, oldest first, and the number of rows in all
// pages. It updates the counts of s to describe all of them.
//
// Servers return rows newest first, but datastore prints them oldest first. Without a filter the
// page boundaries follow from the row numbers. With --account they are found by reading the pages
// once more, which keeps the rows out of memory and off the disk.
func planPages(ctx context.Context, c app.Backend, s *opsapi.ServerDatastore, q opsapi.DatastoreQuery) (pages []opsapi.DatastoreQuery, rows int, err error) {
	limit, rows := q.Limit, len(s.Entries)
	for more := rows == datastorePageRows; more && s.Up && s.Next != 0 && pageLimit(limit, rows) > 0; {
		q.Before, q.Limit = s.Next, pageLimit(limit, rows)
		if q.Account == "" {
			n := min(uint64(q.Limit), s.Truncated)
			q.Limit, s.Next, s.Truncated = int(n), s.Next-n, s.Truncated-n
			if s.Truncated == 0 {
				s.Next = 0
			}
		} else {
			page, err := readPage(ctx, c, s.Server, q)
			if err != nil {
				return nil, rows, err
			}
			q.Limit, s.Next, s.Total = len(page.Entries), page.Next, s.Total+page.Total
			if page.Total > 0 {
				s.FirstIndex = page.FirstIndex
			}
		}
		if more = q.Limit > 0; more {
			pages, rows = append(pages, q), rows+q.Limit
		}
	}
	slices.Reverse(pages)
	return pages, rows, nil
}

// readPage reads one whole page from one server.
func readPage(ctx context.Context, c app.Backend, server int, q opsapi.DatastoreQuery) (opsapi.ServerDatastore, error) {
	v, err := c.Datastore(ctx, server, q)
	if err != nil {
		return opsapi.ServerDatastore{}, err
	}
	if page := v.Servers[0]; !page.Up {
		return page, errors.New(page.Note)
	}
	return v.Servers[0], nil
}
