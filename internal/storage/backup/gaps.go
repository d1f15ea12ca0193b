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

// ListAgain lists the store again, and returns the union of both listings. A listing is not atomic:
// if a prune merges files at the same time, it can miss both the merged file and the files that
// this replaces. A prune merges a row only once, so rows that are in neither listing are really
// missing.
func (r *Rows) ListAgain(ctx context.Context) (*Rows, error) {
	names, err := r.store.List(ctx)
	for _, f := range r.files {
		names = append(names, f.Name)
	}
	slices.Sort(names)
	return newRows(r.store, slices.Compact(names)), err
}
