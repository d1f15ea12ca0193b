package backup

import (
	"context"
	"slices"
)

// End returns the row after the last stored one of a cluster. Inherited rows count as stored.
func (r *Rows) End(cluster *Shard) uint64 {
	if all := r.spans[cluster.Shard]; len(all) > 0 {
		return max(cluster.Inherited, all[len(all)-1].end)
	}
	return cluster.Inherited
}

// Gaps returns a cluster's own rows before end that no file covers, in order.
func (r *Rows) Gaps(cluster *Shard, end uint64) (gaps []Range) {
	next := r.Have(cluster)
	for _, s := range r.spans[cluster.Shard] {
		if to := min(s.first, end); next < to {
			gaps = append(gaps, Range{cluster.Shard, next, to})
		}
		next = max(next, s.end)
	}
	if next < end {
		gaps = append(gaps, Range{cluster.Shard, next, end})
	}
	return gaps
}

// ListAgain returns the files of this listing and of a new one. A listing is not atomic, so it can
// miss both a file that a prune writes meanwhile and those that it replaces. A prune merges a row
// only once, so rows that two listings lack are really missing.
func (r *Rows) ListAgain(ctx context.Context) (*Rows, error) {
	names, err := r.store.List(ctx)
	for _, f := range r.files {
		names = append(names, f.Name)
	}
	slices.Sort(names)
	return newRows(r.store, slices.Compact(names)), err
}
