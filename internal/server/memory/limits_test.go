package memory

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyASharedCgroupIsDivided(t *testing.T) {
	const limit, machine = 1280 << 20, 16 << 30
	started := Sharing{Servers: 9, Supervised: true}
	whole := Limits{Prepared: 327_680, StateBytes: 640 << 20, HoldStateBytes: 640 << 20, SearchBytes: 40 << 20}
	divided := Limits{Prepared: 327_680, StateBytes: 64 << 20, HoldStateBytes: 640 << 20, SearchBytes: 4 << 20}
	for name, c := range map[string]struct {
		bounds  bounds
		sharing Sharing
		want    Limits
	}{
		"start in a cgroup":       {bounds{cgroup: limit, machine: machine}, started, divided},
		"start under ulimit":      {bounds{data: limit, machine: machine}, started, whole},
		"ulimit below the share":  {bounds{cgroup: 20 * limit, data: limit}, started, whole},
		"start with one server":   {bounds{cgroup: limit}, Sharing{Servers: 1, Supervised: true}, whole},
		"separate servers":        {bounds{cgroup: limit, machine: machine}, Sharing{Servers: 9}, whole},
		"start without any limit": {bounds{machine: machine}, started, Limits{StateBytes: 8 << 30, HoldStateBytes: 8 << 30}},
	} {
		t.Run(name, func(t *testing.T) { require.Equal(t, c.want, c.bounds.serverLimits(c.sharing)) })
	}
}

func TestHeapAboveItsShareKeepsHeadroom(t *testing.T) {
	rule := sharedGCPercent(100 << 20)
	for liveMiB, want := range map[uint64]int{0: 100, 30: 100, 40: 87, 50: 50, 150: 50, 1000: 25} {
		require.Equal(t, want, rule(liveMiB<<20), "%d MiB of live data", liveMiB)
	}
}
