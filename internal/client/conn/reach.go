package conn

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

// A client dials a server at its configured address. If that fails or is slow, it also dials the
// addresses that other servers have for it, so a client with an outdated configuration follows a
// server that has moved.
//
// A learned address is only a hint. If the client has a token, the server there must prove that it
// has the bank's key before it sees the token, as at any address. A bank without tokens offers no
// such proof, so the client learns only loopback addresses from it. In both cases the answer must
// come from the wanted server of the same bank.

// headStart is how long the configured address is dialled alone. It also bounds how long a failed
// attempt waits for a lookup.
const headStart = 250 * time.Millisecond

// attempt is the result of dialling one address.
type attempt struct {
	addr  string
	link  Link // nil with err
	hello wire.HelloReply
	err   error
}

func (a *attempt) close() {
	if a.link != nil {
		a.link.Close()
	}
}

// AddrOf returns the address at which a server answered last, or else the configured one.
func (c *Conn) AddrOf(s shard.Server) string { return c.book.reachedAt(s) }

// Hello connects to a server only to get its handshake reply.
func (c *Conn) Hello(ctx context.Context, s shard.Server) (*wire.HelloReply, error) {
	a := c.reach(ctx, s)
	a.close()
	if a.err != nil {
		return nil, a.err
	}
	return &a.hello, nil
}

// reach connects to a server. If the server answers at no address, reach returns the attempt at the
// configured address, which may be a connection to a different server.
func (c *Conn) reach(ctx context.Context, s shard.Server) attempt {
	if c.Options.Hook.ConfiguredOnly {
		return c.dial(ctx, s.Addr)
	}
	first, stopFirst := context.WithCancel(ctx)
	defer stopFirst()
	rest, stopRest := context.WithCancel(ctx)
	defer stopRest()
	failed := make(chan struct{})
	var configured, learned attempt
	var found bool
	var wg sync.WaitGroup
	wg.Go(func() {
		if learned, found = c.fallBack(rest, s, failed); found {
			stopFirst()
		}
	})
	configured = c.dial(first, s.Addr)
	right := configured.err == nil && configured.hello.Server == s.ID
	if right || concernsAllServers(configured.err) {
		stopRest()
	}
	close(failed)
	wg.Wait()
	switch {
	case right:
		learned.close()
		c.learnFrom(&configured)
		return configured
	case found:
		configured.close()
		c.Options.Logger.Debug("server reached at a learned address", "node", s.ID, "addr", learned.addr, "configured", s.Addr)
		c.learnFrom(&learned)
		return learned
	}
	c.book.setReached(s.ID, "")
	return configured
}

// concernsAllServers reports whether the bank has refused this client, so that no address would help.
func concernsAllServers(err error) bool {
	return errors.Is(err, transport.ErrRefused) || errors.Is(err, transport.ErrOldServer)
}

func (c *Conn) dial(ctx context.Context, addr string) (a attempt) {
	a.addr = addr
	a.link, a.hello, a.err = c.Options.Dial(ctx, addr)
	return a
}

// fallBack dials the learned addresses of a server, once the configured one has failed or has had
// its head start. If the client knows no other address, or none works, it looks for one.
func (c *Conn) fallBack(ctx context.Context, s shard.Server, failed <-chan struct{}) (attempt, bool) {
	if !await(ctx, failed) {
		return attempt{}, false
	}
	tried := []string{s.Addr}
	lookup := c.lookUp(s.ID)
	if a, found := c.dialLearned(ctx, s.ID, &tried); found || lookup == nil || !await(ctx, lookup) {
		return a, found
	}
	return c.dialLearned(ctx, s.ID, &tried)
}

