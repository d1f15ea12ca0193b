package stack

import (
	"context"
	crand "crypto/rand"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/network/keys"
	"raftbank/internal/opsclient"
	"raftbank/internal/server/daemon"
	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/memnet"
)

const (
	keyFile   = "/bank/bank.key"
	dataDir   = "/bank/data"
	searchDir = dataDir + "/search"
	// The nodes of the clients. Those of the servers are their ids.
	firstClientServer memnet.Node = 101
	operatorNode      memnet.Node = 199
)

func TestMain(m *testing.M) {
	m.Run()
}

// pass lets time pass on the bubble's clock.
func pass(d time.Duration) { <-time.After(d) }

// A bank is a protected bank with three servers in each cluster, and two client servers.
type bank struct {
	t         *testing.T
	network   *memnet.Network
	topology  *shard.Topology
	authority *keys.Authority
	admin     string     // a token with all rights
	keyDisk   *vfs.MemFS // has only the key file
	servers   map[memnet.Node]*server
	distance  atomic.Int64 // a time.Duration; see setDistance
	fronts    [2]*clientServer
	operator  *opsclient.Client // no fault separates it from a running server
	captured  chan struct{}     // customers signal each capture that is acknowledged, if a fault waits for one
	processes sync.WaitGroup    // including the killed ones, which end in the background
}

// A server is one server's disk, and its process if it is running.
type server struct {
	disk *vfs.MemFS
	delays
	searchBytes int64 // the memory of its search index from the next start on, or 0 for the default
	monitor     *daemon.Monitor
	stop        context.CancelFunc
}

// newBank starts a bank, and returns when it is idle and every connection is open. It must be called
// in a bubble.
func newBank(t *testing.T, clusters int) *bank {
	pass(time.Until(time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC))) // a bubble begins in 2000
	b := &bank{t: t, network: memnet.New(), topology: shard.DefaultTopology(), servers: map[memnet.Node]*server{}}
	b.captured = make(chan struct{})
	b.topology.Clusters = b.topology.Clusters[:clusters]
	t.Cleanup(b.close)

	// Every server gets a copy of one key file.
	b.keyDisk = vfs.NewCrashableMem()
	ring, _, err := datadir.NewKeyFile(b.keyDisk, keyFile, "", false, crand.Reader)
	require.NoError(t, err)
	b.authority = keys.New(ring)
	b.admin, _ = b.newToken(keys.Accounts | keys.Operate)
	b.install(b.serversOf(b.clusters()...)...)
	pass(settleTime)

	b.operator = b.connect(operatorNode, clienthook.Hook{}, client.Options{Token: b.admin})
	for i := range b.fronts {
		b.fronts[i] = &clientServer{bank: b, node: firstClientServer + memnet.Node(i)}
		b.fronts[i].start()
	}
	pass(time.Second)
	return b
}

// install starts new servers.
func (b *bank) install(nodes ...memnet.Node) {
	everything := vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(0, 0))}
	for _, node := range nodes {
		b.servers[node] = &server{disk: b.keyDisk.CrashClone(everything)}
		b.start(node)
		pass(time.Millisecond) // real servers do not tick at the same instant
	}
}

// settleTime is enough for servers to start, elect leaders and dial each other.
const settleTime = 5 * time.Second

// close kills every process, and waits for their goroutines as the bubble requires.
func (b *bank) close() {
	for node := range b.servers {
		b.crash(node)
	}
	for _, front := range b.fronts {
		if front != nil {
			front.kill()
		}
	}
	if b.operator != nil {
		b.network.Kill(operatorNode)
		_ = b.operator.Close()
	}
	b.processes.Wait()
	pass(time.Minute)
}

// newToken returns a token that is valid for the whole test, and its claims.
func (b *bank) newToken(rights keys.Rights) (string, keys.Token) {
	claims := keys.Token{Name: "tester", ID: crand.Text(), Rights: rights, From: time.Now(), Until: time.Now().Add(time.Hour)}
	text, err := b.authority.Sign(claims)
	assert.NoError(b.t, err)
	return text, claims
}

// connect opens a client on a node of the network.
func (b *bank) connect(node memnet.Node, hook clienthook.Hook, o client.Options) *opsclient.Client {
	hook.Topology = b.topology
	hook.Connect = b.newPort(node).Connect
	c, err := opsclient.Open(clienthook.With(context.Background(), hook), "", o)
	require.NoError(b.t, err)
	return c
}

// start starts a server's process on its disk.
func (b *bank) start(node memnet.Node) {
	s := b.servers[node]
	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	s.monitor = daemon.NewMonitor()
	options := daemon.Options{
		Server: shard.ServerID(node), Topology: b.topology, DataDir: dataDir, KeyFile: keyFile, Monitor: s.monitor,
		Logger:  slog.New(slog.DiscardHandler),
		Storage: daemon.Storage{SegmentSize: 1 << 18, CheckpointSize: 1 << 16, IndexWindow: 1 << 10, FilterBytes: 1 << 20},
	}
	options.Storage.SearchBytes = s.searchBytes
	disk, port := slowDisk{s.disk, &s.delays}, b.newPort(node)
	b.processes.Go(func() {
		err := daemon.RunOn(ctx, options, disk, port)
		if ctx.Err() == nil {
			b.t.Errorf("server %d has stopped by itself: %v", node, err)
		}
	})
}

// crash kills a server's process. Its disk keeps only what was synced.
func (b *bank) crash(node memnet.Node) {
	s := b.servers[node]
	b.network.Kill(node)
	s.disk = s.disk.CrashClone(vfs.CrashCloneCfg{})
	s.stop()
}

func (b *bank) clusters() (all []shard.ID) {
	for _, c := range b.topology.Clusters {
		all = append(all, c.Shard)
	}
	return all
}

func (b *bank) serversOf(clusters ...shard.ID) (all []memnet.Node) {
	for _, id := range clusters {
		for _, s := range b.topology.Cluster(id).Servers {
			all = append(all, memnet.Node(s.ID))
		}
	}
	return all
}

// nodes returns the servers and the client servers.
func (b *bank) nodes() []memnet.Node {
	return append(b.serversOf(b.clusters()...), b.fronts[0].node, b.fronts[1].node)
}

// leader returns the leader of a cluster that works.
func (b *bank) leader(cluster shard.ID) memnet.Node {
	balance, err := b.operator.Balance(b.t.Context(), client.Account(b.topology.Cluster(cluster).Range.First))
	require.NoError(b.t, err)
	return memnet.Node(balance.Server)
}

// followers returns the other servers of a cluster that works.
func (b *bank) followers(cluster shard.ID) []memnet.Node {
	return without(b.serversOf(cluster), b.leader(cluster))
}

func without[T comparable](all []T, unwanted ...T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(x T) bool { return slices.Contains(unwanted, x) })
}

// isolate cuts some nodes off from all other servers and client servers, in both directions.
func (b *bank) isolate(nodes ...memnet.Node) {
	for _, inside := range nodes {
		for _, outside := range without(b.nodes(), nodes...) {
			b.network.Cut(inside, outside)
			b.network.Cut(outside, inside)
		}
	}
}

// refuseConnections makes a server accept no new connection from servers and client servers.
func (b *bank) refuseConnections(node memnet.Node) {
	for _, from := range b.nodes() {
		b.network.Refuse(from, node)
	}
}
