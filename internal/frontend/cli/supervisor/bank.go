package supervisor

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/support/platform"
)

const (
	startPoll = 25 * time.Millisecond // between two checks of a starting bank
	// startPatience is how long Start waits before it says what it is waiting for, and how long it
	// waits for the remaining servers once every cluster answers.
	startPatience = 10 * time.Second

	firstRestartDelay = 250 * time.Millisecond // doubles with every crash in a row
	maxRestartDelay   = 16 * time.Second
	// stableAfter is how long a server must run for its earlier crashes to be forgotten.
	stableAfter = time.Minute
	// maxFailures is how often in a row a server may exit with an error before it stays down.
	maxFailures = 3
)

// BankOptions describe a bank whose servers all run on this machine.
type BankOptions struct {
	Topology   *shard.Topology
	ConfigPath string // "": the default configuration
	DataDir    string // has one subdirectory per server
	LogLevel   string
	Env        []string // further variables of the servers
	// Flags returns further flags of one server.
	Flags func(shard.ServerID) []string
	// Log receives the servers' logs. It must be safe for concurrent use.
	Log io.Writer
	// Notef reports progress, and Warnf reports servers that were restarted or stay down.
	Notef, Warnf func(format string, args ...any)
	// Reload returns the configuration and its file if that has changed, and otherwise nil.
	Reload func() (path string, t *shard.Topology)
	// Cancelled reports whether the bank confirms that it neither has a cluster nor plans to add
	// it.
	Cancelled func(context.Context, shard.Cluster) bool
}

// Client is what a Bank needs to find out whether its servers are ready.
type Client interface {
	Balance(context.Context, client.Account) (client.AccountBalance, error)
	Status(context.Context) (opsapi.Status, error)
	Topology() *shard.Topology
}

// Bank runs all servers of a bank, and restarts those that exit.
type Bank struct {
	o   BankOptions
	sup *Supervisor
	// clusters lists the clusters that Start has started. present is the topology that the bank
	// reported during Start.
	clusters []shard.Cluster
	present  *shard.Topology

	mu sync.Mutex // guards o.ConfigPath and stdout
	// stdout has what the latest process of each server printed. It may be read once that process
	// has ended.
	stdout map[int]*bytes.Buffer
}

// NewBank prepares the servers without starting them.
func NewBank(o BankOptions) (*Bank, error) {
	executable, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the raftbank Executable: %w", err)
	}
	b := &Bank{o: o, stdout: map[int]*bytes.Buffer{}}
	b.sup = &Supervisor{
		Executable: executable,
		// Only this process may tell systemd that the service is ready.
		Env: EnvironWithout(EnvironWithout(os.Environ(), "RAFTBANK_"), "NOTIFY_SOCKET="),
		Args: func(n int) []string {
			b.mu.Lock()
			defer b.mu.Unlock()
			args := []string{"server", strconv.Itoa(n), "--config=" + b.o.ConfigPath, "--data-dir=" + b.serverDir(n),
				"--log-level=" + o.LogLevel, "--output=jsonl", "--exit-with-stdin"}
			return append(args, o.Flags(shard.ServerID(n))...)
		},
		Output: func(n int) (stdout, stderr io.Writer) {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.stdout[n] = &bytes.Buffer{}
			return b.stdout[n], o.Log
		},
	}
	for _, variable := range os.Environ() {
		if strings.HasPrefix(variable, "RAFTBANK_SCRUB_") { // the configuration file has no keys for these
			b.sup.Env = append(b.sup.Env, variable)
		}
	}
	b.sup.Env = append(b.sup.Env, o.Env...)
	if n := ServerProcs(len(o.Topology.Servers())); n > 0 && os.Getenv("GOMAXPROCS") == "" {
		b.sup.Env = append(b.sup.Env, "GOMAXPROCS="+strconv.Itoa(n))
	}
	return b, nil
}

func (b *Bank) serverDir(n int) string { return filepath.Join(b.o.DataDir, strconv.Itoa(n)) }