// await waits until done is closed, for at most headStart. It returns false if ctx has ended.
func await(ctx context.Context, done <-chan struct{}) bool {
	select {
	case <-done:
	case <-time.After(headStart):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// dialLearned dials, all at once, the learned addresses of a server that are not in tried, and adds
// them to it.
func (c *Conn) dialLearned(ctx context.Context, id shard.ServerID, tried *[]string) (best attempt, found bool) {
	bank, addrs := c.book.learnedFor(id)
	addrs = slices.DeleteFunc(slices.Clone(addrs), func(addr string) bool { return slices.Contains(*tried, addr) })
	*tried = append(*tried, addrs...)
	wanted := func(a *attempt) bool { return a.link != nil && a.hello.Bank == bank && a.hello.Server == id }
	all, _ := GatherUntil(ctx, addrs, func(ctx context.Context, addr string) (attempt, error) { return c.dial(ctx, addr), nil },
		func(_ int, a *attempt, _ error) (time.Duration, bool) { return 0, wanted(a) })
	for _, a := range all {
		if !found && wanted(&a) {
			best, found = a, true
		} else {
			a.close()
		}
	}
	return best, found
}

// learnFrom records the addresses in the handshake reply of a server that was reached.
func (c *Conn) learnFrom(a *attempt) {
	c.book.setReached(a.hello.Server, a.addr)
	if c.founding.Difference(a.hello.Server, &a.hello.Topology) == "" {
		c.learn(a.hello.Bank, a.hello.Topology.Addresses())
	}
}

// learn records addresses for the servers that the client knows. It may change the map.
func (c *Conn) learn(bank txn.BankID, addresses shard.Addresses) {
	if latest := c.Options.Hook.Bank; latest != nil {
		latest.Store(&bank)
	}
	known, open := c.Latest().Topology.Addresses(), c.Options.Claims == nil
	maps.DeleteFunc(addresses, func(id shard.ServerID, addr string) bool { return known[id] == "" || open && !isLoopback(addr) })
	c.book.learn(bank, addresses)
}

// lookUp asks other servers for their addresses in the background, unless it has done so recently.
// The channel is closed once one of them has answered or all have failed. It is nil if there is no
// other server.
func (c *Conn) lookUp(missing shard.ServerID) <-chan struct{} {
	others := slices.DeleteFunc(c.Latest().Topology.Servers(), func(s shard.Server) bool { return s.ID == missing })
	done, ask := c.book.beginLookup(others)
	if ask != nil {
		c.links.Go(func() {
			defer close(done)
			ctx, cancel := context.WithTimeout(c.ctx, DialTimeout)
			defer cancel()
			GatherUntil(ctx, ask, func(ctx context.Context, s shard.Server) (bool, error) { return c.askForAddresses(ctx, s), nil },
				func(_ int, answered *bool, _ error) (time.Duration, bool) { return 0, *answered })
		})
	}
	return done
}

// askForAddresses learns the addresses that a server has, and reports whether it answered.
func (c *Conn) askForAddresses(ctx context.Context, s shard.Server) bool {
	a := c.dial(ctx, s.Addr)
	defer a.close()
	bank, _ := c.book.learnedFor(s.ID)
	if a.err != nil || a.hello.Server != s.ID || bank != (txn.BankID{}) && a.hello.Bank != bank {
		if ctx.Err() != context.Canceled {
			c.book.setReached(s.ID, "")
		}
		return false
	}
	c.learnFrom(&a)
	if len(a.hello.Table.Splits) == 0 {
		return true
	}
	// For clusters that splits have added, the handshake reply has only the addresses at the time
	// of the split, so ask for the current ones.
	defer context.AfterFunc(ctx, a.close)()
	header := wire.Header{Request: 1, Shard: a.hello.Shard, Placement: a.hello.Placement}
	if a.link.Send(&wire.AdminRequest{Header: header, Kind: wire.AdminAddresses}) != nil {
		return true
	}
	m, _ := a.link.Receive() // an error leaves no reply
	var addresses shard.Addresses
	if r, ok := m.(*wire.Reply); ok && r.Status == wire.StatusOK && json.Unmarshal(r.Body, &addresses) == nil {
		c.learn(a.hello.Bank, addresses)
	}
	return true
}

// followAddresses gives the engine the addresses of the configuration file when they change, and
// ends the connections to previous addresses.
func (l *loop) followAddresses() {
	source := l.c.Options.Hook.Addresses
	if source == nil || source.Load() == l.addresses {
		return
	}
	l.addresses = source.Load()
	for _, s := range l.driver.SetAddresses(*l.addresses) {
		if k := l.connected[s.ID]; k != nil && l.c.AddrOf(s) != s.Addr {
			l.c.links.Go(func() { k.conn.Close() }) // its reader reports the end
		}
	}
}
