package backup

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
)

// HeadName is the name of the head's file. It is never encrypted, so that a machine that can
// only encrypt can continue a store.
const HeadName = "HEAD"

// Head is all that a backup needs to know about the earlier ones. It is a cache that is written
// after the files that it describes, so it may lag behind them. It has no customer data.
type Head struct {
	Bank   string      `json:"bank"` // id
	Shards []HeadShard `json:"shards,omitempty"`
	// Recipients are written before the files that they describe. Releases that do not know the
	// field drop it, which correctly makes them unknown.
	Recipients Recipients `json:"recipients,omitempty"`
}

// HeadShard is a cluster's part of a Head.
type HeadShard struct {
	Shard int    `json:"shard"`
	Rows  uint64 `json:"rows"` // stored, including inherited ones
	// LastRow is the SHA-256 hash of row Rows-1 without erasable text.
	LastRow []byte `json:"last_row_sha256"`
	// Tree is the Merkle tree as of the last signed backup, in the encoding of package proof.
	Tree []byte `json:"tree,omitempty"`
}

// Shard returns a cluster's part of the head, which has no rows if the cluster is new.
func (h *Head) Shard(id int) HeadShard {
	if i := slices.IndexFunc(h.Shards, func(s HeadShard) bool { return s.Shard == id }); i >= 0 {
		return h.Shards[i]
	}
	return HeadShard{Shard: id}
}

// ReadHead returns the head of a store. A missing or damaged head is the zero Head.
func ReadHead(ctx context.Context, s Store) (Head, error) {
	data, err := ReadFile(ctx, s, HeadName)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Head{}, err
	}
	var h Head
	if json.Unmarshal(data, &h) != nil || h.Bank == "" {
		h = Head{}
	}
	return h, nil
}

// WriteHead replaces the head of a store.
func WriteHead(ctx context.Context, s Store, h Head) error {
	data, err := json.MarshalIndent(h, "", "  ")
	if err != nil {
		return err
	}
	return MustReplace(WriteFile(ctx, Unencrypted(s), HeadName, append(data, '\n')), HeadName)
}
