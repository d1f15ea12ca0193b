package store

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/lab/fixtures/skip"
)

// tableDamageStride is the distance in bytes between the positions that TestDamagedTable damages.
// Full CI uses a smaller stride in a separate stage. A stride of 1 takes several minutes.
var tableDamageStride = flag.Int("table-damage-stride", 1009, "bytes from one damaged byte of the id index to the next")

// damagedState has the files of a stopped server, and the state that a start must recover from
// them.
type damagedState struct {
	t     *testing.T
	run   *storeRun
	files map[string][]byte
	// noticed and served count the refused and the successful starts, by kind of damage.
	noticed, served map[string]int
	current         string // describes the damage under test
	version         bool   // the damage is in the version field of a raftbank header
}

// newDamagedState applies 180 entries on Pebble, with a checkpoint after every 50. If cut is set,
// the log is compacted up to the second-to-last checkpoint.
func newDamagedState(t *testing.T, cut bool) *damagedState {
	mem := vfs.NewMem()
	r := newStoreRun(t, mem, nil, 3)
	r.start()
	require.NoError(t, r.dir.SetMembers([]uint64{1, 2, 3}))
	log := mustLog(t, r.dir)
	require.NoError(t, log.Append(hard(1, 0, 1), []*raftpb.Entry{ent(1, 1, "genesis")}, true))
	for i := uint64(2); i <= 180; i++ {
		e := r.draw()
		r.entries = append(r.entries, e)
		require.NoError(t, log.Append(hard(1, 0, i), []*raftpb.Entry{ent(i, 1, fmt.Sprintf("entry %d %100d", i, i))}, true))
		r.truth.Apply(i, 1, e)
		r.state.Apply(i, 1, e)
		if i%50 != 0 {
			continue
		}
		previous := r.store.Last().Index
		checkpointNow(t, r.store, log, i)
		if cut {
			require.NoError(t, log.Compact(previous))
		}
	}
	require.NoError(t, log.Close())
	require.NoError(t, r.store.Close())
	require.NoError(t, r.dir.Close())
	d := &damagedState{t: t, run: r, files: map[string][]byte{}, noticed: map[string]int{}, served: map[string]int{}}
	for _, dir := range []string{testDir, testDir + "/state", testDir + "/state/index"} {
		names, err := mem.List(dir)
		require.NoError(t, err)
		for _, name := range names {
			if info, err := mem.Stat(dir + "/" + name); err == nil && !info.IsDir() {
				d.files[dir+"/"+name] = readAll(t, mem, dir+"/"+name)
			}
		}
	}
	return d
}

func checkpointNow(t *testing.T, s *Store, log *raftlog.Log, at uint64) {
	t.Helper()
	generation := log.SegmentFor(at)
	require.NoError(t, s.Begin(generation))
	for s.Busy() {
		if j := s.Step(100); j != nil {
			require.NoError(t, j.Run())
			s.Done(j)
		}
	}
}

// stateFiles lists the files of the applied state whose path contains text.
func (d *damagedState) stateFiles(text string) []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(d.files)) {
		if strings.Contains(name, "/state/") && strings.Contains(name, text) {
			names = append(names, name)
		}
	}
	return names
}

// disk returns a disk with all the files, where the file changed has the given content. If content
// is nil, that file is missing.
func (d *damagedState) disk(changed string, content []byte) *vfs.MemFS {
	mem := vfs.NewMem()
	require.NoError(d.t, mem.MkdirAll(testDir+"/state/index", 0o755))
	for name, data := range d.files {
		if name == changed {
			data = content
		}
		if data != nil {
			overwrite(d.t, mem, name, data)
		}
	}
	return mem
}

