package search

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
)

func (b *testBank) expect(q serverapi.SearchQuery, want ...uint64) {
	b.Helper()
	require.Equal(b, want, b.search(q), "%+v", q)
}

// TestSearchAgreesWithAList compares searches with a plain list of the payments, across segments,
// spans and restarts.
func TestSearchAgreesWithAList(t *testing.T) {
	type payment struct {
		row         uint64
		timeNs      int64
		from, to    shard.Account
		word, order string
	}
	b, random := newTestBank(t), rand.New(rand.NewPCG(1, 2))
	accounts := []shard.Account{mia, books, noah, 5, 5 + numberLists, shard.Fees}

	// Make random payments, and list them.
	var all []payment
	for i := range 3000 {
		pick := random.Perm(len(accounts))
		p := payment{from: accounts[pick[0]], to: accounts[pick[1]], word: []string{"book", "book", "book", "cake", ""}[random.IntN(5)]}
		text := ""
		if p.word != "" {
			p.order = fmt.Sprint(random.IntN(500))
			text = fmt.Sprintf(`{"reference":"A %s, no. %s","metadata":{"order":"%s"}}`, p.word, p.order, p.order)
		}
		p.row = b.pay(text, leg{p.from, p.to, 1})
		p.timeNs = b.nowNs
		all = append(all, p)
		switch i {
		case 1000: // the next payment begins in one span and ends in the next
			b.skip(spanRows - 1 - b.history.Len())
		case 2000:
			b.catchUp()
			b.restart()
		}
	}
	slices.Reverse(all)

	// Each query takes a random set of filters from one payment.
	for range 150 {
		var q serverapi.SearchQuery
		like, filters := all[random.IntN(len(all))], random.Uint32()&random.Uint32()
		set := func(bit int) bool { return filters>>bit&1 != 0 }
		if set(0) {
			q.Text = like.word
		}
		if set(1) {
			q.Reference = like.order
		}
		if set(2) && like.order != "" {
			q.Metadata = map[string]string{"order": like.order}
		}
		if set(3) {
			q.Account = uint64(like.to)
		}
		if set(4) {
			q.Series, q.Accounts = books.Series(), []uint64{uint64(books)}
		}
		if set(5) || q.Text+q.Reference == "" && q.Account == 0 { // to keep the lists short
			q.FromNs, q.ToNs = like.timeNs-int64(200*time.Millisecond), like.timeNs
		}

		// The index must find what a scan of the list finds.
		var want []uint64
		for _, p := range all {
			touches := func(a shard.Account) bool { return p.from == a || p.to == a }
			if (q.Text == "" || p.word == q.Text) && (q.Reference == "" && q.Metadata == nil || p.order == like.order) &&
				(q.Account == 0 || touches(like.to)) && (q.Series == 0 || touches(books)) && q.Includes(p.timeNs) {
				want = append(want, p.row)
			}
		}
		b.expect(q, want...)
	}
}

func TestOnlyThePayersClusterListsAPayment(t *testing.T) {
	b := newTestBank(t)
	outgoing, commit := b.vote("night", leg{mia, hotel, 5})
	commit(b.nowNs)
	_, commit = b.vote("night", leg{hotel, mia, 5})
	commit(b.nowNs)
	b.write(ledger.Row{Kind: ledger.RowIntra, State: ledger.Aborted}, b.operation("night", leg{mia, noah, 5}))
	b.expect(serverapi.SearchQuery{Text: "night"}, outgoing)
	b.expect(serverapi.SearchQuery{Account: uint64(hotel)}, outgoing)
	b.expect(serverapi.SearchQuery{}, outgoing)
}

func TestAPeriodIncludesAnEarlierVoteThatCommittedInIt(t *testing.T) {
	b := newTestBank(t)
	late, commit := b.vote("night", leg{mia, hotel, 5})
	b.skip(5 * lateBlockRows)
	b.nowNs += int64(time.Hour)
	q := serverapi.SearchQuery{Text: "night", FromNs: b.nowNs}
	b.expect(q)
	b.oldestPrepared = late // the other shard may have voted in the period
	b.expect(q, late)
	commit(b.nowNs)
	b.oldestPrepared = b.history.Len()
	b.expect(q, late)
	b.flush()
	b.expect(q, late)
}

func TestAPeriodIncludesPaymentsThatARestoreWroteAfterItsEnd(t *testing.T) {
	b := newTestBank(t)
	survivor := b.pay("night", leg{mia, noah, 5})
	lostNs, restoreNs := b.nowNs+1, b.nowNs+int64(time.Hour)
	b.nowNs = restoreNs
	forced := b.write(ledger.Row{Kind: ledger.RowIntra, State: ledger.Committed, Reason: ledger.ReasonRestored, CommitNs: lostNs},
		b.operation("night", leg{mia, hotel, 5}))
	b.nowNs = restoreNs
	voted, commit := b.vote("night", leg{mia, hotel, 5})
	b.nowNs = restoreNs
	commit(lostNs)
	b.pay("night", leg{mia, noah, 5})
	b.expect(serverapi.SearchQuery{Text: "night", ToNs: lostNs + 1}, voted, forced, survivor)
}

