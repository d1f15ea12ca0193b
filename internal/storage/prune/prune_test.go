package prune

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/proof"
	"raftbank/internal/storage/restore"
)

// memory is a store that can fail.
type memory struct {
	mu    sync.Mutex
	files map[string][]byte
	// after is called when an operation has taken effect. Once it has returned an error, the store
	// is dead, as for a killed process.
	after func(operation, name string) error
	dead  error
}

func load(from backup.Store) *memory {
	m := &memory{files: map[string][]byte{}}
	for _, name := range must(from.List(context.Background())) {
		f := must(from.Open(context.Background(), name))
		m.files[name] = must(io.ReadAll(f))
		check(f.Close())
	}
	return m
}

func (m *memory) do(operation, name string, effect func()) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dead == nil {
		effect()
		if m.after != nil {
			m.dead = m.after(operation, name)
		}
	}
	return m.dead
}

func (m *memory) String() string { return "memory" }

func (m *memory) List(context.Context) (names []string, err error) {
	err = m.do("list", "", func() { names = slices.Collect(maps.Keys(m.files)) })
	return names, err
}

func (m *memory) Open(_ context.Context, name string) (io.ReadCloser, error) {
	var data []byte
	if err := m.do("open", name, func() { data = m.files[name] }); err != nil {
		return nil, err
	} else if data == nil {
		return nil, fs.ErrNotExist
	}
	return io.NopCloser(bytes.NewReader(data)), nil
}

func (m *memory) Remove(_ context.Context, name string) error {
	return m.do("remove", name, func() { delete(m.files, name) })
}

func (m *memory) Create(context.Context) (backup.Draft, error) { return &memoryDraft{to: m}, nil }

type memoryDraft struct {
	bytes.Buffer
	to *memory
}

func (d *memoryDraft) Commit(_ context.Context, name string) error {
	return d.to.do("commit", name, func() { d.to.files[name] = d.Bytes() })
}

func (d *memoryDraft) Discard() error { return nil }

// words returns the planted words that any file of a store contains, whatever its name.
func words(s backup.Store) string {
	var all []byte
	z := must(zstd.NewReader(nil))
	defer z.Close()
	for _, data := range load(s).files {
		all, _ = z.DecodeAll(data, append(all, data...)) // not every file is compressed
	}
	planted := []string{"Aardvark", "Beaver", "Cheetah", "Dolphin", "Elephant", "Flamingo", "Giraffe", "owner"}
	return strings.Join(slices.DeleteFunc(planted, func(w string) bool { return !bytes.Contains(all, []byte(w)) }), " ")
}

const (
	allWords  = "Aardvark Beaver Cheetah Dolphin Elephant Flamingo Giraffe owner"
	keptWords = "Beaver Flamingo Giraffe owner"
)

// story returns a bank with five backups, a split, and erasures of text that was copied before.
func story(t *testing.T) *bank {
	b := newBank(t)
	b.pay(testPayment{id: 1, from: 1, amount: 1, text: strings.Repeat("Aardvark ", 20)})
	b.pay(testPayment{id: 2, from: 3, amount: 1, text: "Beaver"})
	moving := b.open(`{"a":"Cheetah"}`, 3)
	b.backUp()
	staying := b.open(`{"a":"Dolphin"}`, 2)
	b.backUp()
	b.split()
	b.pay(testPayment{id: 3, from: 600, amount: 1, text: "Elephant"})
	b.pay(testPayment{id: 4, from: 5, amount: 1, text: "Flamingo"}) // at the same row positions, but on the parent
	b.backUp()
	b.change(1, ledger.EraseText(ledger.TransferID{15: 1}))
	b.change(3, ledger.EraseText(ledger.TransferID{15: 3}))
	b.backUp()
	b.change(3, ledger.Settings{Account: moving, Version: 1, SetsMetadata: true, Metadata: `{"a":"Giraffe"}`}.Change())
	b.change(2, ledger.Settings{Account: staying, Version: 1, SetsMetadata: true}.Change())
	b.backUp()
	wantWords(t, b.store, allWords)
	return b
}

func wantWords(t *testing.T, s backup.Store, want string) {
	t.Helper()
	require.Equal(t, want, words(s))
}

func run(s backup.Store, o Options) (Result, error) {
	points, err := backup.Points(context.Background(), s)
	if err != nil {
		return Result{}, err
	}
	o.Now = epoch.AddDate(1, 0, 0)
	return Run(context.Background(), s, points, o)
}

// wantValid verifies every backup of a store, and returns them.
func wantValid(t *testing.T, s backup.Store) []backup.Point {
	t.Helper()
	points := must(backup.Points(t.Context(), s))
	for _, p := range points {
		require.NoError(t, restore.Verify(t.Context(), s, &p, nil), "backup %s", p.Name())
	}
	return points
}

func (b *bank) wantProven(s backup.Store) {
	b.t.Helper()
	r := must(must(proof.ReadCheckpoints(b.t.Context(), b.signed, b.keys)).Verify(b.t.Context(), s, b.last(), nil))
	require.True(b.t, r.Proven, "the history is not proven: %+v", r)
}

