package restore

import (
	"sync/atomic"

	"raftbank/internal/core/ledger"
)

// Progress is called periodically with the number of rows processed so far and their total. It may
// be called from several goroutines at once.
type Progress func(done, of uint64)

// meter counts the rows that have been processed.
type meter struct {
	report Progress // may be nil
	done   atomic.Uint64
	total  uint64 // changes only while no rows are read
}

// of returns a source whose rows count as progress.
func (m *meter) of(rows source) source {
	if m.report == nil {
		return rows
	}
	return func(shard int, from, to uint64, each func(raw []byte) error) error {
		return rows(shard, from, to, func(raw []byte) error {
			m.report(m.done.Add(uint64(len(raw)/ledger.RowSize)), m.total)
			return each(raw)
		})
	}
}
