package store

import "raftbank/internal/storage/scrub"

// scrubName is the scrub's file. It is in the generation's directory, because its record of what
// has been verified does not apply to the files of a newly fetched checkpoint.
const scrubName = "SCRUB"

// Scrubber returns a scrubber that continues where the last one of this store has stopped.
func (s *Store) Scrubber(o scrub.Options) *scrub.Scrubber {
	return scrub.Open(s.dir, s.inDir(scrubName), o)
}

// ScrubSources returns the history and the id index for one step of the scrub, which must end before
// Close. Damaged history shows in Damage.
func (s *Store) ScrubSources() (sources scrub.Sources) {
	sources[scrub.History] = historySource{s.Checker()}
	if t, ok := s.table.(*pebbleTable); ok {
		sources[scrub.IDIndex] = scrub.Tables{DB: t.db, FS: s.dir.FS(), Dir: t.path}
		sources[scrub.IndexManifest] = t.files
	}
	return sources
}

// DamagedBlocks returns the numbers of the first blocks of Damage, up to a limit.
func (s *Store) DamagedBlocks(limit int) (blocks []uint64) {
	for _, r := range s.Damage() {
		for row := r.First; row < r.End && len(blocks) < limit; row += blockRows {
			blocks = append(blocks, row/blockRows)
		}
	}
	return blocks
}

// historySource is a scrub.Source whose units are blocks. Their size counts as if they were not packed.
type historySource struct{ checker *Checker }

// Size implements scrub.Source.
func (h historySource) Size() (end, bytes uint64, err error) {
	end = h.checker.Rows() / blockRows
	return end, end * historyBlock, nil
}

// Verify implements scrub.Source.
func (h historySource) Verify(s scrub.Span, budget uint64) (scrub.Result, error) {
	if s.From*blockRows >= h.checker.Rows() { // after a restart, the log writes these blocks again
		return scrub.Result{Next: s.To}, nil
	}
	blocks := min(max(1, budget/historyBlock), s.To-s.From)
	checked, err := h.checker.Check(s.From*blockRows, int(blocks))
	return scrub.Result{Next: checked.Next / blockRows, Bytes: checked.Bytes, Headers: checked.Headers}, err
}
