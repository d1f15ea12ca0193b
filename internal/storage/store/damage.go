package store

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/platform"
)

// BlockRows is the number of rows in a block, the unit in which history is verified and repaired.
const BlockRows = blockRows

// RowRange is the rows of the history from position First up to, but not including, End.
type RowRange struct{ First, End uint64 }

func blockRange(first, end uint64) RowRange { return RowRange{first * blockRows, end * blockRows} }

// blocks returns the blocks that have rows of the range, among the first limit blocks.
func (r RowRange) blocks(limit uint64) (first, end uint64) {
	return r.First / blockRows, (min(r.End, limit*blockRows) + blockRows - 1) / blockRows
}

// HistoryDamage is the error of a block of history that is wrong, missing or unreadable. Unlike any
// other datadir.ErrDamaged, it can be repaired with another replica's rows: see Store.Repair.
type HistoryDamage struct {
	File  string
	Rows  RowRange
	Cause error
}

var (
	errChecksum = errors.New("wrong checksum or block number")
	errTooShort = errors.New("the file is too short")
)

// Error names the file and the rows.
func (e *HistoryDamage) Error() string { return datadir.DamageText(e.Unwrap()) }

// Unwrap returns a datadir.ErrDamaged.
func (e *HistoryDamage) Unwrap() error {
	return datadir.DamagedAt("%s is damaged: rows %d to %d cannot be read (%v)", e.File, e.Rows.First, e.Rows.End-1, e.Cause)
}

// AsHistoryDamage returns the HistoryDamage in an error, or in the value of a recovered panic.
func AsHistoryDamage(v any) (*HistoryDamage, bool) {
	err, _ := v.(error)
	if err == nil {
		return nil, false
	}
	var damage *HistoryDamage
	ok := errors.As(err, &damage)
	return damage, ok
}

func isHistoryDamage(err error) bool {
	_, ok := AsHistoryDamage(err)
	return ok
}

// Damage returns the rows that are known to be damaged, in ascending order. Every failed read adds
// to them, on whatever goroutine. They are not stored: after a restart they must be found again.
func (s *Store) Damage() []RowRange { return s.history.damage.list() }

// Suspect adds rows to Damage without reading them, as far as they are in files.
func (s *Store) Suspect(rows RowRange) {
	s.history.damage.add(blockRange(rows.blocks(s.history.firstUnwritten())))
}

func (h *History) damagedBlock(n uint64, cause error) error {
	return &HistoryDamage{File: h.fileName(n / h.fileBlocks), Rows: blockRange(n, n+1), Cause: cause}
}

// readAt fills b from the file of block n. Missing bytes and unreadable sectors are damage.
func (h *History) readAt(f io.ReaderAt, n uint64, b []byte, offset int64) error {
	read := h.reads.Begin()
	got, err := f.ReadAt(b, offset)
	read.End()
	switch {
	case got == len(b):
		return nil
	case err == nil || errors.Is(err, io.EOF):
		return h.damagedBlock(n, errTooShort)
	case platform.IsUnreadable(err):
		return h.damagedBlock(n, platform.ErrUnreadable)
	}
	return fmt.Errorf("read %s, block %d: %w (this server must stop)", historyFiles.Name(n/h.fileBlocks), n%h.fileBlocks, err)
}

// damageSet has the known damage of a history, and counts its repairs. Any goroutine may use it.
type damageSet struct {
	used atomic.Bool // set by the first damage; until then, reads take no lock

	mu     sync.Mutex // guards the fields below
	ranges []RowRange // ascending, with gaps between them

	repairedBlocks, repairedHeaders uint64
}

// touching returns the indexes of the ranges that overlap or adjoin r.
func (d *damageSet) touching(r RowRange) (from, to int) {
	from = sort.Search(len(d.ranges), func(i int) bool { return d.ranges[i].End >= r.First })
	to = sort.Search(len(d.ranges), func(i int) bool { return d.ranges[i].First > r.End })
	return from, to
}

func (d *damageSet) add(r RowRange) {
	if r.First >= r.End {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.used.Store(true)
	from, to := d.touching(r)
	if from < to {
		r = RowRange{min(r.First, d.ranges[from].First), max(r.End, d.ranges[to-1].End)}
	}
	d.ranges = slices.Replace(d.ranges, from, to, r)
}

func (d *damageSet) remove(r RowRange) {
	if !d.used.Load() {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	from, to := d.touching(r)
	if from == to {
		return
	}
	var rest []RowRange
	if first := d.ranges[from].First; first < r.First {
		rest = append(rest, RowRange{first, r.First})
	}
	if end := d.ranges[to-1].End; end > r.End {
		rest = append(rest, RowRange{r.End, end})
	}
	d.ranges = slices.Replace(d.ranges, from, to, rest...)
}

func (d *damageSet) overlaps(r RowRange) bool {
	if !d.used.Load() {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	i := sort.Search(len(d.ranges), func(i int) bool { return d.ranges[i].End > r.First })
	return i < len(d.ranges) && d.ranges[i].First < r.End
}

func (d *damageSet) list() []RowRange {
	d.mu.Lock()
	defer d.mu.Unlock()
	return append([]RowRange(nil), d.ranges...)
}

func (d *damageSet) countRepairs(blocks, headers int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.repairedBlocks += uint64(blocks)
	d.repairedHeaders += uint64(headers)
}

func (d *damageSet) addMetrics(figures map[string]uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var rows uint64
	for _, r := range d.ranges {
		rows += r.End - r.First
	}
	figures["history_blocks_damaged"] = rows / blockRows
	figures["history_blocks_repaired"] = d.repairedBlocks
	figures["history_headers_repaired"] = d.repairedHeaders
}
