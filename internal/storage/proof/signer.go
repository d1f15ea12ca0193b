package proof

import (
	"context"
	"crypto/ed25519"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"os"
	"slices"
	"strings"
	"unique"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"raftbank/internal/storage/backup"
)

// Signer signs the trees of backups. It is safe for concurrent use.
type Signer struct {
	key note.Signer
	to  backup.Store
}

// NewSigner reads the signing key in a file. The signer writes its checkpoints to a store.
func NewSigner(keyFile string, to backup.Store) (*Signer, error) {
	data, err := os.ReadFile(keyFile)
	if err != nil {
		return nil, err
	}
	key, err := note.NewSigner(strings.TrimSpace(string(data)))
	if err != nil {
		return nil, fmt.Errorf("%s is not a signing key: create one with \"raftbank backup keygen\"", keyFile)
	}
	return &Signer{key, to}, nil
}

// Sign writes a checkpoint for each cluster of a point, and returns the names of the files. trees are
// in the order of the point's clusters. The point must be stored first: a checkpoint of rows that no
// backup has would be reported as lost history after a restore.
func (s *Signer) Sign(ctx context.Context, p *backup.Point, trees []*Tree) (files []string, err error) {
	t, err := termsOf(p)
	if err != nil {
		return nil, err
	}
	lines := unique.Make(strings.Join(t.lines(), "\n") + "\n")
	for i, cluster := range p.Shards {
		if trees[i].size != cluster.Rows {
			return files, fmt.Errorf("the tree of C%d has %d rows, but the backup has %d", cluster.Shard, trees[i].size, cluster.Rows)
		}
		c := checkpoint{bank: p.Bank, shard: cluster.Shard, size: cluster.Rows, root: trees[i].root(), point: p.Name(), terms: lines}
		signed, err := note.Sign(&note.Note{Text: c.text()}, s.key)
		if err != nil {
			return files, err
		}
		f, err := s.to.Create(ctx)
		if err != nil {
			return files, err
		}
		if _, err := f.Write(signed); err != nil {
			return files, errors.Join(err, f.Discard())
		}
		name := fmt.Sprintf("%s.C%d%s", p.Name(), cluster.Shard, Suffix)
		if err := f.Commit(ctx, name); err != nil {
			return files, err
		}
		files = append(files, name)
	}
	return files, nil
}

// Save encodes a cluster's tree for the next backup: its size in 8 bytes, little endian, Tree.edge,
// and a signature. Without the signature, anyone who can write to the backups could forge a tree
// and have the next backup sign its root.
func (s *Signer) Save(bank string, shard int, t *Tree) []byte {
	b := binary.LittleEndian.AppendUint64(nil, t.size)
	for _, hash := range t.edge {
		b = append(b, hash[:]...)
	}
	return append(b, s.seal(bank, shard, b)...)
}

// seal signs a saved tree. The message begins with a zero byte, so its signature can never pass for
// that of a checkpoint.
func (s *Signer) seal(bank string, shard int, tree []byte) []byte {
	signature, _ := s.key.Sign(slices.Concat([]byte("\x00"+origin(bank, shard)+"\n"), tree)) // Ed25519 cannot fail
	return signature
}

// Resume returns the tree from which a cluster of a point continues: the cluster's own saved tree,
// or else an ancestor's tree from before the split. The result is empty if this key has signed no
// suitable tree. The callback returns what Save has returned for a cluster, or nil.
func (s *Signer) Resume(p *backup.Point, shard int, saved func(shard int) []byte) *Tree {
	limit := p.Shard(shard).Rows
	for c := p.Shard(shard); c != nil; c = p.Shard(c.Parent) {
		if t := s.load(p.Bank, c.Shard, saved(c.Shard)); t != nil && t.size <= limit {
			return t
		}
		limit = min(limit, c.Inherited)
	}
	return &Tree{}
}

func (s *Signer) load(bank string, shard int, b []byte) *Tree {
	end := len(b) - ed25519.SignatureSize
	if end < 8 || subtle.ConstantTimeCompare(b[end:], s.seal(bank, shard, b[:end])) != 1 { // Ed25519 is deterministic
		return nil
	}
	t := &Tree{size: binary.LittleEndian.Uint64(b)}
	if end != 8+bits.OnesCount64(t.size)*tlog.HashSize {
		return nil
	}
	for hash := range slices.Chunk(b[8:end], tlog.HashSize) {
		t.edge = append(t.edge, tlog.Hash(hash))
	}
	return t
}