func TestOtherMatchesAreNotRead(t *testing.T) {
	b := newTestBank(t)
	rare := b.pay("order 4711", leg{noah, 5, 1})
	for range 2000 {
		b.pay("order", leg{mia, books, 1})
	}
	b.catchUp()
	for _, q := range []serverapi.SearchQuery{{Text: "order 4711"}, {Text: "order", Series: noah.Series()}, {Account: uint64(noah)}} {
		b.history.reads = 0
		b.expect(q, rare)
		require.LessOrEqual(t, b.history.reads, 10, "rows read for %+v", q)
	}
}

// TestLongListsAreSearchedAndSwept uses posting lists that span several runs. A frequent word and a
// rare word share one list.
func TestLongListsAreSearchedAndSwept(t *testing.T) {
	b := newTestBank(t)
	b.options.MemoryBytes = 2 << 20
	b.restart()

	// Find a word that shares its list with "order".
	rare := "rare"
	for i := 0; wordTerm(hashWord(rare)).list() != wordTerm(hashWord("order")).list(); i++ {
		rare = fmt.Sprint("rare", i)
	}
	var orders, rares, ofNoah []uint64
	for i := range 6000 {
		switch {
		case i%500 == 7:
			rares = append(rares, b.pay(rare, leg{mia, books, 1}))
		case i%100 == 1:
			ofNoah = append(ofNoah, b.pay("order, order", leg{mia, noah, 1}))
			orders = append(orders, ofNoah[len(ofNoah)-1])
		default:
			orders = append(orders, b.pay("order", leg{mia, books, 1}))
		}
	}
	for _, rows := range [][]uint64{orders, rares, ofNoah} {
		slices.Reverse(rows)
	}
	check := func() {
		t.Helper()
		b.expect(serverapi.SearchQuery{Text: "order"}, orders...)
		b.expect(serverapi.SearchQuery{Text: "order", Series: noah.Series()}, ofNoah...)
		b.history.reads = 0
		b.expect(serverapi.SearchQuery{Text: rare}, rares...)
		require.LessOrEqual(t, b.history.reads, 5*len(rares))
	}

	// The searches work in memory and on disk.
	check()
	require.GreaterOrEqual(t, len(b.index.open.full[wordTerm(hashWord(rare)).list()]), 2, "the list does not have several runs")
	b.flush()
	check()

	// They also work after three payments are erased and swept.
	erased := []uint64{orders[3000], rares[5], ofNoah[20]}
	for _, row := range erased {
		b.erase(row)
	}
	b.flush()
	require.NoError(t, b.index.db.sweep(t.Context()))
	isErased := func(row uint64) bool { return slices.Contains(erased, row) }
	orders, rares, ofNoah = slices.DeleteFunc(orders, isErased), slices.DeleteFunc(rares, isErased), slices.DeleteFunc(ofNoah, isErased)
	check()

	// No list of words on disk has the erased rows any more.
	err := b.index.db.scan(name("f").prefix(0), listName(seriesLists).prefix(0), func(key, value []byte) error {
		for offset := range storedRun(key, value).postings(key[4] == listKind) {
			if isErased(uint64(offset)) {
				return fmt.Errorf("key %x still has the erased row %d", key, offset)
			}
		}
		return nil
	})
	require.NoError(t, err)
}

func TestAnOwnersSearchThatRunsOutOfTimeStopsAtOneOfItsRows(t *testing.T) {
	b := newTestBank(t)
	var own []uint64
	for range 500 {
		own = append(own, b.pay("cake", leg{noah, 5, 1}))
		b.pay("secret", leg{mia, books, 1})
	}
	b.catchUp()
	var set rowSet
	s := b.index.snapshot(b.state.Archive(), func(s *snapshot, recent []*segment) {
		set = lookup{s, recent, time.Time{}}.candidates(newMatcher(&serverapi.SearchQuery{Text: "secret", Series: noah.Series()}, nil))
	})
	defer s.release()
	require.Contains(t, own, set.seek(b.history.Len(), 0)-1)
}

// tables returns the names and contents of the index's tables.
func (b *testBank) tables() map[string][]byte {
	fs, tables := b.options.FS, map[string][]byte{}
	names, _ := fs.List(b.options.Dir)
	for _, name := range names {
		if f, err := fs.Open(fs.PathJoin(b.options.Dir, name)); err == nil && strings.HasSuffix(name, ".sst") {
			tables[fs.PathJoin(b.options.Dir, name)], _ = io.ReadAll(f)
		}
	}
	return tables
}

