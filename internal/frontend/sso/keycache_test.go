package sso

import (
	"errors"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/client"
)

// expect verifies a token signed with the given key, and checks the result and the number of
// fetches so far.
func (f *fixture) expect(t *testing.T, key int, want error, fetches int32) {
	t.Helper()
	_, err := f.Verify(signed(key, nil))
	if !errors.Is(err, want) || f.fetches.Load() != fetches {
		t.Errorf("key %d: %v after %d fetches, want %v after %d", key, err, f.fetches.Load(), want, fetches)
	}
}

func hang(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func TestKeysRotateAtABoundedRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture()
		for key := 2; key < 20; key++ {
			f.expect(t, key, client.ErrUnauthorised, 1)
		}
		f.publish(2)
		<-time.After(fetchPause)
		f.expect(t, 1, nil, 1)
		f.expect(t, 2, nil, 2)
		f.expect(t, 1, client.ErrUnauthorised, 2)

		f.publish(3) // no token has the new key
		<-time.After(refreshAfter)
		f.expect(t, 2, client.ErrUnauthorised, 3)
	})
}

func TestKeysOutlastAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture()
		f.expect(t, 1, nil, 1)
		f.fault = hang
		<-time.After(refreshAfter)
		f.expect(t, 1, nil, 2)
		f.expect(t, 2, client.ErrUnavailable, 2)
		<-time.After(maxKeyAge)
		f.expect(t, 1, client.ErrUnavailable, 3)
		f.fault = nil
		<-time.After(fetchPause)
		f.expect(t, 1, nil, 4)
		if strings.Count(f.log.String(), "\n") != 2 {
			t.Errorf("want one line for the outage and one for its end:\n%s", &f.log)
		}
	})
}

func TestWaitingForKeysIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture()
		f.expect(t, 1, nil, 1)
		f.fault = hang
		<-time.After(fetchPause)
		start := time.Now()
		var waiting sync.WaitGroup
		for range maxWaiting {
			waiting.Go(func() { f.expect(t, 2, client.ErrUnavailable, 2) })
		}
		synctest.Wait()
		f.expect(t, 1, nil, 2)
		f.expect(t, 2, client.ErrUnavailable, 2)
		if took := time.Since(start); took != 0 {
			t.Errorf("a known key and a request beyond the limit waited %s; want no wait", took)
		}
		waiting.Wait()
		if took := time.Since(start); took != fetchTimeout {
			t.Errorf("the others waited %s; want %s", took, fetchTimeout)
		}
	})
}

func TestUnusableProviders(t *testing.T) {
	for says, response := range map[string]string{
		"must begin with https": `{"issuer":"https://login.example","jwks_uri":"http://login.example/keys"}`,
		"not a key set":         `{"issuer":"https://login.example","jwks_uri":"https://login.example/keys"}`,
		"did not match":         `{"issuer":"https://other.example"}`,
		"too large":             strings.Repeat(" ", maxResponseBytes+1),
	} {
		f := newFixture()
		f.fault = func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(response)) }
		f.expect(t, 1, client.ErrUnavailable, 1)
		if !strings.Contains(f.log.String(), says) {
			t.Errorf("the log lacks %q: %s", says, &f.log)
		}
	}
}
