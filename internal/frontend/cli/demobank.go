package cli

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/config"
)

// Bounds of the demo's waiting.
const (
	demoPoll  = 10 * time.Millisecond  // between two looks at the bank
	demoLook  = 250 * time.Millisecond // one look: a dead server must not hold it up
	demoBound = 20 * time.Second       // for a start, and for what follows a fault
)

// demoBank is a bank of child processes, their directory, and a client.
type demoBank struct {
	topology *shard.Topology
	dir      string
	sup      *supervisor
	client   bank
	config   string // path of the configuration file

	mu sync.Mutex // guards blocked
	// blocked is whom each server must not see.
	blocked map[int][]int
}

// makeBank prepares a bank in a directory: keep, or a temporary one. Nothing runs yet. end stops the servers, and removes what is
// temporary.
func makeBank(keep string, t *shard.Topology) (b *demoBank, end func(), err error) {
	dir, remove := keep, func() {}
	if keep == "" {
		dir, err = os.MkdirTemp("", "raftbank-")
		remove = func() { _ = os.RemoveAll(dir) }
	} else if dir, err = filepath.Abs(keep); err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	b = &demoBank{topology: t, dir: dir, config: filepath.Join(dir, "bank.toml")}
	if err == nil {
		err = writeOwn(b.config, []byte(config.Format(t)))
	}
	if err != nil {
		return nil, remove, usageError("data directory: %v", err)
	}
	executable, err := os.Executable()
	b.sup = &supervisor{executable: executable, args: b.serverArgs, env: environWithout(os.Environ(), "RAFTBANK_"), logs: dir}
	return b, func() { b.sup.stopAll(); remove() }, err
}

// ownPort is what changes in the configuration from one run in a kept directory to the next.
var ownPort = regexp.MustCompile(`"127\.0\.0\.1:[0-9]+"`)

// writeOwn writes a file that an earlier run may have left, and overwrites no other.
func writeOwn(name string, text []byte) error {
	old, err := os.ReadFile(name)
	if err == nil && !bytes.Equal(ownPort.ReplaceAll(old, nil), ownPort.ReplaceAll(text, nil)) {
		return usageError("%s already exists and would be overwritten", name).hint("choose a new directory with --data-dir DIR")
	}
	return os.WriteFile(name, text, 0o600)
}

// serverArgs are the arguments of server n's process.
func (b *demoBank) serverArgs(n int) []string {
	return []string{"server", fmt.Sprint(n), "--config", b.config, "--data-dir", filepath.Join(b.dir, fmt.Sprint(n)), "--exit-with-stdin", "--allow-faults"}
}

// startAll starts every server and waits until the bank serves.
func (b *demoBank) startAll(ctx context.Context) error {
	for _, s := range b.topology.Servers() {
		if err := b.sup.start(int(s.ID)); err != nil {
			return err
		}
	}
	for i := range b.topology.Clusters {
		c := &b.topology.Clusters[i]
		err := b.await(ctx, func(ctx context.Context) error {
			if err := b.died(); err != nil {
				return err
			}
			_, err := b.client.Balance(ctx, client.Account(c.Range.First)) // answered once the accounts are open
			return err
		})
		if err == nil {
			_, err = b.awaitLeader(ctx, c)
		}
		if err != nil {
			return fmt.Errorf("the bank did not start: %w", err)
		}
	}
	return nil
}

// endedError says which server has ended that should run.
type endedError string

func (e endedError) Error() string { return string(e) }

// died says which server has ended, how, and its last words; nil: none.
func (b *demoBank) died() error {
	if b == nil {
		return nil
	}
	for _, s := range b.topology.Servers() {
		n := int(s.ID)
		if how, _ := b.sup.end(n); how != "" {
			return endedError(fmt.Sprintf("server %d exited unexpectedly: %s; end of its log: %s", n, how, strings.ReplaceAll(b.sup.lastWords(n, 3), "\n", " / ")))
		}
	}
	return nil
}

// await repeats a call until it succeeds, a server has ended that should run, or the time is over.
func (b *demoBank) await(ctx context.Context, call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, demoBound)
	defer cancel()
	for {
		one, done := context.WithTimeout(ctx, time.Second)
		err := call(one)
		done()
		if _, ended := err.(endedError); err == nil || ended {
			return err
		}
		select {
		case <-time.After(demoPoll):
		case <-ctx.Done():
			return err
		}
	}
}

// awaitLeader waits until a cluster has a leader that a majority sees, and all who see it have what it had committed at first.
func (b *demoBank) awaitLeader(ctx context.Context, c *shard.Cluster) (leader client.ServerStatus, err error) {
	if most := b.most(c); 2*most <= len(c.Servers) {
		return leader, failure(client.CodeRefused, "%s has no majority: only %d of %d servers are running", c.Shard, most, len(c.Servers)).
			hint("restart the others: Restart %s", c.Shard)
	}
	target := uint64(0)
	err = b.await(ctx, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, demoLook)
		defer cancel()
		all, err := b.client.Status(ctx)
		if err != nil {
			return err
		}
		seen := all.Cluster(int(c.Shard))
		l := seen.LeadingServer()
		if l == nil || 2*len(b.sees(c, l.Server)) <= len(c.Servers) {
			return fmt.Errorf("%s has no leader", c.Shard)
		}
		if leader = *l; target == 0 {
			target = l.Commit
		}
		for _, s := range seen.Servers {
			if slices.Contains(b.sees(c, l.Server), s.Server) && (!s.Up || s.Note != "" || s.Term != l.Term || s.Applied < target) {
				return fmt.Errorf("server %d does not follow the leader of %s", s.Server, c.Shard)
			}
		}
		return nil
	})
	return leader, err
}

// sees returns the servers of a cluster that run and that a server sees, itself included; none if it does not run.
func (b *demoBank) sees(c *shard.Cluster, n int) (list []int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range c.Servers {
		if other := int(s.ID); b.sup.serving(n) && b.sup.serving(other) && !slices.Contains(b.blocked[n], other) {
			list = append(list, other)
		}
	}
	return list
}

// most returns how many servers of a cluster one of them sees at most.
func (b *demoBank) most(c *shard.Cluster) (most int) {
	for _, s := range c.Servers {
		most = max(most, len(b.sees(c, int(s.ID))))
	}
	return most
}
