package daemon

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	goflag "flag"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/skip"
)

// wait is the timeout for everything that a test waits for. Only a failing test reaches it.
const wait = 30 * time.Second

// cluster is a bank in this process, on free ports.
type cluster struct {
	t           *testing.T
	dir         string
	topology    *shard.Topology
	running     map[shard.ServerID]*process
	request     uint64
	force       bool // start with --force-bootstrap
	founding    Founding
	storage     Storage
	silentAfter time.Duration
	replace     map[shard.ServerID]bool // start with Options.Replace
	attempt     uint64                  // identifies the operator's current attempt to replace a server
	monitors    map[shard.ServerID]*Monitor
	files       map[shard.ServerID]*shard.Topology // configurations that differ from topology
	token       string                             // the token that ask connects with
}

// process is one run of a node.
type process struct {
	cancel context.CancelFunc
	done   chan error
	disk   atomic.Bool // fsync fails
	full   atomic.Bool // the disk reports that it is nearly full
	log    safeBuffer
}

type safeBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *safeBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *safeBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

// newCluster returns a bank of one shard on three servers.
func newCluster(t *testing.T) *cluster { return newBank(t, bankSize{clusters: 1, replicas: 3}) }

// bankSize is the number of clusters, and of servers in each.
type bankSize struct {
	clusters, replicas int
}

// newBank returns a bank of clusters with ten accounts each. Its servers are not started.
func newBank(t *testing.T, size bankSize) *cluster {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	ports, err := freeport.Take(size.clusters * size.replicas)
	require.NoError(t, err)
	c := &cluster{t: t, dir: t.TempDir(), running: map[shard.ServerID]*process{}, topology: &shard.Topology{OpeningBalance: 100}}
	for i := range size.clusters {
		first := shard.Account(10*i + 1)
		part := shard.Cluster{Shard: shard.ID(i + 1), Range: shard.Range{First: first, Last: first + 9}}
		for k := range size.replicas {
			part.Servers = append(part.Servers, shard.Server{ID: shard.ServerID(i*size.replicas + k + 1), Addr: fmt.Sprintf("127.0.0.1:%d", ports[i*size.replicas+k])})
		}
		c.topology.Clusters = append(c.topology.Clusters, part)
	}
	t.Cleanup(c.stopAll)
	return c
}

func (c *cluster) options(id shard.ServerID) Options {
	return Options{
		Server: id, Topology: cmp.Or(c.files[id], c.topology), DataDir: filepath.Join(c.dir, id.String()),
		ForceBootstrap: c.force, Logger: slog.New(slog.DiscardHandler), Version: "test", Storage: c.storage, SilentAfter: c.silentAfter,
		Replace: c.replace[id], Monitor: c.monitors[id], Founding: c.founding,
	}
}

func (c *cluster) start(id shard.ServerID) *process {
	ctx, cancel := context.WithCancel(context.Background())
	s := &process{cancel: cancel, done: make(chan error, 1)}
	c.running[id] = s
	o := c.options(id)
	o.Logger = slog.New(slog.NewTextHandler(&s.log, nil))
	failing := errorfs.Wrap(fullDisk{vfs.Default, &s.full}, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if s.disk.Load() && (op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData) {
			return errDisk
		}
		return nil
	}))
	go func() { s.done <- run(ctx, o, failing) }()
	return s
}

var errDisk = errors.New("injected: the disk does not sync")

// waitForExit waits until a server exits, and returns its error.
func (c *cluster) waitForExit(id shard.ServerID) error {
	c.t.Helper()
	s := c.running[id]
	delete(c.running, id)
	defer s.cancel()
	select {
	case err := <-s.done:
		return err
	case <-time.After(wait):
		c.t.Fatalf("server %s does not end; its log:\n%s", id, s.log.String())
		return nil
	}
}

func (c *cluster) stopAll() {
	for id, s := range c.running {
		s.cancel()
		assert.NoError(c.t, c.waitForExit(id), "server %s", id)
		if c.t.Failed() {
			c.t.Logf("log of server %s:\n%s", id, s.log.String())
		}
	}
}

// ask sends one request on a new connection and returns the reply. It returns an error if the
// server is down.
func (c *cluster) ask(id shard.ServerID, m wire.Message) (*wire.Reply, error) {
	c.t.Helper()
	server, part, _ := c.topology.Server(id)
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	conn, _, err := transport.Dial(ctx, server.Addr, wire.Hello{Token: c.token})
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	defer conn.Close()
	c.request++
	h := wire.HeaderOf(m)
	h.Request, h.Shard, h.Placement = c.request, part.Shard, c.topology.Map().Version()
	if err := conn.Send(m); err != nil {
		return nil, err
	}
	reply, err := conn.Receive()
	if err != nil {
		return nil, err
	}
	return reply.(*wire.Reply), nil
}

