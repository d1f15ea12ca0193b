package sessiontest

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"sync"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// served is the network side of a bank that Serve serves.
type served struct {
	mu        sync.Mutex // guards the bank and listeners
	listeners []net.Listener
}

// Serve serves a small bank on free ports of this machine, until stop is called: two clusters of one server each, with
// accounts 1-1000 and 1001-2000 and 10 on each.
func Serve() (bank *Bank, stop func()) {
	t := &shard.Topology{OpeningBalance: 10}
	for c := 1; c <= 2; c++ {
		t.Clusters = append(t.Clusters, shard.Cluster{
			Shard:   shard.ID(c),
			Range:   shard.Range{First: shard.Account(1000*c - 999), Last: shard.Account(1000 * c)},
			Servers: []shard.Server{{ID: shard.ServerID(c)}},
		})
	}
	bank = New(t)
	s := &served{}
	bank.served = s
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range t.Clusters {
		c.Servers[0].Addr = bank.listen(c.Servers[0].ID)
	}
	return bank, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, l := range s.listeners {
			l.Close()
		}
	}
}

// listen serves one server on a free port, and returns its address.
func (b *Bank) listen(server shard.ServerID) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(fmt.Sprintf("sessiontest: %v", err))
	}
	b.served.listeners = append(b.served.listeners, l)
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go b.serveConn(c, server)
		}
	}()
	return l.Addr().String()
}

// PlantHold sends a hold straight to its payer's server in a bank that Serve serves. It skips the
// client's check for other holds with the id, so it can make an id ambiguous, as a race does.
func (b *Bank) PlantHold(ctx context.Context, id [16]byte, from, to, amount uint64) error {
	home, _ := b.Topology.ShardOf(shard.Account(from))
	hold := ledger.Transfer{
		ID: id, Debit: shard.Account(from), Credit: shard.Account(to), Amount: ledger.Amount{Lo: amount},
		UserData: ledger.MaxHoldEnd, Kind: ledger.KindHold,
	}
	_, err := clienthook.Ask(ctx, b.Topology.Cluster(home).Servers[0].Addr, &wire.TransferRequest{Records: []ledger.Record{hold.Record()}})
	return err
}

func (b *Bank) serveConn(c net.Conn, server shard.ServerID) {
	defer c.Close()
	r := bufio.NewReader(c)
	if _, err := wire.ReadFrame(r); err != nil { // Hello
		return
	}
	mu := &b.served.mu
	mu.Lock()
	hello := b.Hello(server)
	mu.Unlock()
	var reply wire.Message = &hello
	for {
		if _, err := c.Write(wire.Append(nil, reply)); err != nil {
			return
		}
		m, err := wire.ReadFrame(r)
		if err != nil {
			return
		}
		mu.Lock()
		reply = b.Handle(server, m)
		mu.Unlock()
	}
}
