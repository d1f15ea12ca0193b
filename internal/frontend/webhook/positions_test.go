package webhook

import (
	"log/slog"
	"math/rand/v2"
	"net/http"
	"strconv"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// TestPowerFailureRepeatsAtMostOneEvent looks at what a power failure would leave before every disk
// operation and during every request. It also counts the syncs.
func TestPowerFailureRepeatsAtMostOneEvent(t *testing.T) {
	const events = 120 // the position grows to two digits, and to three
	disk := vfs.NewCrashableMem()
	random := rand.New(rand.NewPCG(1, 2))
	var received, accepted, syncs int
	crash := func() {
		for _, percent := range []int{0, 50, 100} {
			left := positions{fs: disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: random}), dir: "/hooks"}
			text, err := left.load("a")
			saved, _ := strconv.Atoi(text)
			if err != nil || saved < received-1 || saved > accepted {
				t.Fatalf("with %d events received and %d accepted, a crash leaves position %q: %v", received, accepted, text, err)
			}
		}
	}
	p, err := openPositions(errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData {
			syncs++
		}
		crash()
		return nil
	})), "/hooks")
	if err != nil {
		t.Fatal(err)
	}
	r := &receiver{answer: func(attempt int, r *http.Request, _ http.ResponseWriter) {
		if id := r.Header.Get("webhook-id"); id != "evt_"+strconv.Itoa(attempt) {
			t.Errorf("request %d has event %s", attempt, id)
		}
		received++
		crash()
		accepted++
	}}
	var feed fakeFeed
	feed.add(events)
	d := &delivery{Endpoint: Endpoint{Name: "a", url: unusedURL}, feed: feed.read, positions: p, transport: r, log: slog.New(slog.DiscardHandler)}
	syncs = 0
	if again, err := d.sendPage(t.Context()); again != nil || err != nil || accepted != events {
		t.Fatalf("%d events were delivered: %+v, %v", accepted, again, err)
	}
	if syncs > events+3 {
		t.Errorf("%d events took %d syncs; want at most %d", events, syncs, events+3)
	}
}
