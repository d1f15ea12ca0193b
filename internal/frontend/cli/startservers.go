package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
)

const (
	startPoll = 25 * time.Millisecond // between two checks of a starting bank
	// startPatience is how long start waits before it says what it is waiting for, and how long it
	// waits for the remaining servers once every cluster answers.
	startPatience = 10 * time.Second

	firstRestartDelay = 250 * time.Millisecond // doubles with every crash in a row
	maxRestartDelay   = 16 * time.Second
	// stableAfter is how long a server must run for its earlier crashes to be forgotten.
	stableAfter = time.Minute
	// maxFailures is how often in a row a server may exit with an error before it stays down.
	maxFailures = 3
)

// localBank is the servers that start runs as child processes.
type localBank struct {
	app *App
	dir string
	sup *supervisor
	// stdout has what the latest process of each server printed. It may be read once that process
	// has ended.
	stdout map[int]*bytes.Buffer
}

// newLocalBank prepares the servers; none runs yet. They log to the App's Err, which must be safe
// for concurrent use, and report a fatal error as JSON.
func newLocalBank(a *App, s startArgs) (*localBank, error) {
	executable, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find the raftbank executable: %w", err)
	}
	b := &localBank{app: a, dir: s.DataDir, stdout: map[int]*bytes.Buffer{}}
	for _, server := range a.Topology.Servers() {
		b.stdout[int(server.ID)] = &bytes.Buffer{}
	}
	b.sup = &supervisor{
		executable: executable,
		// Only this process may tell systemd that the service is ready.
		env: environWithout(environWithout(os.Environ(), "RAFTBANK_"), "NOTIFY_SOCKET="),
		args: func(n int) []string {
			return []string{"server", strconv.Itoa(n), "--config=" + a.ConfigPath, "--data-dir=" + b.serverDir(n),
				"--log-level=" + s.LogLevel, "--output=jsonl", "--exit-with-stdin"}
		},
		output: func(n int) (stdout, stderr io.Writer) {
			b.stdout[n].Reset()
			return b.stdout[n], a.Err
		},
	}
	return b, nil
}

func (b *localBank) serverDir(n int) string { return filepath.Join(b.dir, strconv.Itoa(n)) }

// start starts every server and waits until the bank is ready. There is no deadline, because a large
// bank may take long to replay its log. It fails as soon as a server exits.
func (b *localBank) start(ctx context.Context, access *bankAccess) error {
	token, err := access.ownToken()
	if err != nil {
		return err
	}
	c, done, err := b.app.openAs(token, clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	for _, s := range b.app.Topology.Servers() {
		if err := b.sup.start(int(s.ID)); err != nil {
			return err
		}
	}
	if err := b.await(ctx, func(ctx context.Context) error { return b.clustersAnswer(ctx, c) }); err != nil {
		return err
	}
	// A server that is about to refuse its directory should fail the start. One that waits to be
	// replaced should not: the replacement needs a running bank.
	deadline := time.Now().Add(startPatience)
	return b.await(ctx, func(ctx context.Context) error {
		err := allServersJoined(ctx, c)
		if err != nil && time.Now().After(deadline) {
			b.app.tellf("Continuing without all servers: %v", err)
			return nil
		}
		return err
	})
}

// await repeats check until it succeeds, a server exits, or ctx ends.
func (b *localBank) await(ctx context.Context, check func(context.Context) error) error {
	for began, noted := time.Now(), false; ; {
		one, cancel := context.WithTimeout(ctx, time.Second)
		err := check(one)
		cancel()
		for _, s := range b.app.Topology.Servers() {
			if how, _ := b.sup.end(int(s.ID)); how != "" {
				cause, _ := b.exitCause(int(s.ID))
				return cause
			}
		}
		if err == nil {
			return nil
		}
		if !noted && time.Since(began) > startPatience {
			b.app.notef("Still waiting for the servers: %v", err)
			noted = true
		}
		if !pause(ctx, startPoll) {
			return ctx.Err()
		}
	}
}

// clustersAnswer reads one account of every cluster, which needs a leader and a majority.
func (b *localBank) clustersAnswer(ctx context.Context, c bank) error {
	for _, cluster := range b.app.Topology.Clusters {
		if _, err := c.Balance(ctx, client.Account(cluster.Range.First)); err != nil {
			return err
		}
	}
	return nil
}

// allServersJoined names a server that is not yet a working member of its cluster.
func allServersJoined(ctx context.Context, c bank) error {
	status, err := c.Status(ctx)
	if err != nil {
		return err
	}
	for _, cluster := range status.Shards {
		for _, s := range cluster.Servers {
			if !s.Up || s.Applied == 0 {
				return fmt.Errorf("server %d has not joined its cluster (%s)", s.Server, s.Note)
			}
		}
	}
	return nil
}

// exitCause returns why the ended process of server n exited. reported is true if the server gave
// the reason itself, and false if it was killed or crashed.
func (b *localBank) exitCause(n int) (cause *exitError, reported bool) {
	for line := range bytes.Lines(b.stdout[n].Bytes()) {
		var failed struct{ Error *client.Error }
		if json.Unmarshal(line, &failed) == nil && failed.Error != nil {
			return withError(failed.Error), true
		}
	}
	how, _ := b.sup.end(n)
	return failure(client.CodeInternal, "server %d exited unexpectedly (%s)", n, how), false
}

// keepRunning restarts servers that exit, until end is called. lost delivers an error when so many
// servers of a cluster stay down that it has no majority.
func (b *localBank) keepRunning(ctx context.Context) (lost <-chan error, end func()) {
	ctx, cancel := context.WithCancel(ctx)
	failures := make(chan error, len(b.app.Topology.Servers()))
	var watchers sync.WaitGroup
	for _, cluster := range b.app.Topology.Clusters {
		var down atomic.Int32
		for _, s := range cluster.Servers {
			watchers.Go(func() {
				cause := b.watch(ctx, s.ID)
				switch {
				case cause == nil:
				case 2*int(down.Add(1)) >= len(cluster.Servers):
					failures <- failure(client.CodeInternal, "stopping, because cluster %s has lost its majority: %v", cluster.Shard, cause)
				default:
					b.app.tellf("Server %s stays down, and cluster %s continues without it: %v", s.ID, cluster.Shard, cause)
				}
			})
		}
	}
	return failures, func() { cancel(); watchers.Wait() }
}

// watch restarts one server whenever it exits. It returns nil when ctx ends, or the reason why the
// server has to stay down.
func (b *localBank) watch(ctx context.Context, id shard.ServerID) error {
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
		// A service manager signals all processes at once, and a server may be faster than this one.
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
		// Servers that restart without their data would found a new, empty bank.
		if files, _ := os.ReadDir(b.serverDir(n)); len(files) == 0 {
			return fmt.Errorf("data directory %s is missing or empty", b.serverDir(n))
		}
		if err := b.sup.start(n); err != nil {
			return err
		}
		b.app.tellf("Restarted server %d: %v", n, cause)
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
