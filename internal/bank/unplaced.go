package bank

import (
	"context"
	"errors"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/client"
)

// This file handles the ids of holds that were never placed.

// tombstonesTimeout bounds how long the lookup of a hold waits for clusters other than its payer's.
const tombstonesTimeout = 2 * time.Second

// namesTransfer reports whether a tombstone, which a cluster has described as a hold without accounts,
// is that of a transfer. Holds and transfers share only the ids that are not hashed. A transfer is
// cancelled on every cluster, and a hold on its payer's. With one cluster, the two look the same, and
// only a request that names the payer gets the hold.
func (ref HoldRef) namesTransfer(ctx context.Context, c Client, h *client.HoldInfo) bool {
	id, err := client.ParseID(ref.ID)
	if err != nil || id.String() != h.ID {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, tombstonesTimeout)
	defer cancel()
	r, err := partialRecord(ctx, c, id)
	switch {
	case err != nil:
		return false
	case len(r.Parts) > 0 && ref.From == "", r.Reason == client.ReasonNoPayment:
		return true
	case h.Status != client.HoldCancelled, len(r.Shards) == 1 && ref.From != "":
		return false
	}
	return !slices.ContainsFunc(r.Shards, func(s api.ShardTransfer) bool { return s.State != string(client.Aborted) })
}

// eraseUnplaced erases the text of a hold that was declined or cancelled or never arrived, and that
// of its forced captures.
func (b *Bank) eraseUnplaced(ctx context.Context, who Caller, ref HoldRef) error {
	info, key, err := b.selectHold(ctx, who, ref, client.HoldQuery{Unplaced: true})
	if err != nil && !errors.Is(err, client.ErrNoHold) {
		return err
	}
	if key.IsZero() { // the payer does not exist
		return nil
	}
	// A hold's id is enough. But a key may be a transfer's, and the hold may be another payer's.
	if _, notKey := client.ParseID(ref.ID); info.From == "" && (notKey == nil || ref.From != "") {
		if taken, err := hasOperation(ctx, b.client, key); taken || err != nil {
			return err
		}
	}
	_, err = b.client.Erase(ctx, client.Erasure{IDs: []client.ID{key}})
	return err
}

// hasOperation reports whether any cluster has a transfer or a hold under a key.
func hasOperation(ctx context.Context, c Client, key client.ID) (bool, error) {
	r, err := partialRecord(ctx, c, key)
	if err != nil {
		return false, err
	}
	for i := range r.Shards {
		switch s := &r.Shards[i]; {
		case len(s.Participants) > 0 || len(s.Parts) > 0:
			return true, nil
		case !s.Up:
			err = &client.Error{Code: client.CodeUnavailable, Phase: "read", Shard: s.Shard, Retryable: true,
				Message: "cannot look up the hold, because " + r.Obstacles.Explain(s.Cluster, "did not answer")}
		}
	}
	return false, err
}
