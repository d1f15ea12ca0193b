package tempbank

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/server/daemon"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/buildinfo"
)

const (
	// startTimeout is far more than a start needs, even on an overloaded machine.
	startTimeout = time.Minute
	startPoll    = 5 * time.Millisecond
	keyFile      = "/bank/bank.key"
	// segmentBytes is below the default, because a server fills a log segment with zeros in advance.
	segmentBytes = 1 << 20
)

// Options describe a bank.
type Options struct {
	Clusters int              // at least 1
	Empty    bool             // leaves out the 1,000 numbered accounts of each cluster
	Decimals []shard.Decimals // the [decimals] table of the configuration
	Logger   *slog.Logger     // the servers' logger; nil: nothing is logged
}

// Bank is a running bank. It is open: clients need no token.
type Bank struct {
	// Topology is the bank's configuration. It must not be changed.
	Topology *shard.Topology

	running context.Context // ends at Close, or when a server fails
	stop    context.CancelFunc
	servers sync.WaitGroup
	errs    []error // each server writes its own element when it ends
}

// Start creates a bank and returns once payments work. ctx bounds only that wait.
func Start(ctx context.Context, o Options) (*Bank, error) {
	fs := vfs.NewMem()
	if _, _, err := datadir.NewKeyFile(fs, keyFile, "", true, rand.Reader); err != nil {
		return nil, err
	}
	b := &Bank{Topology: shard.DefaultTopology(), errs: make([]error, o.Clusters)}
	b.Topology.Clusters = shard.NewClusters(o.Clusters)
	if o.Empty {
		b.Topology.MakeEmpty()
	}
	b.Topology.Decimals = o.Decimals
	listeners, err := listen(b.Topology)
	if err != nil {
		return nil, err
	}
	b.running, b.stop = context.WithCancel(context.Background())
	for i, s := range b.Topology.Servers() {
		b.servers.Go(func() {
			defer b.stop()
			if err := daemon.RunTemporary(b.running, daemon.Options{
				Server: s.ID, Topology: b.Topology, DataDir: "/bank/" + s.ID.String(), KeyFile: keyFile,
				Logger: cmp.Or(o.Logger, slog.New(slog.DiscardHandler)), Version: buildinfo.Version(),
				Storage: daemon.Storage{SegmentSize: segmentBytes},
			}, fs, listeners[i]); err != nil {
				b.errs[i] = fmt.Errorf("server %s: %w", s.ID, err)
			}
		})
	}
	if err := b.await(ctx); err != nil {
		return nil, fmt.Errorf("the bank did not start: %w", cmp.Or(b.Close(), err))
	}
	return b, nil
}

// listen gives every cluster one server on a free port.
func listen(t *shard.Topology) (listeners []net.Listener, _ error) {
	for i := range t.Clusters {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			for _, l := range listeners {
				_ = l.Close()
			}
			return nil, err
		}
		listeners = append(listeners, l)
		t.Clusters[i].Servers = []shard.Server{{ID: shard.ServerID(i + 1), Addr: l.Addr().String()}}
	}
	return listeners, nil
}

// await waits until every cluster has opened its accounts.
func (b *Bank) await(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	defer context.AfterFunc(b.running, cancel)()
	c, err := b.Open(client.Options{})
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	for _, cluster := range b.Topology.Clusters {
		for {
			_, err := c.Balance(ctx, client.Account(cluster.Range.First))
			if err == nil {
				break
			}
			select {
			case <-ctx.Done():
				return err
			case <-time.After(startPoll):
			}
		}
	}
	return nil
}

// Open returns a client that knows the bank's configuration, as a client server's client does.
func (b *Bank) Open(o client.Options) (*client.Client, error) {
	return client.OpenWith(clienthook.Topology(b.Topology), "", o)
}

// Servers returns the servers' addresses, as client.Open takes them.
func (b *Bank) Servers() string {
	var addrs []string
	for _, s := range b.Topology.Servers() {
		addrs = append(addrs, s.Addr)
	}
	return strings.Join(addrs, ",")
}

// Done is closed when the bank stops: at Close, or because a server has failed.
func (b *Bank) Done() <-chan struct{} { return b.running.Done() }

// Close stops the servers and waits for them. It returns the errors of those that failed, and may be
// called again.
func (b *Bank) Close() error {
	b.stop()
	b.servers.Wait()
	return errors.Join(b.errs...)
}
