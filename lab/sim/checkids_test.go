package sim

import (
	"testing"

	"raftbank/internal/core/wire"
)

func TestOnlyPromptRepliesMakeAClusterResponsive(t *testing.T) {
	// The two delays are on either side of promptUs.
	for delayUs, want := range map[int64]bool{millisecond: true, 600 * millisecond: false} {
		w := &world{o: Options{IDCheck: true}}
		watch := newIDWatch(&clientProc{w: w})
		watch.noteSent(&wire.StatusRequest{Header: wire.Header{Request: 1}})
		w.now += delayUs
		watch.noteReceived(1, &wire.Reply{Request: 1, Status: wire.StatusOK})
		w.now += millisecond
		if got := watch.isResponsive(1, w.now); got != want {
			t.Errorf("after a reply that took %d µs, the cluster counts as responsive: %t, want the opposite", delayUs, got)
		}
	}
}