// Start starts every server and waits until the bank is ready. There is no deadline, because a large
// bank may take long to replay its log. It fails as soon as a server exits, unless that server
// only waits for a split.
func (b *Bank) Start(ctx context.Context, c Client) error {
	for _, cluster := range b.o.Topology.Clusters {
		b.clusters = append(b.clusters, cluster)
		if err := b.startCluster(cluster); err != nil {
			return err
		}
	}
	if err := b.await(ctx, func(ctx context.Context) error { return clustersAnswer(ctx, c, b.o.Topology.Founding().Clusters) }); err != nil {
		return err
	}
	// The configuration may lack splits. Their servers ask the bank for what they need.
	b.present = c.Topology()
	for _, cluster := range b.present.Clusters {
		if files, _ := platform.Contents(b.serverDir(int(cluster.Servers[0].ID))); len(files) > 0 && b.o.Topology.Cluster(cluster.Shard) == nil {
			b.clusters = append(b.clusters, cluster)
			if err := b.startCluster(cluster); err != nil {
				return err
			}
		}
	}
	if b.present.Version() > shard.FirstVersion {
		if err := b.await(ctx, func(ctx context.Context) error { return clustersAnswer(ctx, c, b.clusters) }); err != nil {
			return err
		}
	}
	// A server that is about to refuse its directory should fail the start. A server that waits to
	// be replaced should not: the replacement needs a running bank.
	deadline := time.Now().Add(startPatience)
	return b.await(ctx, func(ctx context.Context) error {
		err := allServersJoined(ctx, c)
		if err != nil && time.Now().After(deadline) {
			b.o.Warnf("Continuing without all servers: %v", err)
			return nil
		}
		return err
	})
}

func (b *Bank) startCluster(c shard.Cluster) error {
	for _, s := range c.Servers {
		if err := b.sup.Start(int(s.ID)); err != nil {
			return err
		}
	}
	return nil
}

// await repeats check until it succeeds, a server exits, or ctx ends.
func (b *Bank) await(ctx context.Context, check func(context.Context) error) error {
	for began, noted := time.Now(), false; ; {
		one, cancel := context.WithTimeout(ctx, time.Second)
		err := check(one)
		cancel()
		if cause := b.firstExit(); cause != nil {
			return cause
		}
		if err == nil {
			return nil
		}
		if !noted && time.Since(began) > startPatience {
			b.o.Notef("Still waiting for the servers: %v", err)
			noted = true
		}
		if !pause(ctx, startPoll) {
			return ctx.Err()
		}
	}
}

// firstExit returns why a server has exited, or nil. It skips the servers of a split that is not
// known to have happened, because the bank runs without them.
func (b *Bank) firstExit() *exit.Error {
	for _, c := range b.clusters {
		if c.Parent != 0 && (b.present == nil || b.present.Cluster(c.Shard) == nil) {
			continue
		}
		for _, s := range c.Servers {
			if how, _ := b.sup.Ended(int(s.ID)); how != "" {
				cause, _ := b.exitCause(int(s.ID))
				return cause
			}
		}
	}
	return nil
}

// Size returns how many servers the bank had when Start returned.
func (b *Bank) Size() int { return len(b.present.Servers()) }

// clustersAnswer reads one account of every cluster, which needs a leader and a majority.
func clustersAnswer(ctx context.Context, c Client, clusters []shard.Cluster) error {
	for _, cluster := range clusters {
		if cluster.Range.Len() == 0 {
			// Splits have left this cluster no founding account to read. allServersJoined waits for
			// it instead.
			continue
		}
		if _, err := c.Balance(ctx, client.Account(cluster.Range.First)); err != nil {
			return err
		}
	}
	return nil
}

// allServersJoined names a server that is not yet a working member of its cluster.
func allServersJoined(ctx context.Context, c Client) error {
	status, err := c.Status(ctx)
	if err != nil {
		return err
	}
	for _, cluster := range status.Shards {
		for _, s := range cluster.WithoutPending().Servers {
			if !s.Up || s.Applied == 0 {
				return fmt.Errorf("server %d has not joined its cluster (%s)", s.Server, s.Note)
			}
		}
	}
	return nil
}

