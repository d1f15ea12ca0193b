package daemon

import (
	"context"
	"fmt"
	"runtime"
	"runtime/metrics"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/lab/fixtures/skip"
)

// TestNoAllocationPerTransfer counts the allocations of a whole bank and its client in this process:
// six servers on real disks and connections. What is allocated per batch, per turn or per block is
// shared by thousands of transfers. One allocation per transfer, anywhere on its way, would show as
// at least 1.
//
// It counts each line of code separately. The total would measure the machine's speed, because
// heartbeats and other timers allocate a little in hundreds of places for as long as the test runs.
//
// A stall of the machine makes clients resend and leaders inquire, which does allocate per transfer.
// Such noise only adds to the count, while a real regression shows in every round, so the test
// passes with the first round that is within the bounds.
func TestNoAllocationPerTransfer(t *testing.T) {
	skip.Slow(t)
	if underRace {
		t.Skip("a hundred times slower, so that heartbeats and turns without work count more than transfers")
	}
	const (
		batch   = 4096
		warm    = 20 // warm-up batches, which let the buffers grow
		batches = 40 // batches per round
		rounds  = 10

		lineBound = 0.2
		tinyBound = 0.6
	)
	c := newBank(t, bankSize{clusters: 2, replicas: 3})
	c.topology.OpeningBalance = 1 << 30
	for _, s := range c.topology.Servers() {
		c.start(s.ID)
	}
	cl, err := client.OpenWith(clienthook.Topology(c.topology), "", client.Options{Deadline: wait})
	require.NoError(t, err)
	defer cl.Close()
	for _, kind := range []struct {
		name   string
		credit client.Account // the payee of the first transfer
	}{{"intra", 2}, {"cross", 11}} {
		ts := make([]client.Transfer, batch)
		for i := range ts {
			from, to := client.Account(1+i%9), kind.credit+client.Account(i%9)
			ts[i] = client.Transfer{From: from, To: to, Amount: client.Units(1)}
		}
		run := func(n int) {
			for range n {
				tally, err := cl.TransferMany(context.Background(), ts)
				require.NoError(t, err, kind.name)
				require.Empty(t, tally.Others, kind.name)
			}
		}

		// Warm up, and then measure until a round is within the bounds.
		run(warm)
		passed := false
		for round := 0; round < rounds && !passed; round++ {
			a := countAllocations(func() { run(batches) })
			atLine := float64(a.atLine) / (batch * batches)
			tiny := float64(a.tiny) / (batch * batches)
			t.Logf("%s: %.4f allocations per transfer at %s, and %.4f tiny ones anywhere", kind.name, atLine, a.line, tiny)
			require.NotZero(t, a.atLine, "the heap profile recorded no allocation")
			passed = atLine <= lineBound && tiny <= tinyBound
		}
		require.True(t, passed, "%s: every round exceeded %v allocations per transfer at one line, or %v tiny ones", kind.name, lineBound, tinyBound)
	}
}

// allocations describes the objects that this process allocated during a call.
type allocations struct {
	line   string // the line that allocated most often
	atLine int64
	tiny   uint64 // objects that fitted into another's 16-byte block, which the heap profile omits
}

func countAllocations(call func()) allocations {
	rate := runtime.MemProfileRate
	runtime.MemProfileRate = 1
	defer func() { runtime.MemProfileRate = rate }()

	before := allocationsByLine()
	tinyBefore := tinyAllocations()
	call()
	a := allocations{tiny: tinyAllocations() - tinyBefore}
	for line, total := range allocationsByLine() {
		count := total - before[line]
		if count > a.atLine {
			a.line, a.atLine = line, count
		}
	}
	return a
}

func tinyAllocations() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/tiny/allocs:objects"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// allocationsByLine reads the heap profile. A library's allocations count for the line that called it.
func allocationsByLine() map[string]int64 {
	runtime.GC() // publishes the profile
	var records []runtime.MemProfileRecord
	n, complete := runtime.MemProfile(nil, true)
	for !complete {
		records = make([]runtime.MemProfileRecord, 2*n)
		n, complete = runtime.MemProfile(records, true)
	}
	counts := map[string]int64{}
	for _, r := range records[:n] {
		frames := runtime.CallersFrames(r.Stack())
		frame, more := frames.Next()
		for more && !strings.HasPrefix(frame.Function, "raftbank/") {
			frame, more = frames.Next()
		}
		counts[fmt.Sprintf("%s:%d", frame.File, frame.Line)] += r.AllocObjects
	}
	return counts
}
