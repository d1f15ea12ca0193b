package daemon

import (
	"context"
	"crypto/rand"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
	"raftbank/internal/opsclient"
	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/memnet"
)

// The nodes of the clients. Those of the servers are their ids.
const (
	renewingNode memnet.Node = 101
	operatorNode memnet.Node = 102
)

// surveyedBank is a protected bank with one cluster of three servers, on a network in memory.
type surveyedBank struct {
	t         *testing.T
	network   *memnet.Network
	topology  *shard.Topology
	authority *keys.Authority
	operator  *client.Client
	survey    leaderSurvey
}

// withSurveyedBank runs a test in a bubble.
func withSurveyedBank(t *testing.T, test func(t *testing.T, b *surveyedBank)) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC))) // a bubble begins in 2000
		b := &surveyedBank{t: t, network: memnet.New(), topology: shard.DefaultTopology()}
		b.topology.Clusters = b.topology.Clusters[:1]
		disk := vfs.NewMem()
		ring, _, err := datadir.NewKeyFile(disk, "/bank/bank.key", "", false, rand.Reader)
		require.NoError(t, err)
		b.authority = keys.New(ring)

		ctx, stop := context.WithCancel(t.Context())
		var servers sync.WaitGroup
		defer func() {
			stop()
			servers.Wait()
			for _, s := range b.topology.Servers() {
				b.network.Kill(memnet.Node(s.ID))
			}
			<-time.After(time.Minute) // the network's goroutines end
		}()
		for _, s := range b.topology.Servers() {
			options := Options{
				Server: s.ID, Topology: b.topology, DataDir: "/bank/" + s.ID.String(), KeyFile: "/bank/bank.key",
				Logger:  slog.New(slog.DiscardHandler),
				Storage: Storage{SegmentSize: 1 << 18, CheckpointSize: 1 << 16, IndexWindow: 1 << 10, FilterBytes: 1 << 20},
			}
			port := b.network.Start(memnet.Node(s.ID))
			servers.Go(func() { assert.NoError(t, RunOn(ctx, options, disk, port)) })
			<-time.After(time.Millisecond) // real servers do not tick at the same instant
		}
		<-time.After(5 * time.Second)

		admin, _ := b.newToken(keys.Operate)
		hook := clienthook.Hook{Topology: b.topology, Connect: b.network.Start(operatorNode).Connect}
		b.operator, err = client.OpenWith(clienthook.With(ctx, hook), "", client.Options{Token: admin})
		require.NoError(t, err)
		defer b.operator.Close()
		b.survey.dial = transport.Dialer(b.network.Start(renewingNode).Connect).Dial
		b.survey.token, _ = b.newToken(keys.Read)
		test(t, b)
	})
}

func (b *surveyedBank) newToken(rights keys.Rights) (string, keys.Token) {
	claims := keys.Token{Name: "tester", ID: rand.Text(), Rights: rights, From: time.Now(), Until: time.Now().Add(time.Hour)}
	text, err := b.authority.Sign(claims)
	require.NoError(b.t, err)
	return text, claims
}

// ask waits for the leader as long as token renew does.
func (b *surveyedBank) ask() (leaderHellos, error) {
	ctx, cancel := context.WithTimeout(b.t.Context(), 20*time.Second)
	defer cancel()
	return b.survey.askLeaders(ctx, b.topology)
}

func (b *surveyedBank) leader() memnet.Node {
	hellos, err := b.ask()
	require.NoError(b.t, err)
	return memnet.Node(hellos[1].Server)
}

// separate cuts a node off from all servers but one, in both directions.
func (b *surveyedBank) separate(node, except memnet.Node) {
	for _, s := range b.topology.Servers() {
		if other := memnet.Node(s.ID); other != except {
			b.network.Cut(node, other)
			b.network.Cut(other, node)
		}
	}
}

func TestCutOffLeaderDoesNotVouchForTokens(t *testing.T) {
	withSurveyedBank(t, func(t *testing.T, b *surveyedBank) {
		// The command runs on the leader's machine, before the leader notices that it is cut off.
		leader := b.leader()
		b.separate(leader, leader)
		b.separate(renewingNode, leader)
		_, err := b.ask()
		require.ErrorIs(t, err, ErrNoLeader)
	})
}

func TestSurveyPassesOverACutOffLeader(t *testing.T) {
	withSurveyedBank(t, func(t *testing.T, b *surveyedBank) {
		old := b.leader()
		b.separate(old, old)
		require.NotEqual(t, old, b.leader())
	})
}

func TestSurveyDoesNotWaitForASilentFollower(t *testing.T) {
	withSurveyedBank(t, func(t *testing.T, b *surveyedBank) {
		leader := b.leader()
		follower := leader%3 + 1
		b.separate(follower, follower)
		b.network.Cut(renewingNode, follower)
		began := time.Now()
		require.Equal(t, leader, b.leader())
		require.Less(t, time.Since(began), askLeaderEvery)
	})
}

func TestSurveyHasTheRevocationsFromBeforeItsRead(t *testing.T) {
	withSurveyedBank(t, func(t *testing.T, b *surveyedBank) {
		stolen, claims := b.newToken(keys.Transfer)
		leader := b.leader()

		// The leader applies a revocation between the first handshake and the read.
		dial := b.survey.dial
		var revoked atomic.Bool
		b.survey.dial = func(ctx context.Context, addr string, h wire.Hello) (*transport.Conn, wire.HelloReply, error) {
			c, hello, err := dial(ctx, addr, h)
			if memnet.Node(hello.Server) == leader && !revoked.Swap(true) {
				assert.NoError(t, opsclient.Wrap(b.operator).RevokeToken(ctx, claims.ID, claims.Until))
			}
			return c, hello, err
		}
		hellos, err := b.ask()
		require.NoError(t, err)
		_, err = hellos.check(stolen, time.Now())
		require.ErrorIs(t, err, keys.ErrRevoked)
	})
}