func TestErasedWordsAreHiddenAtOnceAndThenLeaveTheDisk(t *testing.T) {
	b := newTestBank(t)
	erased, kept := b.pay("Zacharias order", leg{mia, books, 1}), b.pay("Noah order", leg{mia, books, 1})
	onDisk := func() bool {
		b.restart() // which waits for the deletion of old files
		b.catchUp()
		for _, content := range b.tables() {
			if bytes.Contains(content, binary.LittleEndian.AppendUint16([]byte{byte(erased)}, wordTerm(hashWord("zacharias")).tag())) {
				return true
			}
		}
		return false
	}

	// Searches miss the erased word at once, although it is still on disk.
	b.flush()
	b.erase(erased)
	b.expect(serverapi.SearchQuery{Text: "Zacharias"})
	b.flush()
	require.True(t, onDisk(), "the test does not find the word on disk before the sweep")

	// The sweep removes it, and keeps other words and the accounts.
	err := b.index.db.sweep(t.Context())
	require.NoError(t, err)
	require.False(t, onDisk())
	b.expect(serverapi.SearchQuery{Text: "order"}, kept)
	b.expect(serverapi.SearchQuery{Account: uint64(mia)}, kept, erased)
}

func TestDamagedOrMismatchedIndexIsRebuilt(t *testing.T) {
	overwrite := func(b *testBank, name string, content []byte) {
		f, _ := b.options.FS.Create(name, vfs.WriteCategoryUnspecified)
		_, _ = f.Write(content)
		_ = f.Close()
	}
	replace := func(rowsAfter uint64) func(*testBank, uint64) uint64 {
		return func(b *testBank, _ uint64) uint64 {
			b.found()
			row := b.pay("4711", leg{mia, books, 1})
			b.skip(rowsAfter)
			return row
		}
	}
	for name, damage := range map[string]func(b *testBank, row uint64) (want uint64){
		"missing": func(b *testBank, row uint64) uint64 { _ = b.options.FS.RemoveAll(b.options.Dir); return row },
		"truncated": func(b *testBank, row uint64) uint64 {
			for name, content := range b.tables() {
				overwrite(b, name, content[:len(content)/2])
			}
			return row
		},
		"corrupt": func(b *testBank, row uint64) uint64 {
			for name, content := range b.tables() {
				content[5] ^= 1
				overwrite(b, name, content)
			}
			return row
		},
		"longer history":  replace(100),
		"shorter history": replace(1),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newTestBank(t)
			b.skip(20)
			row := b.pay("4711", leg{mia, books, 1})
			b.flush()
			b.index.Close()
			row = damage(b, row)
			b.index = Open(b.options)
			b.expect(serverapi.SearchQuery{Text: "4711"}, row)
		})
	}
}

func TestAHistoryThatIsStillReplayedKeepsTheIndex(t *testing.T) {
	b := newTestBank(t)
	b.skip(20)
	b.pay("4711", leg{mia, books, 1})
	b.flush()
	b.restart()
	b.catchUp()
	db, length := b.index.db, b.history.length
	b.index.verified, b.history.length = false, 10
	b.index.Update(b.state.Archive())
	b.history.length = length
	b.catchUp()
	require.Same(t, db, b.index.db, "the index was rebuilt")
}

func TestAFullDiskMakesTheIndexLag(t *testing.T) {
	b := newTestBank(t)
	b.catchUp()
	b.index.SetDiskFull(true)
	for range 20 * chunkRows {
		b.pay("", leg{mia, books, 1})
	}
	row, last := b.pay("4711", leg{mia, books, 1}), b.pay("", leg{mia, books, 1})

	// The index writes no table, and marks its answers as behind.
	a := b.state.Archive()
	m := b.index.Search(a, &serverapi.SearchQuery{Text: "4711", Limit: 1}, nil, a.Len())
	require.True(t, m.Behind)
	require.Empty(t, b.tables())
	totals := b.index.Totals(a, &serverapi.TotalsQuery{Bounds: []int64{startNs, startNs + quarterNs}})
	require.True(t, totals.Behind, "the totals are not marked as behind")

	// A query for the newest payment needs no index.
	m = b.index.Search(a, &serverapi.SearchQuery{Limit: 1}, nil, a.Len())
	require.False(t, m.Behind)
	require.Len(t, m.Found, 1)
	require.Equal(t, last, m.Found[0].Row.Position)

	// The index catches up when there is space again.
	b.index.SetDiskFull(false)
	b.expect(serverapi.SearchQuery{Text: "4711"}, row)
}

func TestAFailedWriteRebuildsTheIndex(t *testing.T) {
	b := newTestBank(t)
	var failures atomic.Int32
	b.options.FS = errorfs.Wrap(b.options.FS, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWrite && strings.HasSuffix(op.Path, ".sst") && failures.Add(1) <= 3 {
			return syscall.ENOSPC
		}
		return nil
	}))
	b.restart()
	row := b.pay("4711", leg{mia, books, 1})
	for range 10 * chunkRows {
		b.pay("", leg{mia, books, 1})
	}
	b.expect(serverapi.SearchQuery{Text: "4711"}, row)
	require.Greater(t, failures.Load(), int32(3))
}
