package webhook

import (
	"log/slog"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"
)

// TestPowerFailureRepeatsAtMostOneEvent looks at what a power failure would leave before every disk
// operation and during every request. It also counts the syncs.
func TestPowerFailureRepeatsAtMostOneEvent(t *testing.T) {
	const events = 120 // the position grows to two digits, and to three
	disk := vfs.NewCrashableMem()
	random := rand.New(rand.NewPCG(1, 2))
	var received, accepted, syncs int

	// The position that a crash leaves repeats at most one event, and skips none.
	crash := func() {
		for _, percent := range []int{0, 50, 100} {
			left := positions{fs: disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: percent, RNG: random}), dir: "/hooks"}
			text, err := left.load("a")
			saved, _ := strconv.Atoi(text)
			require.NoError(t, err)
			require.GreaterOrEqual(t, saved, received-1)
			require.LessOrEqual(t, saved, accepted)
		}
	}
	p, err := openPositions(errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData {
			syncs++
		}
		crash()
		return nil
	})), "/hooks")
	require.NoError(t, err)
	r := &receiver{answer: func(attempt int, r *http.Request, _ http.ResponseWriter) {
		require.Equal(t, "evt_"+strconv.Itoa(attempt), r.Header.Get("webhook-id"), "request %d", attempt)
		received++
		crash()
		accepted++
	}}

	// Deliver all events, with about one sync each.
	var feed fakeFeed
	feed.add(events)
	d := &delivery{Name: "a", url: unusedURL, feed: feed.read, positions: p, transport: r, log: slog.New(slog.DiscardHandler)}
	syncs = 0
	again, err := d.sendPage(t.Context())
	require.NoError(t, err)
	require.Nil(t, again)
	require.Equal(t, events, accepted)
	require.LessOrEqual(t, syncs, events+3)
}

func TestFindDir(t *testing.T) {
	beside := filepath.Join("etc", "data")
	for name, x := range map[string]struct {
		files []string
		want  string
	}{
		"a first start":                {nil, beside},
		"a directory made for it":      {[]string{"data/LOCK"}, "data"},
		"positions in both":            {[]string{"data/a.position", "etc/data/a.position"}, "data"},
		"a namesake without positions": {[]string{"data/notes", "etc/data/a.position"}, beside},
		"a file of that name":          {[]string{"data"}, beside},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, file := range append(x.files, "etc/webhooks.toml") {
				require.NoError(t, os.MkdirAll(filepath.Dir(file), 0o700))
				require.NoError(t, os.WriteFile(file, nil, 0o600))
			}
			require.Equal(t, x.want, FindDir("etc/webhooks.toml", "data"))
		})
	}

	// An absolute directory stays, and nothing is stored beside a device or a pipe.
	absolute := filepath.Join(t.TempDir(), "data")
	require.Equal(t, absolute, FindDir("doc.go", absolute))
	require.Equal(t, "data", FindDir(os.DevNull, "data"))
}
