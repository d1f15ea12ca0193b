package resolver

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"
)

const (
	// firstWait is how long callers wait for the first lookup of a host. It covers two silent name
	// servers.
	firstWait = 12 * time.Second
	// laterWait is how long callers wait for a later lookup before they use the previous result.
	laterWait = 100 * time.Millisecond
	// lookupTimeout bounds a lookup, which may try each search domain at each name server.
	lookupTimeout = time.Minute
)

// A Lookup returns the addresses of a host, in the order of preference.
type Lookup func(ctx context.Context, host string) ([]net.IPAddr, error)

// A Resolver looks up host names in the background, and remembers the results. It is safe for
// concurrent use.
type Resolver struct {
	lookup  Lookup
	ctx     context.Context // ends at Close
	cancel  context.CancelFunc
	lookups sync.WaitGroup

	mu    sync.Mutex
	hosts map[string]*host // guarded by mu, as are their fields
}

// host is what the lookups of one name have found.
type host struct {
	ips       []net.IPAddr  // never changed, only replaced
	err       error         // why there are no ips; nil if there are
	known     bool          // some lookup has ended
	done      chan struct{} // closed when the lookup in progress ends; nil if there is none
	waitUntil time.Time     // when callers stop waiting for it
}

// New returns a resolver. If lookup is nil, it uses the system's name service.
func New(lookup Lookup) *Resolver {
	if lookup == nil {
		lookup = net.DefaultResolver.LookupIPAddr
	}
	r := &Resolver{lookup: lookup, hosts: map[string]*host{}}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	return r
}

// Close ends the lookups in progress, and waits for them. Later calls start none.
func (r *Resolver) Close() {
	r.mu.Lock()
	r.cancel()
	r.mu.Unlock()
	r.lookups.Wait()
}

// Await waits for the first lookups of at least half of the addresses, so that they do not use up a
// short timeout that follows. The other names may belong to machines that are down. It returns
// after 12 s at the latest, or when ctx ends.
func (r *Resolver) Await(ctx context.Context, addrs ...string) {
	var waiting sync.WaitGroup
	defer waiting.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan struct{}, len(addrs))
	for _, addr := range addrs {
		name, _, ok := splitName(addr)
		if !ok {
			ended <- struct{}{}
			continue
		}
		waiting.Go(func() {
			_, _ = r.resolve(ctx, name) // Dial reports a failure
			ended <- struct{}{}
		})
	}
	for range (len(addrs) + 1) / 2 {
		<-ended
	}
}

// Failure returns why the host of addr has no IP address so far. It returns nil if the host has one,
// or has never been looked up.
func (r *Resolver) Failure(addr string) error {
	name, _, _ := splitName(addr)
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.hosts[name]; h != nil {
		return h.err
	}
	return nil
}

// splitName splits HOST:PORT. It reports false unless the host needs a name server.
func splitName(addr string) (name, port string, ok bool) {
	name, port, err := net.SplitHostPort(addr)
	if err != nil || name == "" || name == "localhost" {
		return "", "", false
	}
	if _, err := netip.ParseAddr(name); err == nil {
		return "", "", false
	}
	return name, port, true
}

// resolve starts or joins a lookup, waits for it while that is worthwhile, and returns the newest
// result.
func (r *Resolver) resolve(ctx context.Context, name string) ([]net.IPAddr, error) {
	h, done, waitUntil := r.begin(name)
	select {
	case <-done:
	case <-time.After(time.Until(waitUntil)):
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return h.ips, h.err
}

// begin starts a lookup unless one is in progress.
func (r *Resolver) begin(name string) (h *host, done <-chan struct{}, waitUntil time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h = r.hosts[name]
	if h == nil {
		h = &host{err: silence(name)}
		r.hosts[name] = h
	}
	if h.done == nil && r.ctx.Err() == nil {
		wait := firstWait
		if h.known {
			wait = laterWait
		}
		h.done = make(chan struct{})
		h.waitUntil = time.Now().Add(wait)
		r.lookups.Go(func() { r.lookUp(name, h) })
	}
	return h, h.done, h.waitUntil
}

// lookUp is the goroutine of one lookup. A host keeps its addresses while the name service fails,
// and loses them if the service says that the name does not exist.
func (r *Resolver) lookUp(name string, h *host) {
	ctx, cancel := context.WithTimeout(r.ctx, lookupTimeout)
	defer cancel()
	ips, err := r.lookup(ctx, name)
	r.mu.Lock()
	defer r.mu.Unlock()
	failure, _ := errors.AsType[*net.DNSError](err)
	switch {
	case err == nil && len(ips) > 0:
		h.ips, h.err = ips, nil
	case failure != nil && failure.IsNotFound:
		h.ips, h.err = nil, failure
	case h.ips == nil && failure != nil && !failure.IsTimeout:
		h.err = failure
	case h.ips == nil:
		h.err = silence(name)
	}
	close(h.done)
	h.done = nil
	h.waitUntil = time.Time{}
	h.known = true
}

// silence is the error of a lookup that is late or has timed out.
func silence(name string) error {
	return &net.DNSError{Name: name, Err: "no answer from the name server", IsTimeout: true}
}
