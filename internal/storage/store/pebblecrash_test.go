package store

import (
	"errors"
	"flag"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/skip"
)

var crashEvery = flag.Int("crash-every", unlessRace(41, 97), "test a crash at every Nth file operation of Pebble")

// image is a copy of the disk as a crash would leave it.
type image struct {
	mem     *vfs.MemFS
	at      string
	durable uint64 // index of the last durable checkpoint
}

// crashImages collects images before Pebble's file operations on any goroutine, including those in
// the middle of a flush, an ingestion or a compaction.
type crashImages struct {
	fs      *imagesFS
	durable atomic.Uint64
	ops     map[string]int
	taken   []image
}

func takeImages(mem *vfs.MemFS, seed uint64) *crashImages {
	c := &crashImages{fs: &imagesFS{FS: mem}, ops: map[string]int{}}
	rng := rand.New(rand.NewPCG(seed, 6))
	n := int(seed)
	c.fs.before = func(op, name string) {
		if !strings.Contains(name, "/"+indexName) {
			return
		}
		c.ops[op]++
		if n++; n%*crashEvery == 0 {
			clone := mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: []int{0, 50, 100}[len(c.taken)%3], RNG: rng})
			c.taken = append(c.taken, image{mem: clone, at: op + " " + name, durable: c.durable.Load()})
		}
	}
	return c
}

// stop stops taking images. It checks that Pebble has done every kind of operation, and that the
// images were sampled from atLeast operations or more.
func (c *crashImages) stop(t *testing.T, atLeast int) {
	t.Helper()
	c.fs.mu.Lock()
	defer c.fs.mu.Unlock()
	c.fs.before = nil
	for _, op := range []string{"create", "write", "sync", "link", "rename", "remove"} {
		require.NotZero(t, c.ops[op], "pebble did no %s", op)
	}
	require.GreaterOrEqual(t, len(c.taken)**crashEvery, atLeast)
	t.Logf("%d images of %v operations", len(c.taken), c.ops)
}

// TestCrashInPebble takes checkpoints on Pebble, and cuts the power during Pebble's own file
// operations. Each restart must find the last durable checkpoint or a later one, and reach the
// state of a ledger that never crashed.
func TestCrashInPebble(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("exhaustive")
	}
	if underRace {
		t.Skip("too long under the race detector; the ordinary run has it")
	}
	mem := vfs.NewCrashableMem()
	c := takeImages(mem, 1)
	r := newStoreRun(t, c.fs, nil, 1)
	r.start()
	for range 500 {
		require.NoError(t, r.step())
		c.durable.Store(r.durable.Index)
	}
	c.stop(t, 400)
	require.NoError(t, r.store.Close())
	for _, i := range c.taken {
		t.Logf("a crash before %s", i.at)
		again := *r
		again.fs, again.durable = i.mem, Checkpoint{Index: i.durable}
		again.start()
		again.check()
		require.NoError(t, again.store.Close())
	}
}

// TestFetchCrashInPebble fetches a checkpoint, and cuts the power during Pebble's own file
// operations. The replica must restart with the complete new state, or with the old one and then
// fetch again.
func TestFetchCrashInPebble(t *testing.T) {
	if underRace {
		t.Skip("too long under the race detector; the ordinary run has it")
	}
	r := newFetchRun(t, 2, true)
	c := takeImages(r.mem, 2)
	require.NoError(t, r.log.Close())
	require.NoError(t, r.store.Close())
	require.NoError(t, r.dir.Close())
	r.open(c.fs)
	r.follow(12)
	for !r.step() {
	}
	c.stop(t, 100)
	require.NoError(t, r.intake.Close())
	require.NoError(t, r.log.Close())
	require.NoError(t, r.store.Close())

	// Restart from each image, and fetch again if it has the old state.
	for _, i := range c.taken {
		t.Logf("a crash before %s", i.at)
		again := &fetchRun{t: t, rng: rand.New(rand.NewPCG(9, 4)), from: r.from, mem: i.mem, did: r.did, still: true}
		again.open(again.mem)
		if again.store.generation == 1 {
			again.did["fetched after a crash"]++
			for !again.step() {
			}
			require.NoError(t, again.intake.Close())
			require.NoError(t, again.log.Close())
			require.NoError(t, again.store.Close())
			require.NoError(t, again.dir.Close())
			again.open(again.mem)
		}
		again.check()
		require.NoError(t, again.log.Close())
		require.NoError(t, again.store.Close())
	}
	require.NotZero(t, r.did["fetched after a crash"], "no crash before the end")
}

// TestCrashWhilePebbleIsOpened opens a table three times, and cuts the power at every operation. A
// random half of the unsynced data and directory entries survives. The table must still open, and
// contain what was flushed.
func TestCrashWhilePebbleIsOpened(t *testing.T) {
	if testing.Short() {
		t.Skip("exhaustive")
	}
	for round := range 10 { // different files survive in each round
		mem := vfs.NewCrashableMem()
		var images []*vfs.MemFS
		flushed := 0 // how many images were taken before the first flush had ended
		fsys := &imagesFS{FS: mem, before: func(string, string) {
			images = append(images, mem.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50, RNG: testRNG(round<<10 | len(images))}))
		}}
		for range 3 {
			p, err := OpenPebble(fsys, "/data/index", PebbleOptions{})
			require.NoError(t, err)
			if flushed == 0 {
				var b Batch
				b.Set([]byte("key"), []byte("value"))
				require.NoError(t, p.Apply(b))
				require.NoError(t, p.Flush())
				flushed = len(images)
			}
			require.NoError(t, p.Close())
		}
		require.GreaterOrEqual(t, len(images), 60)

		// Every image opens, and those after the flush have the key.
		for i, image := range images {
			ok, err := keyIn(image)
			require.NoError(t, err, "image %d of round %d", i, round)
			if i > flushed {
				require.True(t, ok, "image %d of round %d", i, round)
			}
		}
	}
}

func keyIn(mem *vfs.MemFS) (ok bool, err error) {
	p, err := OpenPebble(mem, "/data/index", PebbleOptions{})
	if err != nil {
		return false, err
	}
	_, ok, err = p.Get([]byte("key"), nil)
	return ok, errors.Join(err, p.Close())
}
