package resolver

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// An answer is what a name server says, and how long it takes.
type answer struct {
	after time.Duration
	ips   string
	err   error
}

// A network has a name server, and hosts that behave as their last digit says: 8 refuses
// connections, 9 is silent, and the others accept. Names that begin with "dead" get no answer.
type network struct {
	*Resolver
	answer  atomic.Pointer[answer]
	lookups atomic.Int64
}

var errRefused = errors.New("connection refused")

type connTo struct {
	net.Conn
	addr string
}

func withNetwork(t *testing.T, first answer, test func(*testing.T, *network)) {
	synctest.Test(t, func(t *testing.T) {
		n := &network{}
		n.answer.Store(&first)
		n.Resolver = New(n.lookup)
		defer n.Close()
		test(t, n)
	})
}

func (n *network) lookup(ctx context.Context, name string) (ips []net.IPAddr, err error) {
	n.lookups.Add(1)
	a := *n.answer.Load()
	if strings.HasPrefix(name, "dead") {
		a.after = time.Hour
	}
	select {
	case <-time.After(a.after):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	for ip := range strings.FieldsSeq(a.ips) {
		ips = append(ips, net.IPAddr{IP: net.ParseIP(ip)})
	}
	return ips, a.err
}

func connect(ctx context.Context, _, addr string) (net.Conn, error) {
	host, _, _ := net.SplitHostPort(addr)
	switch {
	case strings.HasSuffix(host, "8"):
		return nil, errRefused
	case strings.HasSuffix(host, "9"):
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return connTo{addr: addr}, nil
}

// dial makes one attempt of a second, and returns the address that it has reached or its error.
func (n *network) dial(addr string) string {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	nc, err := n.Dialer(connect)(ctx, "tcp", addr)
	if err != nil {
		return err.Error()
	}
	return nc.(connTo).addr
}

func TestRetryJoinsASlowLookup(t *testing.T) {
	withNetwork(t, answer{after: 5500 * time.Millisecond, ips: "192.0.2.1"}, func(t *testing.T, n *network) {
		for range 5 {
			require.Equal(t, "dial tcp: lookup a.example: no answer from the name server", n.dial("a.example:1"))
		}
		require.Error(t, n.Failure("a.example:1"))
		require.Equal(t, "192.0.2.1:1", n.dial("a.example:1"))
		require.NoError(t, n.Failure("a.example:1"))
		require.EqualValues(t, 1, n.lookups.Load())
	})
}

func TestLaterAttempts(t *testing.T) {
	const old, moved = "192.0.2.1:1", "192.0.2.2:1"
	const gone = "dial tcp: lookup a.example: no such host"
	for name, c := range map[string]struct {
		answer      answer
		next, later string
	}{
		"a fast answer is used at once":    {answer{ips: "192.0.2.2"}, moved, moved},
		"a slow answer is used by a retry": {answer{after: 5 * time.Second, ips: "192.0.2.2"}, old, moved},
		"a failure keeps the address":      {answer{err: &net.DNSError{Err: "server misbehaving"}}, old, old},
		"silence keeps the address":        {answer{after: time.Hour}, old, old},
		"a deleted name loses its address": {answer{err: &net.DNSError{Name: "a.example", Err: "no such host", IsNotFound: true}}, gone, gone},
	} {
		t.Run(name, func(t *testing.T) {
			withNetwork(t, answer{ips: "192.0.2.1"}, func(t *testing.T, n *network) {
				require.Equal(t, old, n.dial("a.example:1"))
				n.answer.Store(&c.answer)
				began := time.Now()
				require.Equal(t, c.next, n.dial("a.example:1"))
				require.LessOrEqual(t, time.Since(began), laterWait)
				<-time.After(2 * lookupTimeout)
				require.Equal(t, c.later, n.dial("a.example:1"))
			})
		})
	}
}

func TestNameThatAppearsIsFound(t *testing.T) {
	missing := &net.DNSError{Name: "a.example", Err: "no such host", IsNotFound: true}
	withNetwork(t, answer{err: missing}, func(t *testing.T, n *network) {
		require.Contains(t, n.dial("a.example:1"), "no such host")
		n.answer.Store(&answer{ips: "192.0.2.1"})
		require.Equal(t, "192.0.2.1:1", n.dial("a.example:1"))
	})
}

func TestHostWithSeveralAddresses(t *testing.T) {
	for name, c := range map[string]struct {
		ips, want string
		took      time.Duration
	}{
		"the first accepts":    {"2001:db8::1 192.0.2.2", "[2001:db8::1]:1", 0},
		"the first refuses":    {"192.0.2.8 192.0.2.2", "192.0.2.2:1", 0},
		"two are silent":       {"192.0.2.9 192.0.2.19 192.0.2.2", "192.0.2.2:1", 2 * headStart},
		"IPv6 is silent":       {"2001:db8::9 2001:db8::19 2001:db8::29 2001:db8::39 2001:db8::49 192.0.2.2", "192.0.2.2:1", headStart},
		"IPv4 is silent":       {"192.0.2.9 192.0.2.19 192.0.2.29 192.0.2.39 192.0.2.49 2001:db8::1", "[2001:db8::1]:1", headStart},
		"families alternate":   {"2001:db8::9 2001:db8::1 192.0.2.9 192.0.2.2", "[2001:db8::1]:1", 2 * headStart},
		"one family is longer": {"2001:db8::8 192.0.2.8 192.0.2.18 192.0.2.2", "192.0.2.2:1", 0},
		"none accepts":         {"192.0.2.8 192.0.2.9", errRefused.Error(), time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			withNetwork(t, answer{ips: c.ips}, func(t *testing.T, n *network) {
				began := time.Now()
				require.Equal(t, c.want, n.dial("a.example:1"))
				require.Equal(t, c.took, time.Since(began))
			})
		})
	}
}

func TestAwait(t *testing.T) {
	const slow = 5 * time.Second
	for name, c := range map[string]struct {
		addrs string
		took  time.Duration
	}{
		"no names":                  {"192.0.2.1:1 [::1]:1 localhost:1", 0},
		"slow names":                {"a:1 b:1 c:1", slow},
		"one address is not enough": {"192.0.2.1:1 b:1 c:1", slow},
		"a dead minority":           {"192.0.2.1:1 192.0.2.2:1 dead:1", 0},
		"all are dead":              {"dead1:1 dead2:1 dead3:1", firstWait},
	} {
		t.Run(name, func(t *testing.T) {
			withNetwork(t, answer{after: slow, ips: "192.0.2.1"}, func(t *testing.T, n *network) {
				began := time.Now()
				n.Await(t.Context(), strings.Fields(c.addrs)...)
				require.Equal(t, c.took, time.Since(began))
			})
		})
	}
}
