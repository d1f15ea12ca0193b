package scrub

import (
	"slices"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/storage/datadir"
)

const unitBytes = 1000

// units is a Source that counts the reads of each unit.
type units struct {
	reads  []int
	damage string
	err    error
}

func (u *units) Size() (end, bytes uint64, err error) {
	return uint64(len(u.reads)), uint64(len(u.reads)) * unitBytes, nil
}

func (u *units) Verify(s Span, _ uint64) (Result, error) {
	if u.err != nil {
		return Result{}, u.err
	}
	u.reads[s.From]++
	return Result{Next: s.From + 1, Bytes: unitBytes, Damage: u.damage}, nil
}

// host runs a scrubber over 100 units. A tick takes one nanosecond.
type host struct {
	*Scrubber
	t              *testing.T
	nowNs          int64
	history, index units
	damaged        []uint64
}

func newHost(t *testing.T, o Options) *host {
	d, err := datadir.Open(vfs.NewMem(), "data", datadir.Identity{Shard: 1, Server: 1, Incarnation: 1})
	if err != nil {
		t.Fatal(err)
	}
	return &host{Scrubber: Open(d, "SCRUB", o), t: t, history: units{reads: make([]int, 90)}, index: units{reads: make([]int, 10)}}
}

func (h *host) restart() { h.Scrubber = Open(h.file.dir, h.file.name, h.options) }

func (h *host) run(ticks int) Status {
	for range ticks {
		h.nowNs++
		if step := h.Tick(h.nowNs, h.damaged); step != nil {
			step.Run(Sources{History: &h.history, IDIndex: &h.index})
			h.Done(step)
		}
	}
	return h.Status()
}

func (h *host) wantReads(least, most int) {
	h.t.Helper()
	all := slices.Concat(h.history.reads, h.index.reads)
	if slices.Min(all) != least || slices.Max(all) != most {
		h.t.Fatalf("reads by unit: %v, want %d to %d", all, least, most)
	}
}

var unitPerTick = Options{BytesPerTick: unitBytes, PauseNs: 1000}

func TestAPassKeepsItsPaceAndResumesAfterARestart(t *testing.T) {
	h := newHost(t, unitPerTick)
	if s := h.run(50); s.Percent != 50 || s.LastPass != 0 {
		t.Fatalf("after half of the time: %+v", s)
	}
	h.restart()
	done := h.run(50)
	h.wantReads(1, 1)
	h.restart()
	if s := h.run(900); s != done || s.Running || s.LastPass == 0 {
		t.Fatalf("during the pause: %+v, before it: %+v", s, done)
	}
	h.run(200)
	h.wantReads(2, 2)
}

func TestADamagedPositionBeginsANewPass(t *testing.T) {
	h := newHost(t, unitPerTick)
	h.run(100)
	if err := datadir.WriteAtomic(h.file.dir.FS(), "data/SCRUB", []byte("garbage")); err != nil {
		t.Fatal(err)
	}
	h.restart()
	h.run(100)
	h.wantReads(2, 2)
}

func TestAClockThatWasAheadDoesNotStopTheScrub(t *testing.T) {
	h := newHost(t, unitPerTick)
	h.nowNs = 1e9
	h.run(100)
	h.nowNs = 0
	h.run(1200)
	h.wantReads(2, 2)
}

func TestHurryReadsEverythingAgain(t *testing.T) {
	h := newHost(t, unitPerTick)
	h.run(50)
	first := h.Hurry(0, h.nowNs)
	h.restart() // before the pass has begun
	first = h.Hurry(first, h.nowNs)
	second := h.Hurry(0, h.nowNs)
	if s := h.run(1); s.LastPass < max(first, second) || h.Hurry(first, h.nowNs) != first {
		t.Fatalf("passes %d and %d: %+v", first, second, s)
	}
	h.run(100)
	h.wantReads(1, 2)
}

func TestAScrubThatIsOffRunsOnlyOnRequest(t *testing.T) {
	h := newHost(t, Options{})
	h.run(100)
	h.wantReads(0, 0)
	h.Hurry(0, h.nowNs)
	h.run(100)
	h.wantReads(1, 1)
}

func TestAFailedReadIsRepeated(t *testing.T) {
	h := newHost(t, unitPerTick)
	h.index.err = syscall.EMFILE
	if s := h.run(500); s.LastPass != 0 || s.Failure == nil {
		t.Fatalf("while reads fail: %+v", s)
	}
	h.index.err = nil
	if s := h.run(retryTicks); s.LastPass == 0 || s.Failure != nil {
		t.Fatalf("afterwards: %+v, want a completed pass without a failure", s)
	}
	h.wantReads(1, 1)
}

func TestARestartDoesNotForgetDamage(t *testing.T) {
	h := newHost(t, unitPerTick)
	h.index.damage = "a table"
	h.run(100)
	h.damaged = []uint64{7} // as if a query had found it
	h.run(stepTicks)
	h.damaged, h.index.damage = nil, ""
	h.restart()
	if s := h.run(1); s.IndexDamage == "" || h.history.reads[7] != 2 {
		t.Fatalf("%+v; the block was read %d times", s, h.history.reads[7])
	}
	if s := h.run(1200); s.IndexDamage != "" {
		t.Fatalf("after a clean pass: %+v", s)
	}
}
