package client

import (
	"context"
	"slices"

	"raftbank/api"
	"raftbank/internal/client/ownership"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// withoutRepeatedRefusals drops the declined transfers that another cluster lists too. Two clusters
// can refuse the same transfer, as when its payer lacks funds and its payee is closed.
func (c *Client) withoutRepeatedRefusals(ctx context.Context, hits []serverapi.SearchHit) []serverapi.SearchHit {
	doubtful := func(h *serverapi.SearchHit) bool { return len(h.Refusal.Before) > 0 }
	return dropHits(ctx, hits, doubtful, func(ctx context.Context, h *serverapi.SearchHit) bool {
		return slices.ContainsFunc(h.Refusal.Before, func(s shard.ID) bool { return c.hasRefused(ctx, s, h) })
	})
}

// hasRefused reports whether a cluster has voted against a transfer. It returns false if the cluster
// does not answer, because listing a transfer twice is better than omitting it.
func (c *Client) hasRefused(ctx context.Context, cluster shard.ID, h *serverapi.SearchHit) bool {
	if c.topology.Cluster(cluster) == nil {
		return false
	}
	t, err := c.askTransfer(ctx, cluster, 0, h.ID)
	return err == nil && slices.Equal(t.Parts, h.Parts) && slices.ContainsFunc(t.Entries, func(e api.Entry) bool { return e.Outcome == "no" })
}

// restrictRefusal removes what an owner may not know about a refusal. all has the transfer's parts,
// and h only those that the owner sees.
func restrictRefusal(ctx context.Context, v ownership.Viewer, h *serverapi.SearchHit, all []Part) {
	r := h.Refusal
	r.Reason = v.VisibleReason(ctx, r.Reason, r.Account, all)
	named := slices.ContainsFunc(h.Parts, func(p Part) bool { return p.From == r.Account || p.To == r.Account })
	if r.Reason == ReasonDeclined || !named {
		r.Account = 0
	}
	if r.Account == 0 {
		r.Available = ""
	} else if own, _ := v.Owns(ctx, r.Account); !own { // if the lookup fails, the amount stays hidden
		r.Available = ""
	}
}
