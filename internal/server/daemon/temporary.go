package daemon

import (
	"context"
	"net"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/network/transport"
)

// fastTickInterval is the tick interval of a temporary server until it becomes leader.
const fastTickInterval = 4 * time.Millisecond

// RunOn is Run for tests that supply the file system and the network. It closes l.
func RunOn(ctx context.Context, o Options, fs vfs.FS, l transport.Network) error {
	defer l.Close()
	return (&node{o: o, listener: l}).run(ctx, fs, tickInterval)
}

// RunTemporary is Run for the only server of a cluster in a temporary bank. It keeps its files in
// fs, and serves on l, which it closes. It shortens the first election timeout, because there is no
// other candidate to wait for.
func RunTemporary(ctx context.Context, o Options, fs vfs.FS, l net.Listener) error {
	defer l.Close() // in case the server fails before it serves
	return (&node{o: o, listener: l}).run(ctx, fs, fastTickInterval)
}
