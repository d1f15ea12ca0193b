package supervisor

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/platform"
)

// configPoll is the time between two looks at the configuration file.
const configPoll = 250 * time.Millisecond

// followSplits starts the servers of clusters that are added to the configuration, and stops those
// of a cancelled split, until ctx ends.
func (b *Bank) followSplits(ctx context.Context, watchers map[shard.ID]*watcher) {
	var t *shard.Topology
	for pause(ctx, configPoll) {
		path, read := b.o.Reload()
		changed := read != nil
		if changed {
			t = read
			b.mu.Lock()
			b.o.ConfigPath = path
			b.mu.Unlock()
		}
		for id, w := range watchers {
			if t == nil || b.present.Cluster(id) != nil {
				continue
			}
			c := t.Cluster(id)
			listed := c != nil && c.Parent == w.cluster.Parent && slices.Equal(c.Servers, w.cluster.Servers)
			if !listed && b.o.Cancelled(ctx, w.cluster) {
				b.discard(w)
				delete(watchers, id)
				changed = true
			}
		}
		if !changed {
			continue
		}
		for _, c := range t.Clusters {
			if c.Parent == 0 || watchers[c.Shard] != nil {
				continue
			}
			if err := b.startCluster(c); err != nil {
				b.o.Warnf("Cannot start the servers of the new cluster %s: %v", c.Shard, err)
				b.stopCluster(c)
				continue
			}
			b.o.Notef("Started the servers of the new cluster %s", c.Shard)
			watchers[c.Shard] = b.watchCluster(ctx, c, b.warnOfLoss)
		}
	}
}

// warnOfLoss warns that a new cluster has lost its majority. The bank keeps running, because the
// split that creates the cluster may not have happened.
func (b *Bank) warnOfLoss(c shard.ID, cause error) {
	b.o.Warnf("The new cluster %s has no majority: %v. Fix the cause and restart this command", c, cause)
}

func (b *Bank) stopCluster(c shard.Cluster) {
	for _, s := range c.Servers {
		_ = b.sup.Kill(int(s.ID)) // fails if it has already exited
	}
}

// discard stops the servers of a cancelled split. It moves their data aside, because the next split
// gives their numbers to other servers.
func (b *Bank) discard(w *watcher) {
	w.stop()
	b.stopCluster(w.cluster)
	for _, s := range w.cluster.Servers {
		dir := b.serverDir(int(s.ID))
		aside := fmt.Sprintf("%s.cancelled-%d", dir, time.Now().UnixMilli())
		if err := platform.Rename(dir, aside); err == nil {
			b.o.Notef("Stopped server %s of the cancelled split. You can delete %s", s.ID, aside)
		} else if !os.IsNotExist(err) {
			b.o.Warnf("Stopped server %s of the cancelled split, but cannot move its data aside: %v", s.ID, err)
		}
	}
}
