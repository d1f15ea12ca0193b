package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"raftbank/client"
)

// pingEvery is how often a client server checks that it reaches the bank.
const pingEvery = time.Second

// bankWatch finds out whether a client server can use any server, also while no requests arrive.
type bankWatch struct {
	ping    func(context.Context) error
	log     io.Writer
	checked chan struct{} // closed after the first check

	mu      sync.Mutex
	failure *client.Error // guarded by mu; nil: a server answers
}

// watch makes the client server unready while it cannot use the bank. Call it before serve.
func (s *clientServer) watch(bank backend, log io.Writer) (stop func()) {
	ping := func(ctx context.Context) error {
		err := bank.Ping(ctx)
		if s.verify != nil && errors.Is(err, client.ErrUnauthorised) {
			return nil // ownToken reports it
		}
		return err
	}
	w, stop := watchBank(ping, cmp.Or(log, io.Discard))
	tokenReady := s.ready
	s.ready = func() error { return cmp.Or(tokenReady(), w.ready()) }
	return stop
}

// watchBank checks regularly until stop is called.
func watchBank(ping func(context.Context) error, log io.Writer) (w *bankWatch, stop func()) {
	w = &bankWatch{ping: ping, log: log, checked: make(chan struct{})}
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		w.check(ctx)
		close(w.checked)
		for {
			select {
			case <-time.After(pingEvery):
				w.check(ctx)
			case <-ctx.Done():
				return
			}
		}
	})
	return w, func() {
		cancel()
		wg.Wait()
	}
}

// check pings the bank, and logs each change once.
func (w *bankWatch) check(ctx context.Context) {
	err := w.ping(ctx)
	if err != nil { // a pause of this process is not an outage
		err = w.ping(ctx)
	}
	if ctx.Err() != nil {
		return
	}
	now, _ := errors.AsType[*client.Error](err)
	w.mu.Lock()
	was := w.failure
	w.failure = now
	w.mu.Unlock()
	switch {
	case now != nil && (was == nil || was.Cause != now.Cause):
		text := now.Message
		if more := cmp.Or(now.Hint, now.Detail); more != "" { // not for /readyz, which needs no token
			text += "; " + more
		}
		_, _ = fmt.Fprintln(w.log, "error: this client server is not ready: "+text)
	case now == nil && was != nil:
		_, _ = fmt.Fprintln(w.log, "This client server reaches the bank again")
	}
}

// ready returns why no server can be used, or nil.
func (w *bankWatch) ready() error {
	<-w.checked
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failure == nil {
		return nil
	}
	return w.failure
}