func TestPruneRemovesErasedTextAndKeepsTheProof(t *testing.T) {
	b := story(t)
	before, listed := load(b.store).files, must(backup.ListRows(t.Context(), b.store))

	// A dry run changes nothing, and predicts the result.
	planned := must(run(b.store, Options{DryRun: true}))
	require.Equal(t, before, load(b.store).files, "a dry run changed the store")
	want := Result{Newest: b.last().Name(), Kept: 5, Removed: []string{}, FilesBefore: len(listed.Files()), FilesAfter: 3, FilesWritten: 3, Blanked: 6}
	require.Equal(t, want, must(run(b.store, Options{})))
	require.Equal(t, want, planned)

	// The erased text is gone, and the backups can still be proven, restored and read.
	wantWords(t, b.store, keptWords)
	b.wantProven(b.store)
	points := wantValid(t, b.store)
	for _, p := range []*backup.Point{&points[0], &points[4]} { // before and after the erasures
		must(restore.Restore(t.Context(), restore.Options{From: b.store, Point: p, To: filepath.Join(t.TempDir(), "new")}))
	}
	err := listed.Read(t.Context(), b.last(), backup.Range{Shard: 3, To: b.last().Shard(3).Rows}, func([]byte) error { return nil })
	require.NoError(t, err, "a reader that began before the prune")

	// A second prune has nothing to do.
	again := load(b.store)
	again.after = func(operation, name string) error {
		if name != spareName {
			assert.NotEqual(t, "commit", operation, "a second prune: %s %s", operation, name)
			assert.NotEqual(t, "remove", operation, "a second prune: %s %s", operation, name)
		}
		return nil
	}
	must(run(again, Options{}))
}

func TestPruneSurvivesAFailureAfterEachOperation(t *testing.T) {
	b := story(t)
	must(run(b.store, Options{}))
	b.change(3, ledger.EraseText(ledger.TransferID{15: 2})) // C1 has no new rows, so its file is overwritten
	b.backUp()
	start, o := load(b.store), Options{Rule: Rule{Last: 2}}
	maps.Copy(start.files, load(b.signed).files)
	start.files["notes.txt"] = []byte("not ours")

	// An uninterrupted prune gives the expected files.
	whole := load(start)
	must(run(whole, o))
	wantWords(t, whole, "Flamingo Giraffe owner")
	n := len(whole.files)
	require.Equal(t, 3+2+2*3+1, n, "want 3 files of rows, 2 points with 3 checkpoints each, and the notes")

	// Kill the prune after one operation, then after two, and so on.
	var last map[string][]byte
	for steps := 1; ; steps++ {
		s, left := load(start), steps
		s.after = func(string, string) error {
			if left--; left == 0 {
				return errors.New("killed")
			}
			return nil
		}
		_, err := run(s, o)
		if left > 0 { // the prune has ended first
			require.NoError(t, err)
			return
		}
		require.Error(t, err, "killed after %d operations", steps)
		if reflect.DeepEqual(s.files, last) {
			continue
		}

		// The store is still valid, and a repeated prune completes the work.
		last, s.after, s.dead = maps.Clone(s.files), nil, nil
		wantValid(t, s)
		must(run(s, o))
		require.Equal(t, whole.files, s.files, "killed after %d operations and repeated", steps)
	}
}

func TestPruneLeavesALaterBackupAlone(t *testing.T) {
	b := story(t)
	seen := must(backup.Points(t.Context(), b.store))
	b.change(1, ledger.EraseText(ledger.TransferID{15: 2}))
	b.backUp()

	// The prune does not know of the backup that was just taken.
	must(Run(t.Context(), b.store, seen, Options{Rule: Rule{Last: 1}}))
	wantWords(t, b.store, keptWords)

	// That backup remains, and later ones build on it.
	b.pay(testPayment{id: 9, from: 1, amount: 1})
	b.backUp()
	require.Len(t, wantValid(t, b.store), 3)
	b.wantProven(b.store)
}

func TestAListingSkipsABackupThatIsPrunedMeanwhile(t *testing.T) {
	b := story(t)
	s := load(b.store)

	// One of five backups disappears after the listing.
	s.after = func(string, string) error {
		delete(s.files, b.points[0].FileName())
		return nil
	}
	require.Len(t, wantValid(t, s), 4)

	// A backup that stays listed must be readable.
	s.files[b.last().FileName()] = nil // listed, but cannot be opened
	_, err := backup.Points(t.Context(), s)
	require.ErrorIs(t, err, fs.ErrNotExist, "an unreadable backup")
}

