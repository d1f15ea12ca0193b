package upgrade

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/opsclient"
	"raftbank/internal/server/daemon"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// bound is for what a test waits for; only a failing test reaches it.
const bound = time.Minute

// bank is a bank of two clusters of one server in this process, on the directories 1 and 2. Its files are as small as they can be.
type bank struct {
	*opsclient.Client
	t        *testing.T
	topology *shard.Topology
	stop     context.CancelFunc
	ended    chan error
}

// openBank starts the servers. decimals are their [decimals] tables, if they have any.
func openBank(t *testing.T, dir string, decimals ...table) *bank {
	t.Helper()
	return openBankIn(t, dir, "", decimals...)
}

// openBankIn is openBank with a currency for the founding accounts.
func openBankIn(t *testing.T, dir, currency string, decimals ...table) *bank {
	t.Helper()
	ports, err := freeport.Take(2)
	must(t, err)
	b := &bank{t: t, topology: &shard.Topology{OpeningBalance: 100}, ended: make(chan error, len(ports))}
	b.topology.Currency, err = shard.ParseCurrency(currency)
	must(t, err)
	for i, port := range ports {
		first := shard.Account(10*i + 1)
		b.topology.Clusters = append(b.topology.Clusters, shard.Cluster{Shard: shard.ID(i + 1), Range: shard.Range{First: first, Last: first + 9},
			Servers: []shard.Server{{ID: shard.ServerID(i + 1), Addr: fmt.Sprintf("127.0.0.1:%d", port)}}})
	}
	ctx, cancel := context.WithCancel(context.Background())
	b.stop = cancel
	for i, s := range b.topology.Servers() {
		own := b.topology
		if i < len(decimals) {
			own = b.with(decimals[i])
		}
		go func() {
			b.ended <- daemon.Run(ctx, daemon.Options{Server: s.ID, Topology: own, DataDir: filepath.Join(dir, s.ID.String()),
				Logger: slog.New(slog.DiscardHandler), Storage: daemon.Storage{SegmentSize: 16 << 10, CheckpointSize: 64 << 10}})
		}()
	}
	t.Cleanup(b.close)
	b.Client, err = opsclient.Open(clienthook.Topology(b.topology), "", client.Options{})
	must(t, err)
	b.await("every cluster has a leader", func(s opsapi.Status) bool {
		return s.Cluster(1).LeadingServer() != nil && s.Cluster(2).LeadingServer() != nil
	})
	return b
}

// await waits until the bank's status is as wanted. A server that ends by itself ends the test.
func (b *bank) await(what string, done func(opsapi.Status) bool) {
	b.t.Helper()
	var gone error
	_, err := process.Await(bound, what, func() (bool, string) {
		select {
		case gone = <-b.ended:
			return true, ""
		default:
		}
		s, err := b.Status(context.Background())
		return err == nil && done(s), fmt.Sprintf("%+v %v", s, err)
	})
	must(b.t, gone)
	must(b.t, err)
}

// change sends a change to a cluster, past the client.
func (b *bank) change(s shard.ID, c ledger.Change) {
	b.t.Helper()
	b.await("the change is applied", func(opsapi.Status) bool {
		reply, err := clienthook.Ask(context.Background(), b.topology.Cluster(s).Servers[0].Addr,
			&wire.ChangeRequest{Request: 1, Shard: s, Placement: shard.FirstVersion, Changes: []ledger.Change{c}})
		return err == nil && reply.Status == wire.StatusOK && reply.Results[0].Code == ledger.ResultChanged
	})
}

// close ends the servers. Once more does nothing.
func (b *bank) close() {
	if b.stop == nil {
		return
	}
	b.stop()
	b.stop = nil
	for range b.topology.Servers() {
		if err := <-b.ended; err != nil {
			b.t.Errorf("a server ends: %v", err)
		}
	}
	if b.Client != nil {
		_ = b.Close() // nothing can fail
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
