package inspect

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
)

// maxPages bounds the number of pages that Datastore reads from one server.
const maxPages = 100_000

// Datastore returns the history rows that match q on one server, or on every server if server is 0.
// With q.Limit 0 it returns all of them. The client reads a long result in pages. If a server stops
// answering between two pages, its entry has Up false, a Note, and the rows received so far. When
// all servers are asked, those that do not answer also have Up false.
//
// Errors: ErrClosed; an *Error if there is no such server, if the query is refused, or if the one
// server that was asked does not answer.
func (in Inspector) Datastore(ctx context.Context, server int, q opsapi.DatastoreQuery) (opsapi.Datastore, error) {
	return conn.Follow(in.View, func(v *conn.View) (opsapi.Datastore, error) { return Inspector{v}.datastore(ctx, server, q) })
}

func (in Inspector) datastore(ctx context.Context, server int, q opsapi.DatastoreQuery) (opsapi.Datastore, error) {
	out := opsapi.Datastore{Servers: []opsapi.ServerDatastore{}}
	if server != 0 {
		if _, err := in.FindServer(ctx, server); err != nil {
			return out, err
		}
		d, err := conn.AskServer[opsapi.ServerDatastore](ctx, in.View, shard.ServerID(server), wire.AdminDatastore, q)
		if err == nil {
			d, err = in.addOlderPages(ctx, d, q)
		}
		if err == nil {
			out.Servers = append(out.Servers, d)
		}
		return out, err
	}
	all, err := conn.Survey[opsapi.ServerDatastore](ctx, in.View, wire.AdminDatastore, q)
	if err != nil {
		return out, err
	}
	out.Error = conn.Silent(all, wire.AdminDatastore)
	for _, cluster := range all {
		for _, a := range cluster.Servers {
			d := a.Value
			if a.Err != nil {
				d = opsapi.ServerDatastore{Server: int(a.Server.ID), Shard: int(cluster.Shard), Cluster: cluster.Shard.String(), Entries: []api.Entry{}}
				if e := (*api.Error)(nil); errors.As(a.Err, &e) && e.Code == api.CodeRefused {
					return out, e
				}
			} else if d, err = in.addOlderPages(ctx, d, q); err != nil {
				return out, err
			}
			out.Servers = append(out.Servers, d)
		}
	}
	return out, nil
}

// addOlderPages extends a server's first page, d, with older pages until the query's limit is
// reached or the rows end. Pages are addressed by row position, so concurrent writes do not shift
// them. Errors: only ErrClosed; if the server fails between pages, the result has Up false and a
// Note.
func (in Inspector) addOlderPages(ctx context.Context, d opsapi.ServerDatastore, q opsapi.DatastoreQuery) (opsapi.ServerDatastore, error) {
	limit := q.Limit
	slices.Reverse(d.Entries) // newest first while older pages are appended
	for pages := 1; d.Next != 0 && pages < maxPages && (limit == 0 || len(d.Entries) < limit); pages++ {
		q.Before = d.Next
		if limit != 0 {
			q.Limit = limit - len(d.Entries)
		}
		more, err := conn.AskServer[opsapi.ServerDatastore](ctx, in.View, shard.ServerID(d.Server), wire.AdminDatastore, q)
		if errors.Is(err, conn.ErrClosed) {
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
