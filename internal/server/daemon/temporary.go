package daemon

import (
	"context"
	"net"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// hurriedTickInterval is the length of a temporary server's ticks until it leads.
const hurriedTickInterval = 4 * time.Millisecond

// RunTemporary is Run for the only server of a cluster in a throwaway bank. It keeps its files in fs,
// serves on l, which it closes, and shortens the election timeout before its first term: it has no
// rival to wait for.
func RunTemporary(ctx context.Context, o Options, fs vfs.FS, l net.Listener) error {
	defer l.Close() // in case the server fails before it serves
	return (&node{o: o, listener: l}).run(ctx, fs, hurriedTickInterval)
}
