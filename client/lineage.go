package client

import (
	"cmp"
	"context"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/query"
)

// A split creates a child cluster from a parent. The child has the parent's history up to the
// split, under the same row numbers. This file has what paged reads need to continue across a
// split, and to merge the rows of related clusters.

// pageWithCurrentTable is withCurrentTable for a function that returns a page and the next cursor.
func pageWithCurrentTable[T, C any](c *Client, f func(*Client) (T, C, error)) (page T, next C, err error) {
	err = c.runWithCurrentTable(func(c *Client) (err error) {
		page, next, err = f(c)
		return err
	})
	return page, next, err
}

// founders returns how many clusters the bank was founded with.
func (c *Client) founders() int { return len(c.topology.Clusters) - len(c.routes.Splits()) }

// parentIndex returns the index in c.topology.Clusters of the i-th cluster's parent, which is below
// i, or -1 for a founding cluster.
func (c *Client) parentIndex(i int) int {
	clusters := c.topology.Clusters
	for j := range i {
		if clusters[j].Shard == clusters[i].Parent {
			return j
		}
	}
	return -1
}

// founderOf returns the cluster's oldest ancestor, which is the cluster itself if no split created
// it.
func (c *Client) founderOf(id shard.ID) shard.ID {
	for {
		split, _, ok := c.routes.Origin(id)
		if !ok {
			return id
		}
		id = split.Parent
	}
}

// rowPlace says when and where a row was written.
type rowPlace struct {
	timeNs  int64
	cluster shard.ID
	row     uint64
}

// listedBefore reports whether a comes before b in a list with the newest first. Rows that two
// clusters inherited keep the order that they had before the split.
func (c *Client) listedBefore(a, b rowPlace) bool {
	if a.timeNs != b.timeNs {
		return a.timeNs > b.timeNs
	}
	return cmp.Or(cmp.Compare(c.founderOf(a.cluster), c.founderOf(b.cluster)), cmp.Compare(b.row, a.row)) < 0
}

// askHome sends a query to the leader of the cluster that has an account now. Errors: ErrClosed, *Error.
func askHome[T any](ctx context.Context, c *Client, a Account, q query.Request[T]) (T, error) {
	return withCurrentTable(c, func(c *Client) (T, error) {
		home, _ := c.routes.Shard(shard.Account(a))
		return conn.Query(ctx, c.view, home, 0, q)
	})
}
