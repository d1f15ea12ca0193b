package search

import (
	"io"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/serverapi"
	"raftbank/internal/storage/scrub"
)

// flip changes one bit, in place, of each file whose name contains a text.
func (b *testBank) flip(text string, offset func(size int) int) {
	fs := b.options.FS
	names, _ := fs.List(b.options.Dir)
	for _, name := range names {
		// Pebble's marker files are empty, so they have no bit to flip.
		if !strings.Contains(name, text) || strings.HasPrefix(name, "marker") {
			continue
		}
		f, err := fs.OpenReadWrite(fs.PathJoin(b.options.Dir, name), vfs.WriteCategoryUnspecified)
		require.NoError(b, err)
		content, _ := io.ReadAll(f)
		at := offset(len(content))
		_, _ = f.WriteAt([]byte{content[at] ^ 1}, int64(at))
		_ = f.Close()
	}
}

// awaitRebuild returns once the index has another database.
func (b *testBank) awaitRebuild(old *database) {
	for x := b.index; ; {
		x.mu.Lock()
		db, changed := x.db, x.changed
		x.mu.Unlock()
		if db != nil && db != old {
			return
		}
		<-changed
	}
}

func TestDamageWhileRunningRebuildsTheIndex(t *testing.T) {
	for name, finds := range map[string]func(*testBank) bool{
		"query": func(b *testBank) bool {
			a := b.state.Archive()
			return b.index.Search(a, &serverapi.SearchQuery{Text: "4711", Limit: 9}, nil, a.Len()).Behind
		},
		"compaction": func(b *testBank) bool {
			db := tables{b.index}.acquire()
			defer db.users.Done()
			return db.mergeSpan(b.Context(), 0) != nil
		},
		"scrub": func(b *testBank) bool {
			end, _, _ := b.index.Tables().Size()
			r, _ := b.index.Tables().Verify(scrub.Span{To: end}, 0)
			return r.Damage != ""
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newTestBank(t)
			first := b.pay("4711", leg{mia, books, 1})
			b.flush()
			second := b.pay("4711", leg{mia, books, 1})
			b.flush()

			// Damage the tables of a running index. It notices, and is rebuilt with both payments.
			old := b.index.db
			b.flip(".sst", func(int) int { return 5 })
			require.True(t, finds(b), "the damage was not noticed")
			b.awaitRebuild(old)
			b.expect(serverapi.SearchQuery{Text: "4711"}, second, first)
		})
	}
}

func TestDamageToAnyKindOfFileIsSurvivedAtStart(t *testing.T) {
	for _, name := range []string{"MANIFEST", "OPTIONS", ".sst"} {
		for third := range 4 {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				b := newTestBank(t)
				row := b.pay("4711", leg{mia, books, 1})
				b.flush()
				b.index.Close()
				b.flip(name, func(size int) int { return (size - 1) * third / 3 })
				b.index = Open(b.options)
				b.expect(serverapi.SearchQuery{Text: "4711"}, row)
			})
		}
	}
}

func TestABadHistoryBlockCountsNoPaymentTwice(t *testing.T) {
	b := newTestBank(t)
	old := b.pay("secret", leg{mia, books, 1})
	b.catchUp()
	row := b.pay("4711", leg{mia, books, 10})
	b.erase(old) // makes the indexer read the old payment

	// The indexer fails twice at the damaged row.
	b.history.damaged = true
	for range 2 {
		func() {
			defer func() { _ = recover() }()
			b.catchUp()
			t.Error("the indexer did not read the damaged row")
		}()
	}

	// After the repair, each payment counts once.
	b.history.damaged = false
	b.expect(serverapi.SearchQuery{Text: "4711"}, row)
	got := b.index.Totals(b.state.Archive(), &serverapi.TotalsQuery{Bounds: []int64{startNs, startNs + quarterNs}})
	require.Len(t, got.Totals, 1)
	require.Equal(t, "11", got.Totals[0].Paid)
}
