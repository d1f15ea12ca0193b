package resolver

import (
	"context"
	"net"
	"time"
)

// headStart is how long an address of a host is dialled before the next one is too (RFC 8305).
const headStart = 250 * time.Millisecond

// A DialFunc has the form of net.Dialer.DialContext.
type DialFunc func(ctx context.Context, network, addr string) (net.Conn, error)

// Dialer returns a function that resolves the host itself, and passes its IP addresses to dial. Like
// those of net.Dialer, the errors of a lookup are in a *net.OpError.
func (r *Resolver) Dialer(dial DialFunc) DialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		name, port, ok := splitName(addr)
		if !ok {
			return dial(ctx, network, addr)
		}
		ips, err := r.resolve(ctx, name)
		if err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: err}
		}
		return dialAny(ctx, alternateFamilies(ips), func(ctx context.Context, ip net.IPAddr) (net.Conn, error) {
			return dial(ctx, network, net.JoinHostPort(ip.String(), port))
		})
	}
}

// alternateFamilies returns IPv4 and IPv6 addresses in turns, and keeps the first address and the
// order within each family (RFC 8305). An attempt has time for only a few silent addresses, and a
// broken route silences all of one family.
func alternateFamilies(ips []net.IPAddr) []net.IPAddr {
	var preferred, other []net.IPAddr
	for _, ip := range ips {
		if isIPv4(ip) == isIPv4(ips[0]) {
			preferred = append(preferred, ip)
		} else {
			other = append(other, ip)
		}
	}
	ordered := make([]net.IPAddr, 0, len(ips))
	for i := range max(len(preferred), len(other)) {
		if i < len(preferred) {
			ordered = append(ordered, preferred[i])
		}
		if i < len(other) {
			ordered = append(ordered, other[i])
		}
	}
	return ordered
}

func isIPv4(ip net.IPAddr) bool { return ip.IP.To4() != nil }

// dialAny dials the first address, and the others once that has failed or has had its head start.
// It returns one connection, or the first address's error.
func dialAny(ctx context.Context, ips []net.IPAddr, dial func(context.Context, net.IPAddr) (net.Conn, error)) (net.Conn, error) {
	if len(ips) == 1 {
		return dial(ctx, ips[0])
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	failed := make(chan struct{})
	fallback := make(chan net.Conn, 1)
	go func() {
		select {
		case <-failed:
		case <-time.After(headStart):
		case <-ctx.Done():
			fallback <- nil
			return
		}
		nc, err := dialAny(ctx, ips[1:], dial)
		if err == nil {
			cancel()
		}
		fallback <- nc
	}()
	first, err := dial(ctx, ips[0])
	if err == nil {
		cancel()
	} else {
		close(failed)
	}
	second := <-fallback
	switch {
	case second == nil:
		return first, err
	case err == nil:
		first.Close()
	}
	return second, nil
}