// start opens the directory as a server does, replays the log and checks the whole state. It
// returns the error that would stop the server, if any.
func (d *damagedState) start(mem vfs.FS) (err error) {
	d.t.Helper()
	dir, err := datadir.Open(mem, testDir, testIdentity())
	require.NoError(d.t, err)
	defer func() { require.NoError(d.t, dir.Close()) }()
	s, err := Open(dir, Options{
		Window: 8, CacheBytes: 8192, HistoryBytes: 3 * historyBlock, Pebble: PebbleOptions{MemTableBytes: 64 << 10, CacheBytes: 1 << 20},
	})
	if err != nil {
		return err
	}
	defer func() {
		if v := recover(); v != nil {
			failure, ok := v.(*datadir.ReadError)
			if !ok {
				panic(v)
			}
			err = failure.Err
		}
		// Pebble reads tables in the background, so it may find damage at any time until it is
		// closed.
		closed := s.Close()
		if err == nil {
			err = errors.Join(closed, s.Health())
		}
	}()
	r := *d.run
	if r.state, err = s.State(1); err != nil {
		return err
	}
	log, err := openLog(dir, raftlog.Options{SegmentBytes: 4096, Voters: []uint64{1, 2, 3}, Start: s.Last().Start})
	if err != nil {
		return err
	}
	defer func() { require.NoError(d.t, log.Close()) }()
	last, err := log.LastIndex()
	require.NoError(d.t, err)
	require.Equal(d.t, uint64(len(r.entries)), last)
	for i := s.Last().Index; i < uint64(len(r.entries)); i++ {
		_, err := log.Entries(i+1, i+2, 1<<20)
		require.NoError(d.t, err, "entry %d", i+1)
		r.state.Apply(i+1, 1, r.entries[i])
	}
	r.check()
	return nil
}

// try starts from a disk with one changed file. The start must either recover everything, or report
// what is damaged.
func (d *damagedState) try(kind, file string, content []byte, format string, args ...any) {
	d.t.Helper()
	what := fmt.Sprintf("%s: %s", file, fmt.Sprintf(format, args...))
	d.current = what
	mem := d.disk(file, content)
	err := d.start(mem)
	if err == nil {
		d.served[kind]++
		return
	}
	d.noticed[kind]++
	if d.version && errors.Is(err, datadir.ErrNewerFormat) && strings.Contains(err.Error(), testDir) {
		return // the version is checked before the checksum
	}
	advised := isHistoryDamage(err) || strings.Contains(err.Error(), "run raftbank replace with its number")

	// The error is one line that names the directory, and says what to do.
	require.ErrorIs(d.t, err, datadir.ErrDamaged, what)
	require.ErrorContains(d.t, err, testDir, what)
	require.True(d.t, advised, what)
	require.NotContains(d.t, err.Error(), "\n", what)
	if *tableDamageStride == 1 || d.noticed[kind] == 1 {
		d.t.Logf("%s: %v", what, err)
	}
}

// kindOf classifies a file of Pebble or of the store by its name.
func kindOf(file string) string {
	for _, k := range []string{".sst", "marker.manifest", "marker.format", "MANIFEST", "OPTIONS", ".log", "LOCK", historyFiles.Prefix, durableName} {
		if strings.Contains(file, k) {
			return k
		}
	}
	return "other"
}

// flips damages one byte of a file at a time, by flipping one bit or all bits. It uses a smaller
// stride for metadata, where every byte has a different meaning.
func (d *damagedState) flips(file string) {
	raw := d.files[file]
	kind, stride := kindOf(file), *tableDamageStride
	for i := range raw {
		at := stride
		if footer := kind == ".sst" && len(raw)-i <= 60; footer || kind == "MANIFEST" || kind == durableName {
			at = 1 + stride/25
			if n := len(raw) - i; kind == ".sst" && n <= 12 && n > 8 {
				at = 1 // the format version, which no checksum covers
			}
		}
		if (i+7)%at != 0 {
			continue
		}
		for _, mask := range []byte{1 << (i % 8), 0xff} {
			if kind == ".sst" && mask == 0xff && i%4 != 0 {
				continue // slow, because Pebble searches in vain for a single flipped bit
			}
			d.version = (kind == durableName || kind == historyFiles.Prefix) && i >= 8 && i < 12
			bad := slices.Clone(raw)
			bad[i] ^= mask
			d.try("flip "+kind, file, bad, "byte %d of %d flipped by %#x", i, len(raw), mask)
			d.version = false
		}
	}
}

