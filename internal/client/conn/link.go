package conn

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	"raftbank/internal/client/route"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/transport"
)

// link is one connection to a server, or an attempt to make one.
type link struct {
	server   shard.ServerID
	conn     Link          // nil until connected; owned by the loop once eventUp has been posted
	table    *txn.Table    // the server's placement table in the handshake; owned like conn
	founding foundingCheck // owned like conn
	replaces *link         // the link that has hung, until the loop has switched to this one
}

// serve is the goroutine of one link. It connects, and then posts the server's messages to the loop
// until the connection ends without a replacement.
func (c *Conn) serve(k *link, server shard.Server, s shard.ID) {
	defer c.links.Done()
	if cause, err := c.connect(c.ctx, k, server, s); err != nil {
		c.post(event{kind: eventDown, link: k, err: err, cause: cause})
		return
	}
	for k != nil {
		k = c.use(k)
	}
}

// connect gives a link its connection, after it has checked the server's configuration.
func (c *Conn) connect(ctx context.Context, k *link, server shard.Server, s shard.ID) (route.Cause, error) {
	if err := c.Refounded(); err != nil {
		return route.CauseOtherBank, err
	}
	ctx, cancel := context.WithTimeout(ctx, DialTimeout)
	defer cancel()
	reached := c.reach(ctx, server)
	if why := TokenRefusal(reached.err); why != nil {
		return route.CauseUnauthorised, why
	}
	if errors.Is(reached.err, transport.ErrOldServer) {
		return route.CauseOldServer, reached.err
	}
	if reached.err != nil {
		return route.CauseOther, reached.err
	}
	hello := &reached.hello
	err := c.checkConfiguration(hello, k.server, s, reached.addr)
	c.configDiffers.Store(err != nil)
	if err != nil {
		reached.close()
		return route.CauseOtherConfiguration, err
	}
	k.conn = reached.link
	k.table = &hello.Table
	k.founding = foundingCheck{shard: s, version: hello.Table.Version()}
	return route.CauseOther, nil
}

// use posts a link's messages until its connection ends. If the connection has hung, use returns the
// link that replaces it. Otherwise it reports the end, and returns nil.
func (c *Conn) use(k *link) (replacement *link) {
	nc := k.conn
	// Close the connection when the client is closed, so that Receive returns.
	stop := context.AfterFunc(c.ctx, func() { nc.Close() })
	defer stop()
	var guard sync.WaitGroup
	guard.Go(func() { replacement = c.guard(k) })
	c.post(event{kind: eventUp, link: k})
	m, err := nc.Receive()
	for ; err == nil; m, err = nc.Receive() {
		c.post(event{kind: eventMessage, link: k, message: m})
	}
	nc.Close()
	guard.Wait()
	if replacement == nil {
		c.post(event{kind: eventDown, link: k, err: err})
	}
	return replacement
}

// guard returns when a link's connection is closed: with a new link if it has hung, and otherwise
// nil.
func (c *Conn) guard(k *link) *link {
	var next *link
	redial := func(ctx context.Context) (discard func()) {
		server, cluster, _ := c.Latest().Topology.Server(k.server)
		next = &link{server: k.server, replaces: k}
		if _, err := c.connect(ctx, next, server, cluster.Shard); err != nil {
			return nil
		}
		return func() { next.conn.Close() }
	}
	answers := func(yes bool) { c.post(event{kind: eventPings, link: k, answersPings: yes}) }
	if !k.conn.Guard(redial, answers) {
		return nil
	}
	return next
}

// linkError says why a connection ended. Of a network error it keeps the innermost cause, such as
// "connection refused": the message around it names the address already.
func linkError(err error) string {
	if network := (*net.OpError)(nil); errors.As(err, &network) {
		for err = network; errors.Unwrap(err) != nil; {
			err = errors.Unwrap(err)
		}
	}
	return fmt.Sprint(err)
}

// configurationsDiffer is the prefix of the errors of checkConfiguration.
const configurationsDiffer = "the configurations differ: "

// checkConfiguration returns an error if the server in hello is not the expected one, or if its
// configuration or placement table contradicts the client's. The client would otherwise send it
// requests for the wrong accounts.
func (c *Conn) checkConfiguration(hello *wire.HelloReply, server shard.ServerID, s shard.ID, addr string) error {
	if hello.Server != server || hello.Shard != s {
		return fmt.Errorf("%s%s is server %s of %s, not server %s of %s", configurationsDiffer, addr, hello.Server, hello.Shard, server, s)
	}
	if what := c.founding.Difference(server, &hello.Topology); what != "" {
		return errors.New(configurationsDiffer + what)
	}
	if _, err := c.Latest().Routes.Extend(hello.Table.Splits); err != nil {
		return fmt.Errorf("%sserver %s: %w", configurationsDiffer, server, err)
	}
	return nil
}
