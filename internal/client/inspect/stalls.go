package inspect

import (
	"cmp"
	"context"
	"slices"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

const (
	// LinkGraceMs is how long a link may be down while both of its servers are running. A server
	// dials at least once a second, so this covers a restart.
	LinkGraceMs = 3000
	// longInDoubtMs is well above the time in which leaders finish a transfer whose client has crashed.
	longInDoubtMs = 10_000
	// maxLongInDoubt bounds the transfers that a status names.
	maxLongInDoubt = 5
)

// brokenLinks returns the links that have been down for a while although their peer is running. A
// server that is simply down is reported as such, and not again for each server that dials it.
func brokenLinks(s *opsapi.Status) (broken []opsapi.BrokenLink) {
	servers := map[int]*opsapi.ServerStatus{}
	for _, c := range s.Shards {
		for i := range c.Servers {
			servers[c.Servers[i].Server] = &c.Servers[i]
		}
	}
	for _, v := range servers {
		for _, l := range v.Unreached {
			if peer := servers[l.Peer]; peer != nil && l.DownMs >= LinkGraceMs && hasRunForGrace(peer, l) {
				broken = append(broken, l)
			}
		}
	}
	slices.SortFunc(broken, func(a, b opsapi.BrokenLink) int { return cmp.Or(a.Peer-b.Peer, a.Server-b.Server) })
	return broken
}

// hasRunForGrace reports whether the peer of a link has been running for LinkGraceMs.
func hasRunForGrace(peer *opsapi.ServerStatus, l opsapi.BrokenLink) bool {
	switch {
	case peer.UptimeMs > 0:
		return peer.UptimeMs >= LinkGraceMs
	case peer.Cause == api.CauseNotServing, peer.Cause == api.CauseUnreachable:
		return l.PeerConnectedMs >= LinkGraceMs
	}
	return false
}

// longInDoubt returns the oldest transfers that have been in doubt for longInDoubtMs. It asks only
// the leaders that have one.
func (in Inspector) longInDoubt(ctx context.Context, s *opsapi.Status) (long []opsapi.InDoubtTransfer) {
	var leaders []shard.ServerID
	for _, c := range s.Shards {
		if l := c.LeadingServer(); l != nil && l.OldestPreparedMs >= longInDoubtMs {
			leaders = append(leaders, shard.ServerID(l.Server))
		}
	}
	// A leader that fails to answer now is listed as down by the next status.
	lists, _ := conn.Gather(ctx, leaders, func(ctx context.Context, id shard.ServerID) (serverapi.ServerInDoubt, error) {
		return conn.AskServer[serverapi.ServerInDoubt](ctx, in.View, id, wire.AdminInDoubt, nil)
	})
	return oldestTransfers(lists)
}

// oldestTransfers lists each transfer once, even if several clusters have prepared it.
func oldestTransfers(lists []serverapi.ServerInDoubt) (long []opsapi.InDoubtTransfer) {
	var all []opsapi.InDoubtTransfer
	for _, list := range lists {
		all = append(all, list.Transfers...)
	}
	slices.SortStableFunc(all, func(a, b opsapi.InDoubtTransfer) int { return cmp.Compare(b.AgeMs, a.AgeMs) })
	for _, t := range all {
		if t.AgeMs < longInDoubtMs || len(long) == maxLongInDoubt {
			break
		}
		if !slices.ContainsFunc(long, func(other opsapi.InDoubtTransfer) bool { return other.ID == t.ID }) {
			long = append(long, t)
		}
	}
	return long
}