func TestPruneChangesNothingInAnUnsoundStore(t *testing.T) {
	b := story(t)
	first, newest := must(backup.ListRows(t.Context(), b.store)).Files()[0], b.last().FileName()
	edit := func(m *memory, change func(*backup.Point)) {
		p := must(backup.Points(t.Context(), m))[0]
		change(&p)
		check(backup.Add(t.Context(), m, p))
	}
	for name, damage := range map[string]func(*memory){
		"missing rows":   func(m *memory) { delete(m.files, first.Name) },
		"truncated rows": func(m *memory) { m.files[first.Name] = m.files[first.Name][:len(m.files[first.Name])-1] },
		"bad cover":      func(m *memory) { m.files[backup.FileOf(backup.Range{Shard: 1, To: first.To + 1}).Name] = []byte("x") },
		"foreign file":   func(m *memory) { m.files[backup.FileOf(backup.Range{Shard: 1, To: 1}).Name] = []byte("x") },
		"copied point":   func(m *memory) { m.files["2020-01-01T00-00-00.000Z.json"] = m.files[newest] },
		"other bank":     func(m *memory) { edit(m, func(p *backup.Point) { p.Bank = strings.Repeat("f", 32) }) },
		"longer history": func(m *memory) { edit(m, func(p *backup.Point) { p.Shards[0].Rows = 1000 }) },
		"wrong totals": func(m *memory) {
			m.files[newest] = bytes.Replace(m.files[newest], []byte(`"customers": "`), []byte(`"customers": "1`), 1)
		},
	} {
		s := load(b.store)
		damage(s)
		before := maps.Clone(s.files)
		_, err := run(s, Options{Rule: Rule{Last: 1}})
		require.ErrorIs(t, err, ErrUnsound, name)
		require.Equal(t, before, s.files, name)
	}
}

func TestPruneKeepsTheSourcesOfAFileThatItCannotReadBack(t *testing.T) {
	b := story(t)
	for _, spoiled := range []string{spareName, ".rows"} {
		s := load(b.store)
		s.after = func(operation, name string) error {
			if operation == "commit" && strings.HasSuffix(name, spoiled) {
				s.files[name] = s.files[name][1:]
			}
			return nil
		}
		_, err := run(s, Options{})
		require.Error(t, err, "spoiling %s", spoiled)
		require.Equal(t, load(b.store).files, s.files, "spoiling %s", spoiled)
	}
}

func TestCopyHasNamesButNoTextAndTheSameRoots(t *testing.T) {
	b := story(t)
	c := Copy{From: b.store, To: backup.Dir(filepath.Join(t.TempDir(), "copy")), Point: b.last()}

	// The copy blanks nine rows, and leaves the source as it is.
	require.Equal(t, uint64(9), must(c.Run(t.Context())))
	wantWords(t, c.To, "owner")
	wantWords(t, c.From, allWords)
	wantValid(t, c.To)
	b.wantProven(c.To)
	_, err := c.Run(t.Context())
	require.ErrorIs(t, err, ErrNotEmpty, "a second copy")
}

func TestCopyIntoANewVolume(t *testing.T) {
	b := newBank(t)
	volume := t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(volume, "lost+found"), 0o700))
	_, err := Copy{From: b.store, To: backup.Dir(volume), Point: b.backUp()}.Run(t.Context())
	require.NoError(t, err)
}

func TestRuleSelectsExpiredBackups(t *testing.T) {
	// The backups are numbered from 0. Each case lists the numbers that expire.
	var points []backup.Point
	for i, at := range []string{"2025-06-01T00:00", "2025-12-31T23:59", "2026-11-29T10:00", "2026-11-30T10:00", "2026-12-01T09:00", "2026-12-01T09:59", "2026-12-01T10:00", "2026-12-01T10:01"} {
		points = append(points, backup.Point{Cut: uint32(i), Time: must(time.Parse("2006-01-02T15:04", at))})
	}
	later := epoch.AddDate(1, 0, 0)
	for _, c := range []struct {
		rule    Rule
		now     time.Time
		expired string
	}{
		{Rule{}, later, ""},
		{Rule{Last: 3}, later, "01234"},
		{Rule{Within: 2 * time.Minute}, later, "01234"},
		{Rule{Within: time.Minute}, points[3].Time, "012"},
		{Rule{Hourly: 3}, later, "01246"},
		{Rule{Daily: 2}, later, "012456"},
		{Rule{Weekly: 2}, later, "013456"},
		{Rule{Monthly: 3}, later, "02456"},
		{Rule{Yearly: 9, Last: 2}, later, "02345"},
	} {
		got := ""
		for _, p := range c.rule.expired(points, c.now) {
			got += fmt.Sprint(p.Cut)
		}
		require.Equal(t, c.expired, got, "%+v", c.rule)
	}
}

func TestAYearOfDailyPrunesLeavesFewFilesAndRewritesLittle(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var files []backup.File
	var rows, written uint64

	// Each day has a backup every minute, and then a prune.
	for range 365 {
		for range 24 * 60 {
			next := rows + 1 + random.Uint64N(100)
			files, rows = append(files, backup.File{Shard: 1, From: rows, To: next}), next
		}
		all := groups(files)
		files = nil
		for _, g := range all {
			if files = append(files, backup.File{Range: g.Range}); len(g.files) > 1 {
				written += g.To - g.From
			}
		}
		require.Len(t, groups(files), len(files), "a second prune would merge again")
	}
	t.Logf("%d rows in %d files, each written %.1f times", rows, len(files), float64(written)/float64(rows))

	// At most 60 files are left, and each row was written at most six times on average.
	require.LessOrEqual(t, len(files), 60)
	require.LessOrEqual(t, written, 6*rows)
}