// askLeader sends a request to each server of the first cluster in turn, until one accepts it. It
// returns that server and its reply.
func (c *cluster) askLeader(m wire.Message) (shard.ServerID, *wire.Reply) {
	c.t.Helper()
	var last string
	for deadline := time.Now().Add(wait); time.Now().Before(deadline); {
		for _, s := range c.topology.Clusters[0].Servers {
			reply, err := c.ask(s.ID, m)
			switch {
			case err != nil:
				last = err.Error()
			case slices.ContainsFunc(reply.Results, func(r wire.Result) bool { return r.Code == ledger.ResultDefer }):
				last = "deferred: the other cluster has not answered the new leader's greeting"
			case reply.Status == wire.StatusOK:
				return s.ID, reply
			default:
				last = fmt.Sprintf("status %d: %s", reply.Status, reply.Text)
			}
		}
		<-time.After(5 * time.Millisecond)
	}
	c.t.Fatalf("no leader; last: %s", last)
	return 0, nil
}

// payment is a transfer from account 1 to account 2.
type payment struct {
	id     byte
	amount uint64
}

// transfer commits a payment and returns the leader.
func (c *cluster) transfer(p payment) shard.ServerID {
	c.t.Helper()
	record := ledger.Transfer{
		ID: ledger.TransferID{p.id}, Debit: 1, Credit: 2, Amount: ledger.Units(p.amount),
	}.Record()
	leader, reply := c.askLeader(&wire.TransferRequest{Records: []ledger.Record{record}})
	for _, r := range reply.Results {
		require.Equal(c.t, ledger.ResultState, r.Code, "transfer %d", p.id)
		require.Equal(c.t, ledger.Committed, r.State, "transfer %d", p.id)
	}
	return leader
}

// wantBalance waits until a stale read at one server shows the given posted debits for account 1.
func (c *cluster) wantBalance(id shard.ServerID, debits uint64) {
	c.t.Helper()
	var last string
	for deadline := time.Now().Add(wait); time.Now().Before(deadline); <-time.After(5 * time.Millisecond) {
		reply, err := c.ask(id, &wire.BalanceRequest{Accounts: []shard.Account{1}})
		if err != nil {
			last = err.Error()
			continue
		}
		if len(reply.Balances) == 1 && reply.Balances[0].DebitsPosted == ledger.Units(debits) {
			return
		}
		last = fmt.Sprintf("%+v", reply)
	}
	c.t.Fatalf("server %s: account 1 never showed debits of %d; last: %s", id, debits, last)
}

func TestClusterCommitsThroughFailures(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.start(2)

	// A server that starts alone reports which servers it is waiting for.
	c.waitFor("not ready", func() (bool, string) {
		reply, err := c.ask(2, &wire.StatusRequest{})
		if err != nil {
			return false, err.Error()
		}
		return reply.Status == wire.StatusNotReady && strings.Contains(reply.Text, "is waiting for servers 1 and 3 of C1"), reply.Text
	})
	c.start(1)
	c.start(3)
	leader := c.transfer(payment{id: 1, amount: 10})

	// Syncs start to fail on the leader's disk. The leader exits, and the other servers continue.
	c.running[leader].disk.Store(true)
	_, err := c.ask(leader, &wire.CancelRequest{IDs: []ledger.TransferID{{99}}})
	require.Error(t, err, "a server without a disk answers")
	require.ErrorIs(t, c.waitForExit(leader), errDisk)
	started := time.Now()
	second := c.transfer(payment{id: 2, amount: 10})
	t.Logf("committed again %v after the leader's death", time.Since(started))
	require.NotEqual(t, leader, second, "a dead server leads")
	c.start(leader)
	c.wantBalance(leader, 20)

	// A graceful stop hands over leadership.
	second = c.transfer(payment{id: 3, amount: 10})
	c.running[second].cancel()
	require.NoError(t, c.waitForExit(second))
	started = time.Now()
	c.transfer(payment{id: 4, amount: 10})
	t.Logf("committed again %v after a graceful stop", time.Since(started))

	// A retry with the same id gets the same answer, and is not applied again.
	c.transfer(payment{id: 4, amount: 10})
	c.start(second)
	for _, s := range c.topology.Clusters[0].Servers {
		c.wantBalance(s.ID, 40)
	}
}

func (c *cluster) waitFor(what string, ok func() (bool, string)) {
	c.t.Helper()
	var last string
	for deadline := time.Now().Add(wait); time.Now().Before(deadline); <-time.After(5 * time.Millisecond) {
		var done bool
		if done, last = ok(); done {
			return
		}
	}
	c.t.Fatalf("%s: last: %s", what, last)
}

