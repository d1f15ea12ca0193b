package sim

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/skip"
)

func TestSkippedFaultsAreNotCounted(t *testing.T) {
	for _, c := range []struct {
		fault fault
		want  int
	}{
		{faultKill, 9}, // each server dies once
		{faultBankKill, 1},
		{faultWipe, 3}, // each shard can spare one disk
		{faultMissing, 3},
		{faultRollback, 0}, // the copy has not been put back yet
		{faultFsync, 0},    // no server has synced yet
	} {
		t.Run(string(c.fault), func(t *testing.T) {
			// Draw the fault many times for every server, while no time passes.
			b := newSteadyBank(t, millisecond)
			b.plan.faults = []fault{c.fault}
			for range 300 {
				b.nemesis.strike()
			}
			require.Equal(t, c.want, b.faultCount(c.fault))
		})
	}
}

func TestEveryStrikeIsCountedWhenItTakesEffect(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("starts a bank for each kind of fault")
	}
	for _, info := range Faults() {
		if !info.strikes {
			continue
		}
		t.Run(info.Name, func(t *testing.T) {
			// Small files make the servers create and extend files often.
			b := newSteadyBank(t, millisecond, smallFiles)
			f := fault(info.Name)
			b.plan.faults = []fault{f}
			b.plan.faultEveryUs = second
			b.plan.thinkUs = 50 * millisecond
			b.plan.audits = 0 // otherwise "strand" may wait for an audit
			b.load.begin(b.clients[0])
			b.nemesis.strike()
			b.runUntil("the fault's count", func() bool { return b.faultCount(f) > 0 })
		})
	}
}
