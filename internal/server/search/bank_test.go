package search

import (
	"encoding/binary"
	"log/slog"
	"math"
	"sort"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

// startNs is the time of a test history's first row.
var startNs = time.Date(2026, 12, 21, 0, 0, 0, 0, time.UTC).UnixNano()

// history is a ledger.History into which a test writes rows directly. It can skip millions of rows
// without storing them.
type history struct {
	positions []uint64 // the position of each stored row
	rows      [][ledger.RowSize]byte
	length    uint64
	reads     int           // calls of Read
	damaged   bool          // Read panics
	rawTime   time.Duration // how long a call of Raw takes
}

func (h *history) Len() uint64 { return h.length }

func (h *history) Append(r *ledger.Row) uint64 {
	h.positions, h.rows = append(h.positions, h.length), append(h.rows, [ledger.RowSize]byte{})
	r.Encode(h.rows[len(h.rows)-1][:])
	h.length++
	return h.length - 1
}

// find returns the stored row at or before a position. The skipped rows repeat it.
func (h *history) find(position uint64) int {
	return sort.Search(len(h.positions), func(i int) bool { return h.positions[i] > position }) - 1
}

func (h *history) Raw(b []byte, position uint64, n int) []byte {
	if h.rawTime > 0 {
		<-time.After(h.rawTime)
	}
	for i, end := h.find(position), position+uint64(n); position < end; position++ {
		if i+1 < len(h.positions) && h.positions[i+1] == position {
			i++
		}
		b = append(b, h.rows[i][:]...)
	}
	return b
}

func (h *history) Read(position uint64, r *ledger.Row) {
	if h.damaged {
		panic("damaged")
	}
	if err := r.Decode(h.rows[h.find(position)][:]); err != nil {
		panic(err)
	}
	r.Position = position
	h.reads++
}

func (h *history) EraseText(positions []uint64) {
	for _, p := range positions {
		ledger.EraseRow(h.rows[h.find(p)][:])
	}
}

// testBank is the first of two shards, with a search index in memory.
type testBank struct {
	testing.TB
	history history
	state   *ledger.State
	nowNs   int64
	ids     uint64
	options Options
	index   *Index

	oldestPrepared uint64 // the row of the oldest prepared vote, which is passed to searches
}

// Accounts of the first shard, where mia and books share a series, and of the second.
var (
	mia, books = shard.InSeries(7, 1), shard.InSeries(7, 2)
	noah       = shard.InSeries(9, 1)
	hotel      = shard.InSeries(4000, 1)
	eur, _     = shard.ParseCurrency("EUR")
)

func newTestBank(t testing.TB) *testBank {
	b := &testBank{TB: t, nowNs: startNs, oldestPrepared: math.MaxUint64}
	b.options = Options{FS: vfs.NewMem(), Dir: "search", Identity: []byte("one"), MemoryBytes: 256 << 10, Logger: slog.New(slog.DiscardHandler)}
	b.found()
	b.index = Open(b.options)
	t.Cleanup(func() { b.index.Close() })
	return b
}

// found starts a new history.
func (b *testBank) found() {
	topology := shard.Topology{Clusters: []shard.Cluster{
		{Shard: 1, Range: shard.Range{First: 1, Last: 2000}}, {Shard: 2, Range: shard.Range{First: 2001, Last: 4000}},
	}}
	b.history = history{}
	b.state = ledger.NewOn(1, &b.history, nil)
	b.state.Apply(1, 1, &ledger.Entry{TimeNs: b.nowNs, Commands: []ledger.Command{{Kind: ledger.CmdGenesis, Genesis: &ledger.Genesis{
		Shard: 1, Map: topology.Map(), Members: []uint64{1<<32 | 1}, BankAccounts: 3,
	}}}})
}

func (b *testBank) restart() {
	b.index.Close()
	b.index = Open(b.options)
}

// leg is a part of a payment in EUR.
type leg struct {
	from, to shard.Account
	amount   uint64
}

func (b *testBank) operation(text string, legs ...leg) (op ledger.Operation) {
	var id ledger.TransferID
	b.ids++
	binary.BigEndian.PutUint64(id[8:], b.ids)
	for _, l := range legs {
		op = append(op, ledger.Transfer{ID: id, Debit: l.from, Credit: l.to, Amount: ledger.Units(l.amount), Currency: eur}.Record())
	}
	return op.WithText(text)
}

// write appends the rows of an operation, a millisecond after the previous ones.
func (b *testBank) write(r ledger.Row, op ledger.Operation) (first uint64) {
	first, b.nowNs = b.history.Len(), b.nowNs+int64(time.Millisecond)
	r.TimeNs, r.Digest = b.nowNs, op.Digest()
	for i := range op {
		r.Record, r.Continuation = op[i], i > 0
		b.history.Append(&r)
	}
	return first
}

// pay commits a payment within the shard, and returns its first row.
func (b *testBank) pay(text string, legs ...leg) uint64 {
	return b.write(ledger.Row{Kind: ledger.RowIntra, State: ledger.Committed}, b.operation(text, legs...))
}

// vote prepares a payment with the other shard. commit finishes it.
func (b *testBank) vote(text string, legs ...leg) (row uint64, commit func(commitNs int64)) {
	op := b.operation(text, legs...)
	row = b.write(ledger.Row{Kind: ledger.RowPrepare, State: ledger.Prepared}, op)
	return row, func(commitNs int64) {
		b.write(ledger.Row{Kind: ledger.RowCommit, State: ledger.Committed, Prev: row + 1, CommitNs: commitNs}, op.Parts())
	}
}

// skip adds n rows that are not payments.
func (b *testBank) skip(n uint64) {
	b.write(ledger.Row{Kind: ledger.RowSet, State: ledger.Committed}, ledger.Operation{ledger.Transfer{Credit: mia}.Record()})
	b.history.length += n - 1
}

// erase erases the text of the payment at a row.
func (b *testBank) erase(row uint64) {
	var r ledger.Row
	b.history.Read(row, &r)
	op := b.state.OperationOf(&r)
	parts := len(op.Parts())
	erasure := ledger.Transfer{ID: op.ID(), UserData: row + uint64(parts), Amount: ledger.Units(uint64(len(op) - parts))}
	b.write(ledger.Row{Kind: ledger.RowErase, State: ledger.Committed}, ledger.Operation{erasure.Record()})
	b.history.EraseText(ledger.ErasedBy(b.history.rows[len(b.history.rows)-1][:]))
}

// catchUp indexes all rows, however long that takes.
func (b *testBank) catchUp() {
	for a := b.state.Archive(); ; {
		more, blocked := b.index.step(a, true)
		if !more {
			return
		}
		if blocked != nil {
			<-blocked
		}
	}
}

// flush writes all rows to the database.
func (b *testBank) flush() {
	b.catchUp()
	for x, sealed := b.index, false; ; {
		x.mu.Lock()
		sealed = sealed || x.open.first == x.open.end.rows || x.seal()
		writing, changed := x.sealed != nil, x.changed
		x.mu.Unlock()
		if !writing {
			return
		}
		<-changed
	}
}

// search returns the first rows of all matches, which it reads in small pages.
func (b *testBank) search(q serverapi.SearchQuery) (rows []uint64) {
	b.Helper()
	b.catchUp()
	for q.Limit = 7; ; {
		m := b.index.Search(b.state.Archive(), &q, nil, min(b.history.Len(), b.oldestPrepared))
		require.False(b, m.Behind, "%+v: the index is behind", q)
		for i := range m.Found {
			rows = append(rows, m.Found[i].Row.Position)
		}
		q.Before = m.Next
		if m.Next == 0 {
			return rows
		}
	}
}
