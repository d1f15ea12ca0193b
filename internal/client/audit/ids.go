package audit

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/serverapi/query"
)

// idScan reads every cluster's events, which report each committed payment once, and looks their
// ids up on all clusters. It keeps in memory only one page per cluster and the reused ids that it
// has found, whatever the size of the history. The servers limit the rate of event reads, which
// also limits the rate of the lookups.
type idScan struct {
	view  *conn.View
	limit int // of the ids to list

	mu       sync.Mutex // guards the fields below
	payments uint64
	reused   map[api.ID]opsapi.ReusedID
	more     bool
}

// CheckIDs lists the ids under which more than one payment has committed. It reads the whole history
// of every cluster, a page at a time, so it takes long on a large bank. Payments continue meanwhile,
// and those that finish after it has begun may be left out. It starts over if the bank splits.
//
// Errors: ErrClosed; *Error, unavailable if a cluster does not answer.
func (au Auditor) CheckIDs(ctx context.Context) (opsapi.IDCheck, error) {
	return conn.Follow(au.View, func(v *conn.View) (opsapi.IDCheck, error) {
		s := &idScan{view: v, limit: opsapi.MaxReusedIDs, reused: map[api.ID]opsapi.ReusedID{}}
		return s.run(ctx)
	})
}

func (s *idScan) run(ctx context.Context) (opsapi.IDCheck, error) {
	var failure error // the first, which ends the other scans
	conn.GatherUntil(ctx, s.view.Topology.Clusters, s.scan, func(_ int, _ *struct{}, err error) (time.Duration, bool) {
		failure = cmp.Or(failure, err)
		return 0, err != nil
	})
	if failure != nil {
		return opsapi.IDCheck{}, failure
	}
	reused := slices.SortedFunc(maps.Values(s.reused), func(a, b opsapi.ReusedID) int { return bytes.Compare(a.ID[:], b.ID[:]) })
	return opsapi.IDCheck{Payments: s.payments, Reused: reused, More: s.more}, nil
}

// scan checks the payments that one cluster reports. It stops at the row where the cluster's
// history ended when the scan began.
func (s *idScan) scan(ctx context.Context, c shard.Cluster) (none struct{}, err error) {
	events := func(cursor string) (serverapi.Events, error) {
		return conn.Query(ctx, s.view, c.Shard, 0, query.Events.With(query.EventsArgs{Cursor: cursor, Limit: serverapi.PageEvents, Encoding: serverapi.CompactEvents}))
	}
	end, err := events("")
	if err != nil {
		return none, err
	}
	for row := end.First; row < end.Next; {
		page, err := events(strconv.FormatUint(row, 10))
		if err != nil {
			return none, err
		}
		ids := make([]ledger.TransferID, len(page.Entries))
		for i := range ids {
			if ids[i], err = ledger.ParseTransferID(page.Entries[i].ID); err != nil {
				break
			}
		}
		if err != nil || page.Next <= row {
			return none, &api.Error{Code: api.CodeInternal, Phase: "read", Message: fmt.Sprintf("%s returned invalid events from row %d", c.Shard, row)}
		}
		for some := range slices.Chunk(ids, wire.MaxLookedUp) {
			reused, err := s.lookUp(ctx, some)
			if err != nil || !s.add(len(some), reused) {
				return none, err
			}
		}
		row = page.Next
	}
	return none, nil
}

// lookUp returns the ids under which several different payments have committed. A payment counts
// once even if several shards have it, because its participants and the shards that inherited it in
// a split all store the same records. That also holds for a transfer of the whole balance
// (Transfer.All), which commits only with its final amount.
func (s *idScan) lookUp(ctx context.Context, ids []ledger.TransferID) (reused []opsapi.ReusedID, err error) {
	clusters := s.view.Topology.Clusters
	answers, errs := conn.Gather(ctx, clusters, func(ctx context.Context, c shard.Cluster) (*session.Result, error) {
		return s.view.Ask(ctx, session.Call{Shard: c.Shard, Build: func(h wire.Header) wire.Message { return &wire.StatusRequest{Header: h, IDs: ids, Lookup: true} }}, "read")
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	payments, where := make([][]ledger.Operation, len(ids)), make([][]string, len(ids))
	for n, answer := range answers {
		name := clusters[n].Shard.String()
		for i, found := range answer.Reply.LookedUp(len(ids)) {
			if op := found.Payment(); op != nil && found.State == ledger.Committed {
				where[i] = append(where[i], name)
				if !slices.ContainsFunc(payments[i], op.Same) {
					payments[i] = append(payments[i], op)
				}
			}
		}
	}
	for i, id := range ids {
		if len(payments[i]) > 1 {
			var note struct{ ID string }
			_ = json.Unmarshal([]byte(payments[i][0].Text()), &note) // other text has no id
			reused = append(reused, opsapi.ReusedID{ID: api.ID(id), SentID: note.ID, Payments: len(payments[i]), Clusters: where[i]})
		}
	}
	return reused, nil
}

// add records how many payments were checked and which ids were reused. It reports whether the scan
// should continue.
func (s *idScan) add(payments int, reused []opsapi.ReusedID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.payments += uint64(payments)
	for _, r := range reused {
		if _, listed := s.reused[r.ID]; listed || len(s.reused) < s.limit {
			s.reused[r.ID] = r
		} else {
			s.more = true
		}
	}
	return !s.more
}
