package config

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/pelletier/go-toml/v2"

	"raftbank/internal/core/shard"
)

// Watcher follows the servers' addresses in the configuration file of a running process. Nothing
// else in the file takes effect before a restart.
type Watcher struct {
	// Addresses holds the current addresses, and may be read by any goroutine. A server that
	// disappears from the file keeps its address.
	Addresses atomic.Pointer[shard.Addresses]

	path     string
	running  *shard.Topology
	founding *shard.Topology
	latest   atomic.Pointer[parsed] // the content that was judged last; nil before the first
	seen     reading                // the file at the last check
	judged   bool                   // seen has been applied or rejected
}

// parsed is the topology in the file, or the error from reading or parsing it.
type parsed struct {
	topology *shard.Topology
	err      error
}

// A reading is the content of the file, or the error from reading it.
type reading struct {
	data    []byte
	failure string
}

// NewWatcher returns a watcher of the file from which t was loaded, or nil if path is not a regular
// file. A pipe cannot be read twice.
func NewWatcher(path string, t *shard.Topology) *Watcher {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	w, addresses := &Watcher{path: path, running: t, founding: t.Founding()}, t.Addresses()
	w.Addresses.Store(&addresses)
	return w
}

// Check reads the file, and returns the servers whose address has changed, sorted by id. New
// content is applied only after two consecutive checks have seen it, because a file that is half
// overwritten can happen to be valid. With force, it is applied at once.
//
// After an error, the previous addresses stay in effect. The same content is reported only once,
// unless force is set. Check must not be called concurrently.
func (w *Watcher) Check(force bool) (moved []shard.Server, err error) {
	var now reading
	if now.data, err = read(w.path); err != nil {
		now.failure = err.Error()
	}
	changed := now.failure != w.seen.failure || !bytes.Equal(now.data, w.seen.data)
	skip := !force && (changed || w.judged)
	w.seen, w.judged = now, force || !changed
	if skip {
		return nil, nil
	}
	var t *shard.Topology
	if err == nil {
		t, _, err = Parse(now.data, w.path)
	}
	if err != nil {
		err = lines(err)[0] // one line for the log
	}
	w.latest.Store(&parsed{t, err})
	if err != nil {
		return nil, err
	}
	return w.apply(t, now.data)
}

// RestartError returns why a server would refuse to start with the file as Check last judged it, or
// nil. Any goroutine may call it.
func (w *Watcher) RestartError(server shard.ServerID) error {
	switch latest := w.latest.Load(); {
	case latest == nil:
		return nil
	case latest.err != nil:
		return latest.err
	default:
		return restartError(server, w.running, latest.topology, w.path)
	}
}

// apply takes the addresses of t, which was parsed from data.
func (w *Watcher) apply(t *shard.Topology, data []byte) (moved []shard.Server, err error) {
	old, listed := *w.Addresses.Load(), t.Addresses()
	next := old.With(listed)
	// A truncated file can be a valid configuration of the default bank, whose servers are on
	// loopback.
	if !listsFoundingClusters(data) && !maps.Equal(old, old.With(t.Founding().WithoutAdded().Addresses())) {
		return nil, fmt.Errorf("%s does not list the bank's clusters, so it seems to be incomplete", w.path)
	}
	if what, _, _ := strings.Cut(w.founding.Difference(0, t.Founding()), ":"); what != "" {
		return nil, fmt.Errorf("%s differs from the running configuration in more than addresses (%s)", w.path, what)
	}
	for _, id := range slices.Sorted(maps.Keys(listed)) {
		if was, ok := old[id]; ok && was != listed[id] {
			moved = append(moved, shard.Server{ID: id, Addr: listed[id]})
		}
	}
	if !maps.Equal(old, next) {
		w.Addresses.Store(&next)
	}
	return moved, nil
}

// listsFoundingClusters reports whether a file that Parse has accepted lists a founding cluster.
func listsFoundingClusters(data []byte) bool {
	var f file
	return toml.Unmarshal(data, &f) == nil && slices.ContainsFunc(f.Clusters, func(c fileCluster) bool { return c.Parent == 0 })
}
