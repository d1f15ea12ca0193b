package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// maxPages bounds how many replies one server's datastore may take.
const maxPages = 100_000

// Datastore asks one server (or every server, with server 0) for its rows. With Limit 0 it
// returns all that matches. Long datastores come in pages; a server that stops answering between two of them
// has Up false, a Note, and the rows that it had sent.
// Errors: ErrClosed; *Error if there is no such server, the query is refused, or the one server
// that was asked does not answer. Of several, those that do not answer have Up false.
func (c *Client) Datastore(ctx context.Context, server int, q DatastoreQuery) (Datastore, error) {
	return follow(c, func(c *Client) (Datastore, error) { return c.datastore(ctx, server, q) })
}

func (c *Client) datastore(ctx context.Context, server int, q DatastoreQuery) (Datastore, error) {
	out := Datastore{Servers: []ServerDatastore{}}
	if server != 0 {
		if _, err := c.view.FindServer(ctx, server); err != nil {
			return out, err
		}
		d, err := conn.AskServer[ServerDatastore](ctx, c.view, shard.ServerID(server), wire.AdminDatastore, q)
		if err == nil {
			d, err = c.older(ctx, d, q)
		}
		if err == nil {
			out.Servers = append(out.Servers, d)
		}
		return out, err
	}
	all, err := conn.Survey[ServerDatastore](ctx, c.view, wire.AdminDatastore, q)
	if err != nil {
		return out, err
	}
	out.Error = conn.Silent(all, wire.AdminDatastore)
	for _, cluster := range all {
		for _, a := range cluster.Servers {
			d := a.Value
			if a.Err != nil {
				d = ServerDatastore{Server: int(a.Server.ID), Shard: int(cluster.Shard), Cluster: cluster.Shard.String(), Entries: []Entry{}}
				if e := (*Error)(nil); errors.As(a.Err, &e) && e.Code == CodeRefused {
					return out, e
				}
			} else if d, err = c.older(ctx, d, q); err != nil {
				return out, err
			}
			out.Servers = append(out.Servers, d)
		}
	}
	return out, nil
}

// older adds to a server's first page the pages below, until the query has enough or the rows end. Pages
// go by position: rows that are written meanwhile move nothing.
// Errors: ErrClosed alone; a server that fails in between is told in the answer.
func (c *Client) older(ctx context.Context, d ServerDatastore, q DatastoreQuery) (ServerDatastore, error) {
	limit := q.Limit
	slices.Reverse(d.Entries) // the newest first, while older ones come
	for pages := 1; d.Next != 0 && pages < maxPages && (limit == 0 || len(d.Entries) < limit); pages++ {
		q.Before = d.Next
		if limit != 0 {
			q.Limit = limit - len(d.Entries)
		}
		more, err := conn.AskServer[ServerDatastore](ctx, c.view, shard.ServerID(d.Server), wire.AdminDatastore, q)
		if errors.Is(err, ErrClosed) {
			return d, err
		}
		if err != nil {
			d.Up, d.Note = false, fmt.Sprintf("older rows could not be read: %v", err)
			break
		}
		slices.Reverse(more.Entries)
		d.Entries = append(d.Entries, more.Entries...)
		d.Next, d.Truncated = more.Next, more.Truncated
		if q.Account != "" {
			d.Total += more.Total
			if more.Total > 0 {
				d.FirstIndex = more.FirstIndex
			}
		}
	}
	slices.Reverse(d.Entries)
	return d, nil
}
