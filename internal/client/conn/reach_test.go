package conn

import (
	"context"
	"io"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
)

// movedBank is a fake network in which one server has moved to newAddr.
type movedBank struct {
	known   *shard.Topology // as the client knows it
	moved   shard.ServerID
	newAddr string
	silent  bool                   // the old address drops packets, and does not refuse them
	atOld   shard.ServerID         // answers at the old address, if not 0
	atNew   func(*wire.HelloReply) // changes the greeting at the new address

	mu    sync.Mutex
	dials map[string]int // guarded by mu
}

func (b *movedBank) dial(ctx context.Context, addr string) (Link, wire.HelloReply, error) {
	b.mu.Lock()
	b.dials[addr]++
	b.mu.Unlock()
	now := b.known.WithAddresses(shard.Addresses{b.moved: b.newAddr})
	hello := wire.HelloReply{Bank: txn.BankID{1}, Server: b.atOld, Topology: *now.Founding(), Table: txn.Table{Splits: b.known.Splits()}}
	for _, s := range now.Servers() {
		if s.Addr == addr {
			hello.Server = s.ID
		}
	}
	if addr == b.newAddr && b.atNew != nil {
		b.atNew(&hello)
	}
	if hello.Server != 0 {
		return addressLink(`{"` + b.moved.String() + `":"` + b.newAddr + `"}`), hello, nil
	}
	if b.silent {
		<-ctx.Done()
	}
	return nil, wire.HelloReply{}, io.ErrClosedPipe
}

// addressLink answers every request with its text.
type addressLink string

func (addressLink) Send(...wire.Message) error              { return nil }
func (addressLink) Guard(transport.Redial, func(bool)) bool { return false }
func (addressLink) Close() error                            { return nil }
func (l addressLink) Receive() (wire.Message, error) {
	return &wire.Reply{Status: wire.StatusOK, Body: []byte(l)}, nil
}

// open returns a connection that knows the bank's one split, and the moved server's old address.
func (b *movedBank) open(t *testing.T, protected bool) (*View, shard.Server) {
	founding := shard.DefaultTopology()
	b.known, _ = founding.Grow(founding.NextSplit(1, "127.0.0.1", "127.0.0.1", "127.0.0.1"))
	b.dials = map[string]int{}
	o := Options{Deadline: time.Second, Logger: slog.New(slog.DiscardHandler), Dial: b.dial}
	if protected {
		o.Claims = func() *keys.Token { return &keys.Token{} }
	}
	v, err := Open(t.Context(), "127.0.0.1:9001", o)
	require.NoError(t, err)
	old, _, _ := b.known.Server(b.moved)
	return v, old
}

func TestReachFallsBackOnLearnedAddresses(t *testing.T) {
	const near, far = "127.0.0.1:7000", "g.example:9003"
	for name, x := range map[string]struct {
		bank             *movedBank
		protected, found bool
	}{
		"refused":                           {&movedBank{moved: 3, newAddr: far}, true, true},
		"silent":                            {&movedBank{moved: 3, newAddr: far, silent: true}, true, true},
		"another server at the old address": {&movedBank{moved: 3, newAddr: far, atOld: 6}, true, true},
		"a server that a split has added":   {&movedBank{moved: 11, newAddr: far}, true, true},
		"an open bank on loopback":          {&movedBank{moved: 3, newAddr: near}, false, true},
		"an open bank names another host":   {&movedBank{moved: 3, newAddr: far}, false, false},
		"another bank at the new address":   {&movedBank{moved: 3, newAddr: near, atNew: func(h *wire.HelloReply) { h.Bank[0]++ }}, false, false},
		"another server at the new address": {&movedBank{moved: 3, newAddr: far, atNew: func(h *wire.HelloReply) { h.Server++ }}, true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			v, old := x.bank.open(t, x.protected)
			defer v.Close()
			ctx, cancel := context.WithTimeout(t.Context(), DialTimeout)
			defer cancel()
			hello, err := v.Hello(ctx, old)
			found := err == nil && hello.Server == old.ID && v.AddrOf(old) == x.bank.newAddr
			require.Equal(t, x.found, found, name)
			if !found {
				require.ErrorIs(t, err, io.ErrClosedPipe, name)
			}

			// The client of an open bank never dials another host that a server names.
			if x.bank.newAddr == far && !x.protected {
				require.Zero(t, x.bank.dials[far], name)
			}
		})
	}
}

func TestAddressLookupsAreRateLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := &movedBank{moved: 3, newAddr: "g.example:9003"} // an open bank's client does not go there
		v, old := b.open(t, false)
		for range 100 {
			_, _ = v.Hello(t.Context(), old)
		}
		v.Close()

		// The other servers were dialled once by Open, and by a single lookup.
		others := 0
		for addr, n := range b.dials {
			if addr != old.Addr {
				others += n
			}
		}
		require.Equal(t, 1+blindLookups, others)
	})
}
