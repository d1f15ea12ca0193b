package sandbox

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/supervisor"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/datadir"
)

const statusTimeout = 250 * time.Millisecond // short, so that a dead server does not delay polling

// Bank is a bank whose servers are child processes.
type Bank struct {
	Dir        string // has the configuration, the logs and the data directories
	ConfigPath string
	Processes  *supervisor.Supervisor
	// Client is how the bank's state is observed. Set it before Start.
	Client Client
	// Observer, if set before Start, is told of all faults, and makes the servers record events.
	Observer Observer
	// Patience replaces Timeout in Await and AwaitProgress if it is not zero.
	Patience time.Duration

	topology atomic.Pointer[shard.Topology]
	running  func(n int) bool // whether server n is running and not paused; replaced in tests

	mu sync.Mutex // guards blocked and delayed
	// blocked lists, for each server, the servers that it cannot reach.
	blocked map[int][]int
	// delayed has the servers whose messages SplitVote is delaying.
	delayed map[int]bool
}

// Client is the part of *opsclient.Client that a Bank needs.
type Client interface {
	Balance(context.Context, client.Account) (client.AccountBalance, error)
	Transfer(context.Context, client.Transfer) (client.Result, error)
	Status(context.Context) (opsapi.Status, error)
	GetTransfer(context.Context, client.ID) (client.TransferRecord, error)
	Resolve(context.Context, client.ID) (client.Result, error)
	Topology() *shard.Topology
	CheckGrow(context.Context, client.Split) (client.Growth, error)
	Grow(context.Context, client.Split, func(client.Growth)) (client.Growth, error)
}

// Topology returns the configuration, with the clusters that AddCluster has added.
func (b *Bank) Topology() *shard.Topology { return b.topology.Load() }

// New prepares a bank in the directory keep, or in a temporary one if keep is empty. It starts no
// server. end stops the servers and removes a temporary directory; call it after an error too.
func New(keep string, t *shard.Topology) (b *Bank, end func(), err error) {
	dir, remove := keep, func() {}
	if keep == "" {
		dir, err = os.MkdirTemp("", "raftbank-")
		remove = func() { _ = datadir.Disk().RemoveAll(dir) }
	} else if dir, err = filepath.Abs(keep); err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	b = &Bank{Dir: dir, ConfigPath: filepath.Join(dir, "bank.toml"), delayed: map[int]bool{}}
	if err == nil && hasOtherBank(dir, t) {
		return nil, remove, exit.Usagef("%s has the data of another bank, which must not get made-up payments", dir).Hint("choose a new directory with --data-dir DIR")
	}
	if err == nil {
		t, err = withEarlierSplits(t, b.ConfigPath)
	}
	if err == nil {
		b.topology.Store(t)
		err = WriteFile(b.ConfigPath, []byte(config.Format(t)))
	}
	if err != nil {
		return nil, remove, exit.Usagef("data directory: %v", err)
	}
	executable, err := os.Executable()
	b.Processes = &supervisor.Supervisor{Executable: executable, Args: b.serverArgs, Env: supervisor.EnvironWithout(os.Environ(), "RAFTBANK_"), LogDir: dir}
	b.running = b.Processes.Running
	return b, func() { b.Processes.StopAll(); remove() }, err
}

// hasOtherBank reports whether a directory has a server's data that no sandbox has written. Only a
// sandbox keeps the server's log beside it.
func hasOtherBank(dir string, t *shard.Topology) bool {
	return slices.ContainsFunc(t.Servers(), func(s shard.Server) bool {
		data, _ := os.ReadDir(filepath.Join(dir, s.ID.String())) // a missing directory has no data
		_, err := os.Stat(supervisor.LogPath(dir, int(s.ID)))
		return len(data) > 0 && err != nil
	})
}

// loopbackAddr matches the only part of the configuration that differs between runs.
var loopbackAddr = regexp.MustCompile(`"127\.0\.0\.1:[0-9]+"`)

// WriteFile writes a file into a bank's directory. It overwrites only a file that an earlier run
// wrote.
func WriteFile(name string, text []byte) error {
	old, err := os.ReadFile(name)
	if err == nil && !bytes.Equal(loopbackAddr.ReplaceAll(old, nil), loopbackAddr.ReplaceAll(text, nil)) {
		return exit.Usagef("%s already exists and would be overwritten", name).Hint("choose a new directory with --data-dir DIR")
	}
	return os.WriteFile(name, text, 0o600)
}

// serverArgs returns the arguments of server n's process.
func (b *Bank) serverArgs(n int) []string {
	args := []string{"server", fmt.Sprint(n), "--config", b.ConfigPath, "--data-dir", filepath.Join(b.Dir, fmt.Sprint(n)), "--exit-with-stdin", "--allow-faults"}
	if b.Observer != nil {
		args = append(args, "--record-events")
	}
	return args
}