// exitCause returns why the ended process of server n exited. reported is true if the server gave
// the reason itself, and false if it was killed or crashed.
func (b *Bank) exitCause(n int) (cause *exit.Error, reported bool) {
	b.mu.Lock()
	printed := b.stdout[n].Bytes()
	b.mu.Unlock()
	for line := range bytes.Lines(printed) {
		var failed struct{ Error *client.Error }
		if json.Unmarshal(line, &failed) == nil && failed.Error != nil {
			return exit.Wrap(failed.Error), true
		}
	}
	how, _ := b.sup.Ended(n)
	return exit.Errorf(client.CodeInternal, "server %d exited unexpectedly (%s)", n, how), false
}

// KeepRunning restarts servers that exit and starts those of new clusters, until end is called. lost
// delivers an error when so many servers of a cluster stay down that it has no majority.
func (b *Bank) KeepRunning(ctx context.Context) (lost <-chan error, end func()) {
	ctx, cancel := context.WithCancel(ctx)
	failures := make(chan error, len(b.clusters))
	watchers := map[shard.ID]*watcher{}
	for _, cluster := range b.clusters {
		onLoss := func(id shard.ID, cause error) {
			failures <- exit.Errorf(client.CodeInternal, "stopping, because cluster %s has lost its majority: %v", id, cause)
		}
		if b.present.Cluster(cluster.Shard) == nil {
			onLoss = b.warnOfLoss
		}
		watchers[cluster.Shard] = b.watchCluster(ctx, cluster, onLoss)
	}
	var following sync.WaitGroup
	following.Go(func() {
		b.followSplits(ctx, watchers)
		for _, w := range watchers {
			w.stop()
		}
	})
	return failures, func() { cancel(); following.Wait() }
}

// watcher restarts the servers of one cluster.
type watcher struct {
	cluster shard.Cluster
	stop    func() // waits until it has ended
}

// watchCluster calls onLoss once, when a majority of the cluster's servers stay down.
func (b *Bank) watchCluster(ctx context.Context, c shard.Cluster, onLoss func(shard.ID, error)) *watcher {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	var down atomic.Int32
	for _, s := range c.Servers {
		running.Go(func() {
			cause := b.watch(ctx, s.ID)
			if cause == nil {
				return
			}
			switch n, fatal := int(down.Add(1)), (len(c.Servers)+1)/2; {
			case n == fatal:
				onLoss(c.Shard, cause)
			case n < fatal && b.present.Cluster(c.Shard) == nil:
				b.o.Warnf("Server %s of the new cluster %s stays down, and a split waits for all of its servers. "+
					"Fix the cause and restart this command: %v", s.ID, c.Shard, cause)
			case n < fatal:
				b.o.Warnf("Server %s stays down, and cluster %s continues without it: %v", s.ID, c.Shard, cause)
			}
		})
	}
	return &watcher{cluster: c, stop: func() { cancel(); running.Wait() }}
}

// watch restarts one server whenever it exits. It returns nil when ctx ends, or the reason why the
// server has to stay down.
func (b *Bank) watch(ctx context.Context, id shard.ServerID) error {
	n, delay, failures := int(id), firstRestartDelay, 0
	for {
		began := time.Now()
		select {
		case <-ctx.Done():
			return nil
		case <-b.sup.exited(n):
		}
		if time.Since(began) > stableAfter {
			delay, failures = firstRestartDelay, 0
		}
		// A service manager signals all processes at once, and a server may exit before this
		// process handles its own signal.
		if !pause(ctx, firstRestartDelay) {
			return nil
		}
		cause, reported := b.exitCause(n)
		if reported {
			failures++
		}
		if failures == maxFailures {
			return cause
		}
		if !pause(ctx, delay-firstRestartDelay) {
			return nil
		}
		// Servers that restart without their data would create a new, empty bank.
		if files, _ := platform.Contents(b.serverDir(n)); len(files) == 0 {
			return fmt.Errorf("data directory %s is missing or empty", b.serverDir(n))
		}
		if err := b.sup.Start(n); err != nil {
			return err
		}
		b.o.Warnf("Restarted server %d: %v", n, cause)
		delay = min(2*delay, maxRestartDelay)
	}
}

// pause waits for d, and reports false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// Stop stops every server and waits for it.
func (b *Bank) Stop() { b.sup.StopAll() }