func (d *damagedState) cuts(file string) {
	raw := d.files[file]
	for _, n := range []int{0, 1, len(raw) / 3, len(raw) / 2, len(raw) - 9, len(raw) - 1} {
		if n >= 0 && n < len(raw) {
			d.try("cut "+kindOf(file), file, raw[:n], "cut at %d of %d", n, len(raw))
		}
	}
	for at := 0; at < len(raw); at += max(512, 12**tableDamageStride/512*512) {
		bad := slices.Clone(raw)
		clear(bad[at:min(len(bad), at+512)])
		d.try("zero "+kindOf(file), file, bad, "512 bytes at %d of %d zeroed", at, len(raw))
	}
}

// TestDamagedTable damages every file of a server's applied state, with and without a compacted
// log. It flips bytes, truncates files, zeroes sectors and removes files. A start must either
// recover everything that was acknowledged, or fail with an error that says what is damaged and
// what to do. None of Pebble's goroutines may panic.
func TestDamagedTable(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("exhaustive")
	}
	if underRace {
		t.Skip("too long under the race detector; the ordinary run has it")
	}
	for _, cut := range []bool{true, false} {
		d := newDamagedState(t, cut)
		defer func() {
			if t.Failed() {
				t.Logf("log cut %v, last tried: %s", cut, d.current)
			}
		}()
		require.NoError(t, d.start(d.disk("", nil)))
		for _, file := range d.stateFiles("") {
			// Damage to tables and history files does not depend on the log, so it is tested only
			// once.
			if kind := kindOf(file); cut || kind != ".sst" && kind != historyFiles.Prefix {
				d.flips(file)
				d.cuts(file)
			}
			d.try("remove "+kindOf(file), file, nil, "removed")
		}
		t.Logf("log cut %v: noticed %v, served %v", cut, d.noticed, d.served)

		// Damage to each essential kind of file was noticed.
		for _, kind := range []string{
			"flip MANIFEST", "cut MANIFEST", "zero MANIFEST", "remove MANIFEST", "flip CHECKPOINT", "remove .sst",
			"remove marker.manifest", "remove marker.format", "remove " + historyFiles.Prefix,
		} {
			require.NotZero(t, d.noticed[kind], "log cut %v: never noticed: %s", cut, kind)
		}
		if cut {
			require.NotZero(t, d.noticed["cut "+historyFiles.Prefix])
			require.NotZero(t, d.noticed["flip .sst"])
			require.NotZero(t, d.noticed["cut .sst"])
			require.NotZero(t, d.noticed["zero .sst"])
		}

		// A start does not need these two files.
		require.NotZero(t, d.served["remove LOCK"])
		require.NotZero(t, d.served["remove CHECKPOINT"])
	}
}

// TestLostCheckpointIsDamage empties whole directories of the applied state after the log was
// compacted. The server must not be mistaken for one that never took a checkpoint, even if the
// CHECKPOINT file is gone too.
func TestLostCheckpointIsDamage(t *testing.T) {
	d := newDamagedState(t, true)
	for _, c := range []struct{ gone, want string }{
		{"/state/index/", "contains no checkpoint, but CHECKPOINT records one at index 150"},
		{"/state/", "contains no checkpoint, but the raft log begins with log-"},
	} {
		mem := d.disk("", nil)
		for name := range d.files {
			if strings.Contains(name, c.gone) {
				require.NoError(t, mem.Remove(name))
			}
		}
		err := d.start(mem)
		require.ErrorIs(t, err, datadir.ErrDamaged, "without %s", c.gone)
		require.ErrorContains(t, err, c.want, "without %s", c.gone)

		// An empty generation that CURRENT names is damage too.
		dir := mustDir(t, mem)
		require.NoError(t, setCurrent(dir, 2))
		require.NoError(t, mem.MkdirAll(testDir+"/"+generationName(2), 0o755))
		require.NoError(t, dir.Close())
		err = d.start(mem)
		require.ErrorIs(t, err, datadir.ErrDamaged)
		require.ErrorContains(t, err, "CURRENT refers to this generation")
	}
}

