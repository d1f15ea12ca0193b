package backups

import (
	"context"
	"fmt"
	"os"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/proof"
)

// signing extends the clusters' Merkle trees during one backup, and signs them. Its methods do nothing
// if the backup is not signed.
type signing struct {
	signer *proof.Signer
	dir    string        // for the checkpoints
	trees  []*proof.Tree // in the order of the point's clusters
}

func newSigning(o opsapi.BackupOptions) (*signing, error) {
	usage := func(format string, args ...any) error {
		return &api.Error{Code: api.CodeUsage, Phase: phaseBackup, Message: fmt.Sprintf(format, args...)}
	}
	switch {
	case o.SigningKeyFile == "" && o.CheckpointDir == "":
		return &signing{}, nil
	case o.SigningKeyFile == "" || o.CheckpointDir == "":
		return nil, usage("a signed backup needs both a signing key and a directory for the checkpoints")
	}
	signer, err := proof.NewSigner(o.SigningKeyFile, backup.Dir(o.CheckpointDir))
	if err != nil {
		return nil, usage("cannot read the signing key: %v", err)
	}
	if err := os.MkdirAll(o.CheckpointDir, 0o700); err != nil { // Dir.Make would list all earlier checkpoints
		return nil, usage("cannot create the directory for the checkpoints: %v", err)
	}
	return &signing{signer: signer, dir: o.CheckpointDir}, nil
}

// resumeTrees restores the Merkle trees from the store's head, and sets each rowCopy up to append
// the rows that it copies. Rows that are already stored but not yet in a tree are read from the
// servers, because the store may be encrypted or may have been tampered with.
func (s *signing) resumeTrees(ctx context.Context, copies []rowCopy, progress func(done, of uint64)) error {
	if s.signer == nil {
		return nil
	}
	var done, lacking uint64
	stored := func(r *rowCopy) uint64 { return min(r.firstNew, r.shard.Rows) }
	for i := range copies {
		r := &copies[i]
		tree := s.signer.Resume(r.point, r.shard.Shard, func(shard int) []byte { return r.earlier.head.Shard(shard).Tree })
		s.trees, lacking = append(s.trees, tree), lacking+stored(r)-min(stored(r), tree.Size())
		r.copied = func(first uint64, raw []byte) { // the tree may be ahead of the files
			tree.Append(raw[min((tree.Size()-first)*ledger.RowSize, uint64(len(raw))):])
		}
	}
	for i, tree := range s.trees {
		for r := &copies[i]; tree.Size() < stored(r); {
			raw, err := r.fetchRows(ctx, tree.Size(), stored(r)-tree.Size())
			if err != nil {
				return err
			}
			tree.Append(raw)
			done += uint64(len(raw) / ledger.RowSize)
			if progress != nil && lacking > minPageRows {
				progress(done, lacking)
			}
		}
	}
	return nil
}

// save puts the trees in a head. An unsigned backup leaves the head's earlier trees unchanged.
func (s *signing) save(head *backup.Head) {
	for i, tree := range s.trees {
		head.Shards[i].Tree = s.signer.Save(head.Bank, head.Shards[i].Shard, tree)
	}
}

// sign writes the checkpoints of a point that has been stored, and returns their names.
func (s *signing) sign(ctx context.Context, p *backup.Point) ([]string, error) {
	if s.signer == nil {
		return nil, nil
	}
	files, err := s.signer.Sign(ctx, p, s.trees)
	if err != nil {
		return files, storeError(fmt.Errorf("backup %s is stored, but its checkpoints could not be written to %s: %w", p.Name(), s.dir, err))
	}
	return files, nil
}
