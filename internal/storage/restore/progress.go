package restore

import "raftbank/internal/core/ledger"

// Progress is called periodically with the number of rows processed so far and their total. It may
// be called from several goroutines at once.
type Progress func(done, of uint64)

// withProgress returns a source whose rows count as progress.
func (b *books) withProgress(rows source) source {
	if b.progress == nil {
		return rows
	}
	return func(shard int, from, to uint64, each func(raw []byte) error) error {
		return rows(shard, from, to, func(raw []byte) error {
			b.progress(b.done.Add(uint64(len(raw)/ledger.RowSize)), b.total)
			return each(raw)
		})
	}
}
