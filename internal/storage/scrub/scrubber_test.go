package scrub

import (
	"slices"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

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
	require.NoError(t, err)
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
	require.Equal(h.t, least, slices.Min(all))
	require.Equal(h.t, most, slices.Max(all))
}

var unitPerTick = Options{BytesPerTick: unitBytes, PauseNs: 1000}

func TestAPassKeepsItsPaceAndResumesAfterARestart(t *testing.T) {
	h := newHost(t, unitPerTick)

	// Half of the pass takes 50 ticks.
	s := h.run(50)
	require.Equal(t, 50, s.Percent)
	require.Zero(t, s.LastPass)

	// After a restart, the other half is read, and no unit twice.
	h.restart()
	done := h.run(50)
	h.wantReads(1, 1)

	// Another restart does not shorten the pause before the next pass.
	h.restart()
	s = h.run(900)
	require.Equal(t, done, s)
	require.False(t, s.Running)
	require.NotZero(t, s.LastPass)
	h.run(200)
	h.wantReads(2, 2)
}

func TestADamagedPositionBeginsANewPass(t *testing.T) {
	h := newHost(t, unitPerTick)
	h.run(100)
	require.NoError(t, datadir.WriteAtomic(h.file.dir.FS(), "data/SCRUB", []byte("garbage")))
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
	require.GreaterOrEqual(t, h.run(1).LastPass, max(first, second))
	require.Equal(t, first, h.Hurry(first, h.nowNs))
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

	// While reads fail, the pass does not end.
	h.index.err = syscall.EMFILE
	s := h.run(500)
	require.Zero(t, s.LastPass)
	require.Error(t, s.Failure)

	// Then it completes, and has skipped nothing.
	h.index.err = nil
	s = h.run(retryTicks)
	require.NotZero(t, s.LastPass)
	require.NoError(t, s.Failure)
	h.wantReads(1, 1)
}

func TestARestartDoesNotForgetDamage(t *testing.T) {
	h := newHost(t, unitPerTick)
	h.index.damage = "a table"
	h.run(100)
	h.damaged = []uint64{7} // as if a query had found it
	h.run(stepTicks)

	// After a restart, the index damage is still reported, and the damaged block is read again.
	h.damaged, h.index.damage = nil, ""
	h.restart()
	require.NotEmpty(t, h.run(1).IndexDamage)
	require.Equal(t, 2, h.history.reads[7])
	require.Empty(t, h.run(1200).IndexDamage, "after a clean pass")
}