// Pebble reports a fatal error, first during a call and then on a background goroutine. Later
// writes, View and Health must return the first error, and nothing may panic. Get still works.
func TestFatalPebbleErrorIsReturned(t *testing.T) {
	table, err := OpenPebble(vfs.NewMem(), "/t", PebbleOptions{})
	require.NoError(t, err)
	p := table.(*pebbleTable)
	var b Batch
	b.Set([]byte("k"), []byte("v"))
	require.NoError(t, table.Apply(b))

	// The call that meets the fatal error returns it.
	full := fmt.Errorf("no space: %w", syscall.ENOSPC)
	err = p.call("test", func() error { p.failure.Fatalf("MANIFEST: %s", full); return nil })
	require.ErrorIs(t, err, syscall.ENOSPC)
	require.NotErrorIs(t, err, datadir.ErrDamaged)

	// A second fatal error does not replace it.
	go p.failure.Fatalf("again")
	for what, err := range map[string]error{"health": table.Health(), "apply": table.Apply(b), "flush": table.Flush()} {
		require.ErrorIs(t, err, syscall.ENOSPC, what)
	}
	v, err := table.View()
	require.True(t, v == nil, "the view is a %T", v)
	require.ErrorIs(t, err, syscall.ENOSPC)

	// Stored values can still be read.
	got, ok, err := table.Get([]byte("k"), nil)
	require.NoError(t, err)
	require.Equal(t, "v", string(got))
	require.True(t, ok)
	_ = table.Close() // either result is acceptable after a fatal error
}

// A start finds a damaged history block while another goroutine is writing earlier ids to the
// table. That write must finish before the table is closed.
func TestFailedStartWaitsForTheIndexWriter(t *testing.T) {
	mem := vfs.NewMem()
	dir := mustDir(t, mem)
	h, err := openHistory(dir, "/h", historyEnd{}, Options{CacheBytes: historyBlock})
	require.NoError(t, err)
	for i := range uint64(20 * blockRows) {
		h.Append(&ledger.Row{Kind: ledger.RowIntra, State: ledger.Committed, Record: ledger.Transfer{ID: testID(i<<20, 1), Amount: ledger.Units(1)}.Record()})
	}
	require.NoError(t, h.writeOut())
	name := "/h/" + historyFiles.Name(0)
	raw := readAll(t, mem, name)

	// Damage each block in turn.
	for block := 1; block <= 20; block++ {
		bad := slices.Clone(raw)
		bad[block*historyBlock] ^= 1
		overwrite(t, mem, name, bad)
		again, err := openHistory(dir, "/h", h.end(), Options{CacheBytes: historyBlock})
		require.NoError(t, err)
		table, err := OpenPebble(vfs.NewMem(), "/t", PebbleOptions{})
		require.NoError(t, err)
		func() {
			defer catchReadError(&err)
			openIndex(table, again, indexState{}, indexOptions{Window: 16, Background: true})
		}()
		require.ErrorIs(t, err, datadir.ErrDamaged, "block %d", block)
		require.NoError(t, table.Close())
		require.NoError(t, again.Close())
	}
}

// A small file such as IDENTITY that exceeds 64 KiB is reported as damaged, by name.
func TestOversizedSmallFilesAreDamage(t *testing.T) {
	d := newDamagedState(t, true)
	for _, name := range []string{"IDENTITY", "MEMBERS", currentName, "state/" + durableName} {
		file := testDir + "/" + name
		mem := d.disk("", nil)
		overwrite(t, mem, file, make([]byte, 64<<10+1))
		dir, err := datadir.Open(mem, testDir, testIdentity())
		if err == nil {
			_, err = Open(dir, Options{})
			require.NoError(t, dir.Close())
		}
		require.ErrorIs(t, err, datadir.ErrDamaged, name)
		require.ErrorContains(t, err, file+" is damaged: it is larger than 65536 bytes", name)
	}
}
