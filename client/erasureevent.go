package client

import (
	"context"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// ErasedText says whose text an EventTextErased reports as erased.
type ErasedText struct {
	// Kind is "transfer" (which includes captures and refunds), "hold" or "account". An account's event
	// means that its metadata was removed or replaced.
	Kind    string  `json:"kind"`
	Key     ID      `json:"key,omitzero"`     // of a transfer or hold
	Account Account `json:"account,omitzero"` // of an account
	Name    string  `json:"name,omitempty"`   // of an account, unless it is a founding one
	Refused bool    `json:"-"`                // the transfer or hold was refused
	UUID    string  `json:"uuid,omitempty"`   // the key as a UUID
}

func erasureIncomplete(r *serverapi.ErasedText) bool {
	return r != nil && (r.Unless != 0 || r.Kind == serverapi.ErasedOfAccount)
}

// completeErasure completes an erasure event with a request to another cluster, and returns that
// cluster's name. For an account, it fetches the name. If r.Unless is set, it checks whether that
// cluster reports the same erasure, and clears r.Unless if it does not.
func (c *Client) completeErasure(ctx context.Context, r *serverapi.ErasedText, silent []string) (cluster string, err error) {
	asked := shard.ID(r.Unless)
	if r.Unless == 0 {
		asked, _ = c.routes.Shard(shard.Account(r.Account))
	}
	if slices.Contains(silent, asked.String()) {
		return asked.String(), ErrUnavailable
	}
	if r.Unless == 0 {
		info, err := c.infoOf(ctx, r.Account)
		r.Name = info.Name
		return asked.String(), err
	}
	// A cluster that has not confirmed its copy of the text may have no copy, and would then report
	// no erasure.
	t, err := c.askTransfer(ctx, asked, 0, r.Key)
	if t.State != string(Committed) || t.TextAt != 0 {
		r.Unless = 0
	}
	return asked.String(), err
}