// A client prepares a transfer on only one of its two shards and then disappears. That shard's
// leader must contact the other shard directly, and both must abort the transfer.
func TestAbandonedTransferIsAbortedByRecovery(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	c := newBank(t, bankSize{clusters: 2, replicas: 1})
	c.start(1)
	c.start(2)
	record := ledger.Transfer{
		ID: ledger.TransferID{1}, Debit: 1, Credit: 11, Amount: ledger.Units(10),
	}.Record()

	// C1 certifies its vote.
	_, reply := c.askLeader(&wire.PrepareRequest{Records: []ledger.Record{record}, Digests: []ledger.Digest{ledger.DigestOf(record)}})
	require.Len(t, reply.Blocks, 1)
	require.Len(t, reply.Blocks[0].Votes, 1)
	require.Equal(t, ledger.FactYes, reply.Blocks[0].Votes[0].Fact)

	// Both shards abort the transfer, and no money moves.
	started := time.Now()
	for _, id := range []shard.ServerID{1, 2} {
		c.waitFor("the tombstone", func() (bool, string) {
			reply, err := c.ask(id, &wire.StatusRequest{IDs: []ledger.TransferID{record.ID()}})
			if err != nil || len(reply.Results) == 0 {
				return false, fmt.Sprintf("%+v, %v", reply, err)
			}
			r := reply.Results[0]
			return r.State == ledger.Aborted && r.Reason == ledger.ReasonTimedOut, fmt.Sprintf("%+v", r)
		})
	}
	t.Logf("settled %v after the vote", time.Since(started))
	c.wantBalance(1, 0)
}

func TestEmptiedDirectoryIsRefused(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	for id := range shard.ServerID(3) {
		c.start(id + 1)
	}
	leader := c.transfer(payment{id: 1, amount: 10})

	// A follower restarts with an empty directory, and is refused.
	victim := leader%3 + 1
	c.running[victim].cancel()
	require.NoError(t, c.waitForExit(victim))
	require.NoError(t, os.RemoveAll(filepath.Join(c.dir, victim.String())))
	c.start(victim)
	err := c.waitForExit(victim)
	require.ErrorIs(t, err, raftgroup.ErrEmptied)
	require.ErrorContains(t, err, "data directory is empty, but C1 already has a log (term ")

	// The other two continue.
	c.transfer(payment{id: 2, amount: 10})
}

func TestForcedBootstrapExcludesAbsentServers(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	c := newCluster(t)
	c.force = true
	c.start(1)
	c.start(2)
	c.transfer(payment{id: 1, amount: 10})
	log := c.running[1].log.String() + c.running[2].log.String()
	require.Contains(t, log, "formed by force")

	// The server that was left out is refused, even with --force-bootstrap.
	c.start(3)
	require.ErrorIs(t, c.waitForExit(3), raftgroup.ErrEmptied)
}

func TestChangedConfigurationIsRefused(t *testing.T) {
	t.Parallel()
	c := newBank(t, bankSize{clusters: 1, replicas: 1})
	c.start(1)
	c.transfer(payment{id: 1, amount: 10})
	c.running[1].cancel()
	require.NoError(t, c.waitForExit(1))

	// With another opening balance, the server exits and names both values.
	c.topology.OpeningBalance = 101
	c.start(1)
	err := c.waitForExit(1)
	require.ErrorContains(t, err, "101")
	require.ErrorContains(t, err, "100")

	// It starts again with the original one.
	c.topology.OpeningBalance = 100
	c.start(1)
	c.wantBalance(1, 10)
}

func TestRunRefusesBadOptions(t *testing.T) {
	c := newCluster(t)
	busy, err := net.Listen("tcp", c.topology.Clusters[0].Servers[2].Addr)
	require.NoError(t, err)
	defer busy.Close()
	outside := func(listen string) func(*Options) {
		return func(o *Options) { o.Listen, o.DataDir = listen, filepath.Join(c.dir, "new", "1") }
	}
	for _, test := range []struct {
		name   string
		change func(*Options)
		is     error
		text   string
	}{
		{"unknown server", func(o *Options) { o.Server = 9 }, nil, "the configuration has no server 9"},
		{"port in use", func(o *Options) { o.Server = 3 }, transport.ErrPortInUse, "is in use"},
		{"key file missing", func(o *Options) { o.KeyFile = filepath.Join(c.dir, "none.key") }, datadir.ErrKeyLost, "none.key is missing, but data directory"},
		{"outside loopback", outside("0.0.0.0"), datadir.ErrNoKey, "bank.key does not exist"},
		{"outside loopback, IPv6", outside("::"), datadir.ErrNoKey, "bank.key does not exist"},
		{"outside loopback, with port", outside(":0"), datadir.ErrNoKey, "bank.key does not exist"},
		{"directory of another server", func(o *Options) { o.DataDir = filepath.Join(c.dir, "2") }, datadir.ErrForeignDir, "belongs to server 2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if test.is == datadir.ErrForeignDir {
				c.start(2)
				c.waitFor("server 2 to open", func() (bool, string) { _, err := c.ask(2, &wire.StatusRequest{}); return err == nil, "" })
				c.running[2].cancel()
				require.NoError(t, c.waitForExit(2))
			}
			o := c.options(1)
			test.change(&o)
			ctx, cancel := context.WithTimeout(t.Context(), wait)
			defer cancel()
			err := Run(ctx, o)
			require.ErrorContains(t, err, test.text)
			if test.is != nil {
				require.ErrorIs(t, err, test.is)
			}
		})
	}
}

func TestMain(m *testing.M) {
	// These tests mostly wait for timers, so more of them than there are cores can run at once.
	if err := goflag.Set("test.parallel", strconv.Itoa(max(4, runtime.GOMAXPROCS(0)))); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}
