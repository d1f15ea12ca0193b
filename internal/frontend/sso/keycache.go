package sso

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
)

const (
	fetchTimeout = 5 * time.Second  // for discovery and keys together
	fetchPause   = 10 * time.Second // the least time between two fetches
	refreshAfter = 5 * time.Minute  // how long a key that the provider has withdrawn still works
	maxKeyAge    = 24 * time.Hour   // how long keys outlast an outage
	maxWaiting   = 256              // requests that wait for a fetch
)

var (
	errNoKeys = errors.New("cannot fetch the keys of the single sign-on provider; the client server's log has the reason. " +
		"Retry later, or use a bank token")
	errSignature = errors.New("its signature matches no key of the provider")
)

// keyCache has the provider's keys. The library's RemoteKeySet would fetch them for every invalid
// signature, and would trust a withdrawn key until it sees an invalid signature.
type keyCache struct {
	fetch    func(context.Context) ([]crypto.PublicKey, error)
	log      io.Writer
	current  atomic.Pointer[keySet]
	fetching chan struct{} // the lock for replacing current
	waiting  atomic.Int32
}

// keySet is the state after an attempt to fetch. It is never changed.
type keySet struct {
	oidc.StaticKeySet
	fetched   time.Time // the end of the last successful attempt
	attempted time.Time
	failed    bool
}

func newKeyCache(fetch func(context.Context) ([]crypto.PublicKey, error), log io.Writer) *keyCache {
	c := &keyCache{fetch: fetch, log: log, fetching: make(chan struct{}, 1)}
	c.current.Store(&keySet{})
	return c
}

// verify returns the payload of a token that the provider has signed.
// Errors: errSignature, errNoKeys.
func (c *keyCache) verify(ctx context.Context, token string) ([]byte, error) {
	set := c.current.Load()
	age := time.Since(set.attempted)
	if age < refreshAfter {
		payload, err := set.verify(ctx, token)
		if err == nil || age < fetchPause {
			return payload, err
		}
	}
	defer c.waiting.Add(-1)
	if c.waiting.Add(1) > maxWaiting {
		return nil, errNoKeys
	}
	return c.replace(ctx, set).verify(ctx, token)
}

// replace returns a newer set than old. Concurrent callers share one fetch.
func (c *keyCache) replace(ctx context.Context, old *keySet) *keySet {
	c.fetching <- struct{}{}
	defer func() { <-c.fetching }()
	if set := c.current.Load(); set != old {
		return set
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	keys, err := c.fetch(ctx)
	set := *old
	set.attempted = time.Now()
	set.failed = err != nil
	if err == nil {
		set.PublicKeys, set.fetched = keys, set.attempted
	}
	c.current.Store(&set)
	if set.failed && !old.failed {
		_, _ = fmt.Fprintf(c.log, "warning: cannot fetch the keys of the single sign-on provider: %.500q\n", err)
	} else if old.failed && !set.failed {
		_, _ = fmt.Fprintln(c.log, "The keys of the single sign-on provider are available again")
	}
	return &set
}

func (s *keySet) verify(ctx context.Context, token string) ([]byte, error) {
	if time.Since(s.fetched) > maxKeyAge {
		return nil, errNoKeys
	}
	payload, err := s.VerifySignature(ctx, token)
	switch {
	case err == nil:
		return payload, nil
	case s.failed: // the provider may have a new key
		return nil, errNoKeys
	}
	return nil, errSignature
}