// Start starts every server and waits until the bank is ready.
func (b *Bank) Start(ctx context.Context) error {
	for _, s := range b.Topology().Servers() {
		if err := b.Processes.Start(int(s.ID)); err != nil {
			return err
		}
	}
	for i := range b.Topology().Clusters {
		c := &b.Topology().Clusters[i]
		if c.Parent != 0 && b.Client.Topology().Cluster(c.Shard) == nil {
			continue // the founding clusters have answered, and this split has not happened
		}
		err := b.AwaitProgress(ctx, time.Second, func(ctx context.Context) (uint64, error) {
			if err := b.Died(); err != nil || c.Range.Len() == 0 {
				return 0, err
			}
			_, err := b.Client.Balance(ctx, client.Account(c.Range.First)) // succeeds once the accounts are open
			return b.countFiles(), err
		})
		if err == nil {
			_, err = b.AwaitLeader(ctx, c)
		}
		if err != nil {
			return fmt.Errorf("the bank did not start: %w", err)
		}
	}
	return nil
}

// countFiles measures the progress of new servers, which spend their start on creating and syncing
// files.
func (b *Bank) countFiles() (files uint64) {
	_ = filepath.WalkDir(b.Dir, func(string, fs.DirEntry, error) error {
		files++
		return nil
	})
	return files
}

// exitedError reports a server that exited although it should be running.
type exitedError string

func (e exitedError) Error() string { return string(e) }

// Died returns an error that describes the first server that has exited, or nil. b may be nil.
func (b *Bank) Died() error {
	if b == nil {
		return nil
	}
	for _, s := range b.Topology().Servers() {
		n := int(s.ID)
		if how, _ := b.Processes.Ended(n); how != "" {
			return exitedError(fmt.Sprintf("server %d exited unexpectedly: %s; end of its log: %s", n, how, strings.ReplaceAll(b.Processes.LogTail(n, 3), "\n", " / ")))
		}
	}
	return nil
}

// AwaitLeader waits until a cluster has a leader that reaches a majority, and until every server
// that it reaches has caught up with it.
func (b *Bank) AwaitLeader(ctx context.Context, c *shard.Cluster) (leader opsapi.ServerStatus, err error) {
	if most := b.largestGroup(c); 2*most <= len(c.Servers) {
		return leader, exit.Errorf(client.CodeRefused, "%s has no majority: only %d of %d servers are running", c.Shard, most, len(c.Servers)).
			Hint("restart the others: Restart %s", c.Shard)
	}
	target := uint64(0)
	err = b.AwaitProgress(ctx, statusTimeout, func(ctx context.Context) (applied uint64, err error) {
		all, err := b.Client.Status(ctx)
		if err != nil {
			return 0, err
		}
		seen := all.Cluster(int(c.Shard))
		l := seen.LeadingServer()
		if l == nil || 2*len(b.reachable(c, l.Server)) <= len(c.Servers) {
			return 0, fmt.Errorf("%s has no leader", c.Shard)
		}
		leader = *l
		if target == 0 {
			target = l.Commit
		}
		for _, s := range seen.Servers {
			applied += min(s.Applied, target)
			if slices.Contains(b.reachable(c, l.Server), s.Server) && (!s.Up || s.Note != "" || s.Term != l.Term || s.Applied < target) {
				err = fmt.Errorf("server %d does not follow the leader of %s", s.Server, c.Shard)
			}
		}
		return applied, err
	})
	return leader, err
}

// reachable returns the running servers of a cluster that server n can reach, including itself. It
// returns none if n is not running.
func (b *Bank) reachable(c *shard.Cluster, n int) (list []int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, s := range c.Servers {
		if other := int(s.ID); b.running(n) && b.running(other) && !slices.Contains(b.blocked[n], other) {
			list = append(list, other)
		}
	}
	return list
}

// largestGroup returns the largest number of a cluster's servers that any one of them can reach.
func (b *Bank) largestGroup(c *shard.Cluster) (most int) {
	for _, s := range c.Servers {
		most = max(most, len(b.reachable(c, int(s.ID))))
	}
	return most
}

// Condition returns "killed", "paused" or "cut off" for a server with that fault, and otherwise "".
// A server is cut off if it reaches no other server of its cluster.
func (b *Bank) Condition(n int) string {
	switch b.Processes.State(n) {
	case supervisor.Dead:
		return "killed"
	case supervisor.Paused:
		return "paused"
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	_, c, _ := b.Topology().Server(shard.ServerID(n))
	reaches := func(s shard.Server) bool { return int(s.ID) != n && !slices.Contains(b.blocked[n], int(s.ID)) }
	if len(b.blocked[n]) > 0 && !slices.ContainsFunc(c.Servers, reaches) {
		return "cut off"
	}
	return ""
}

// DataDirs returns the servers' data directories. b may be nil.
func (b *Bank) DataDirs() (dirs []string) {
	if b == nil {
		return nil
	}
	for _, server := range b.Topology().Servers() {
		dirs = append(dirs, filepath.Join(b.Dir, fmt.Sprint(int(server.ID))))
	}
	return dirs
}

// PIDs returns the process ids of the servers. b may be nil.
func (b *Bank) PIDs() (pids []int) {
	if b == nil {
		return nil
	}
	for _, server := range b.Topology().Servers() {
		if pid, ok := b.Processes.PID(int(server.ID)); ok {
			pids = append(pids, pid)
		}
	}
	return pids
}
