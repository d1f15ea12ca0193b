package restore

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
)

// sideBuckets is how many sums of hashes a cluster keeps for each other cluster. To identify a
// one-sided transfer, one that is committed on only some of its clusters, only the transfers of one
// bucket have to fit in memory.
const sideBuckets = 1024

// sides holds, for each other cluster, sums of the hashes of the transfers that one cluster has
// committed together with it. Two clusters that have committed the same transfers have the same
// sums for each other. The seed is random, so the writer of a backup cannot choose transfers that
// cancel out.
type sides struct {
	seed maphash.Seed // the same for all clusters
	with map[shard.ID]*[sideBuckets]uint64
}

func newSides(seed maphash.Seed) *sides {
	return &sides{seed: seed, with: map[shard.ID]*[sideBuckets]uint64{}}
}

func (s *sides) locate(d ledger.Digest) (bucket int, hash uint64) {
	hash = maphash.Comparable(s.seed, d)
	return int(hash >> 32 % sideBuckets), hash
}

func (s *sides) sums(other shard.ID) *[sideBuckets]uint64 {
	if s.with[other] == nil {
		s.with[other] = new([sideBuckets]uint64)
	}
	return s.with[other]
}

func (s *sides) add(c *commit) {
	if !c.route.Cross() {
		return
	}
	bucket, hash := s.locate(c.op.Digest())
	for _, other := range c.route.Shards() {
		if other != c.shard {
			s.sums(other)[bucket] += hash
		}
	}
}

// compareSides returns an error that names a transfer which is committed on only some of its clusters,
// if there is one. all has the sides of each cluster of the point.
func (b *books) compareSides(all []*sides) error {
	shards := b.point.Shards
	for i := range shards {
		for j := range i {
			x, y := all[j].sums(shard.ID(shards[i].Shard)), all[i].sums(shard.ID(shards[j].Shard))
			for bucket := range x {
				if x[bucket] != y[bucket] {
					return b.nameOneSided([2]*backup.Shard{&shards[j], &shards[i]}, all[i], bucket)
				}
			}
		}
	}
	return nil
}

// nameOneSided reads the histories of two clusters again, to find what differs in one bucket.
func (b *books) nameOneSided(pair [2]*backup.Shard, s *sides, bucket int) error {
	type seen struct {
		id    ledger.TransferID
		times [2]int
		row   [2]uint64
	}
	found := map[ledger.Digest]seen{}
	b.progress.total += pair[0].Rows + pair[1].Rows
	for side := range pair {
		if err := b.commits(pair[side], func(c *commit) {
			if !c.route.Has(shard.ID(pair[1-side].Shard)) {
				return
			}
			digest := c.op.Digest()
			if at, _ := s.locate(digest); at == bucket {
				t := found[digest]
				t.id = c.op.ID()
				t.times[side]++
				t.row[side] = c.row
				found[digest] = t
			}
		}); err != nil {
			return err
		}
	}
	for _, digest := range slices.SortedFunc(maps.Keys(found), func(x, y ledger.Digest) int { return bytes.Compare(x[:], y[:]) }) {
		t, more := found[digest], 0
		if t.times[1] > t.times[0] {
			more = 1
		}
		by, other := shard.ID(pair[more].Shard), shard.ID(pair[1-more].Shard)
		switch {
		case t.times[0] == t.times[1]:
		case t.times[1-more] == 0:
			return fmt.Errorf("transfer %s is committed on %s (row %d), but not on %s", t.id, by, t.row[more], other)
		default:
			return fmt.Errorf("transfer %s is committed more often on %s (row %d) than on %s", t.id, by, t.row[more], other)
		}
	}
	return fmt.Errorf("the rows of %s or %s changed while they were read", shard.ID(pair[0].Shard), shard.ID(pair[1].Shard))
}
