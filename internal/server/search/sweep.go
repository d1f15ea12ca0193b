package search

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"raftbank/internal/support/codec"
)

// Erased text is never found, because hits are checked against their rows. A sweep also removes the
// hashes of its words from the disk. The history no longer has those words, so the sweep cannot
// look them up. It reads all word lists of the span, and drops the postings of the erased rows.
const (
	// erasureDelay is how long an erasure waits in the open segment before the segment is written.
	erasureDelay = time.Minute
	// sweepInterval is the time between sweeps. It lets one rewrite of a span serve many erasures.
	sweepInterval = 4 * time.Minute
	// sweepBatchBytes limits the memory of a sweep.
	sweepBatchBytes = 1 << 20
)

func (x *Index) sweepRegularly(ctx context.Context, db *database) error {
	for wait := erasureDelay; ; wait = sweepInterval {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		}
		if x.diskFull.Load() {
			continue
		}
		if err := db.sweep(ctx); err != nil {
			return err
		}
	}
}

// sweep removes the word postings of all rows that the database lists as erased. It can be repeated
// after a crash.
func (d *database) sweep(ctx context.Context) error {
	stored, err := d.progress()
	if err != nil {
		return err
	}
	erased, done := map[uint64][]uint64{}, d.pebble.NewBatch() // offsets by span
	for span := range stored.rows/spanRows + 1 {
		err := d.scan(erasuresName.prefix(span), erasuresName.key(span, spanRows), func(key, value []byte) error {
			for r := codec.NewReader(value); r.Len() > 0 && r.Err() == nil; {
				row := r.Uvarint()
				erased[row/spanRows] = append(erased[row/spanRows], row%spanRows)
			}
			return done.Delete(key, nil)
		})
		if err != nil {
			return err
		}
	}
	if done.Empty() {
		return done.Close()
	}
	for span, offsets := range erased {
		slices.Sort(offsets)
		if err := d.sweepSpan(ctx, span, offsets); err != nil {
			return err
		}
	}
	return d.commit(ctx, done)
}

// sweepSpan removes the word postings of the rows at the given offsets, which must be sorted.
func (d *database) sweepSpan(ctx context.Context, span uint64, offsets []uint64) error {
	from, to := name([]byte{frequentKind}).prefix(span), listName(seriesLists).prefix(span)
	batch := d.pebble.NewBatch()
	var kept run
	err := d.scan(from, to, func(key, value []byte) (err error) {
		stored := storedRun(key, value)
		tagged := key[4] == listKind
		changed := false
		kept = run{data: kept.data[:0], first: stored.first, last: stored.first}
		for offset, tag := range stored.postings(tagged) {
			if _, erased := slices.BinarySearch(offsets, uint64(offset)); erased {
				changed = true
			} else {
				kept.add(offset, tag, tagged)
			}
		}
		if len(kept.data) == 0 {
			err = batch.Delete(key, nil)
		} else if changed {
			err = batch.Set(key, kept.data, nil)
		}
		if err == nil && batch.Len() >= sweepBatchBytes {
			err, batch = d.commit(ctx, batch), d.pebble.NewBatch()
		}
		return errors.Join(err, ctx.Err())
	})
	if err == nil {
		err = d.commit(ctx, batch)
	}
	if err != nil {
		return err
	}
	return d.pebble.Compact(ctx, from, to, false) // only a compaction removes the old values from the files
}

// scan passes every key in [from, to) and its value to the callback, until that returns an error.
func (d *database) scan(from, to []byte, each func(key, value []byte) error) error {
	it, err := d.pebble.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: to})
	if err != nil {
		return err
	}
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		err = each(it.Key(), it.Value())
	}
	return errors.Join(err, it.Close())
}
