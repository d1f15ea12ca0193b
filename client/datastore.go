package client

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// maxPages bounds how many replies one server's datastore may take.
const maxPages = 100_000

// Entry is one row of a server's datastore.
type Entry struct {
	Row      uint64 `json:"row"` // number of the row in the server's history, from 0
	Index    uint64 `json:"index"`
	Position uint32 `json:"position"` // of the row in its entry
	Term     uint64 `json:"term"`
	Kind     string `json:"kind"`            // genesis, intra, prepare, commit, abort, tombstone, hold, hold-end, open, set, split, handover, moved
	Later    bool   `json:"later,omitempty"` // the row goes on with the transfer of the row before
	ID       string `json:"id"`
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"`
	Currency string `json:"currency,omitempty"`
	Text     string `json:"text,omitempty"`
	Parts    []Part `json:"parts,omitempty"`     // of a transfer with several, among events
	RefundOf string `json:"refund_of,omitempty"` // the id of the payment, in the row that links a refund to it and among events
	Outcome  string `json:"outcome"`             // committed, yes, no, aborted, moved
	Reason   string `json:"reason,omitempty"`
	TimeNs   int64  `json:"time_ns"`         // leader's wall clock, for display
	Epoch    uint32 `json:"epoch,omitempty"` // number of the newest audit's cut before the row; 0: none
	// CommitNs is the commit time of a transfer between clusters, in the rows that commit it. It is
	// absent if a cluster voted before `raftbank upgrade finish`.
	CommitNs int64 `json:"commit_ns,omitempty"`
	// WrittenBy is set in a row that the cluster inherited in a split: the cluster that wrote it.
	WrittenBy string `json:"written_by,omitempty"`
}

// DatastoreQuery selects rows; the newest Limit of those that match are returned, all with 0.
type DatastoreQuery struct {
	Limit   int    `json:"limit"`             // 0: no limit
	From    uint64 `json:"from,omitempty"`    // lowest index
	Before  uint64 `json:"before,omitempty"`  // rows below this row number only, for paging; 0: all
	ID      string `json:"id,omitempty"`      // one transfer
	Account string `json:"account,omitempty"` // transfers that touch it
}

// ServerDatastore is what one server has committed and applied.
type ServerDatastore struct {
	Server     int     `json:"server"`
	Shard      int     `json:"shard"`
	Cluster    string  `json:"cluster"`
	Up         bool    `json:"up"`
	Note       string  `json:"note,omitempty"` // why rows are missing
	FirstIndex uint64  `json:"first_index"`    // of the oldest matching row; with an account: of the oldest one found
	Total      uint64  `json:"total"`          // rows that match; with an account: those found
	Truncated  uint64  `json:"truncated"`      // rows known to match and left out
	Next       uint64  `json:"next,omitempty"` // rows below this one were not looked at: ask for Before of it; absent: all were
	Entries    []Entry `json:"entries"`        // oldest first
}

// Datastore is what every server has committed.
type Datastore struct {
	Servers []ServerDatastore `json:"servers"`
	Error   *Error            `json:"error,omitempty"`
}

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
		if _, err := c.findServer(ctx, server); err != nil {
			return out, err
		}
		d, err := askServer[ServerDatastore](ctx, c, shard.ServerID(server), wire.AdminDatastore, q)
		if err == nil {
			d, err = c.older(ctx, d, q)
		}
		if err == nil {
			out.Servers = append(out.Servers, d)
		}
		return out, err
	}
	all, err := survey[ServerDatastore](ctx, c, wire.AdminDatastore, q)
	if err != nil {
		return out, err
	}
	out.Error = silent(all, wire.AdminDatastore)
	for _, cluster := range all {
		for _, a := range cluster.servers {
			d := a.value
			if a.err != nil {
				d = ServerDatastore{Server: int(a.server.ID), Shard: int(cluster.Shard), Cluster: cluster.Shard.String(), Entries: []Entry{}}
				if e := (*Error)(nil); errors.As(a.err, &e) && e.Code == CodeRefused {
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
		more, err := askServer[ServerDatastore](ctx, c, shard.ServerID(d.Server), wire.AdminDatastore, q)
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
