package transport

import (
	"context"
	"errors"
	"net"
	"time"

	"raftbank/internal/network/resolver"
)

// TCP doubles its retransmission delay up to two minutes, so a connection that survives a network
// outage may stay silent for that long after the network has recovered. The side that dialled
// therefore drops a connection whose packets go unacknowledged, and dials again at a steady pace.
//
// Acknowledgements come from the remote kernel, so a process that is slow, paused or not reading
// keeps its connections. TCP_USER_TIMEOUT is not used because it would also end those connections,
// once their receive window is full. Pings (ping.go) find the connections that hang although their
// packets are acknowledged.
const (
	// unreachableAfter is how long packets may go unacknowledged before a connection is dropped.
	unreachableAfter = 2 * time.Second
	// outageInterval is the time between checks of a connection, and between attempts to connect.
	outageInterval = 250 * time.Millisecond
	// keepAliveInterval is how often an idle connection is probed. This detects an outage in which
	// only the other side has data to retransmit, such as the response to a request.
	keepAliveInterval = time.Second
	// keepAliveProbes is the number of unanswered probes after which the kernel ends an idle
	// connection.
	keepAliveProbes = 4
)

// errUnreachable is the reason for closing a connection whose packets were not acknowledged.
var errUnreachable = errors.New("the remote host acknowledged no packets for " + unreachableAfter.String())

// TCP returns a Dialer of TCP connections, which looks up hosts with names.
func TCP(names *resolver.Resolver) Dialer {
	d := net.Dialer{KeepAliveConfig: net.KeepAliveConfig{
		Enable: true, Idle: keepAliveInterval, Interval: keepAliveInterval, Count: keepAliveProbes,
	}}
	dial := names.Dialer(d.DialContext)
	return func(ctx context.Context, addr string) (net.Conn, error) { return connectTCP(ctx, dial, addr) }
}

// connectTCP opens a TCP connection. The first attempt lasts as long as ctx, so a slow network has
// all that time. If all attempts fail, connectTCP returns the first attempt's error. While the first
// attempt is pending, short attempts run beside it one at a time, since the kernel repeats a lost
// SYN only after a second or more.
func connectTCP(ctx context.Context, dial resolver.DialFunc, addr string) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	retried := make(chan net.Conn, 1)
	go func() {
		defer cancel()
		retried <- retryTCP(ctx, dial, addr)
	}()
	first, err := dial(ctx, "tcp", addr)
	cancel()
	second := <-retried
	switch {
	case second == nil:
		return first, err
	case err == nil:
		first.Close()
	}
	return second, nil
}

// retryTCP makes one attempt to connect in each interval. It returns nil when ctx ends.
func retryTCP(ctx context.Context, dial resolver.DialFunc, addr string) net.Conn {
	ticker := time.NewTicker(outageInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		attempt, cancel := context.WithTimeout(ctx, outageInterval)
		nc, err := dial(attempt, "tcp", addr)
		cancel()
		if err == nil {
			return nc
		}
	}
}

// writeAndWatch is the writer goroutine of a dialled connection, which is also watched for outages.
func (c *Conn) writeAndWatch() {
	if tcp, ok := c.nc.(*net.TCPConn); ok {
		c.watcher.Go(func() { c.watch(tcp) })
	}
	c.writeLoop()
}

// watch fails the connection when its packets go unacknowledged, and returns when it closes. It
// counts checks rather than time, so a pause of this process is not mistaken for an outage.
func (c *Conn) watch(tcp *net.TCPConn) {
	timer := time.NewTimer(untilMultiple(outageInterval))
	defer timer.Stop()
	var waited time.Duration
	for {
		select {
		case <-c.quit:
			return
		case <-timer.C:
		}
		timer.Reset(untilMultiple(outageInterval))
		silence, err := unacknowledged(tcp)
		if err != nil {
			return // closed, or this system does not report it
		}
		if waited = min(waited+outageInterval, silence); waited >= unreachableAfter {
			c.abort(errUnreachable)
			return
		}
	}
}

// abort is fail for a connection that is stuck. It discards unsent data, which would otherwise arrive
// minutes late.
func (c *Conn) abort(err error) {
	if tcp, ok := c.nc.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0)
	}
	c.fail(err)
}

// untilMultiple returns the time until the next multiple of an interval on the wall clock. All
// connections are checked at those instants, so an idle process wakes once for all of them.
func untilMultiple(interval time.Duration) time.Duration {
	now := time.Now()
	return now.Truncate(interval).Add(interval).Sub(now)
}
