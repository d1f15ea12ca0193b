package clientserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// logReadinessEvery is how often a client server looks for a change of its readiness to log.
const logReadinessEvery = time.Second

// Ready returns the reason why requests cannot be served, or nil.
func (s *Server) Ready() error {
	err := s.sessionReady(context.Background())
	if s.token == nil {
		return err
	}
	return cmp.Or(s.options.Key.Ready(), s.token.Ready(), err)
}

// sessionReady returns the reason why the client cannot use the bank, apart from a refused token.
func (s *Server) sessionReady(ctx context.Context) error {
	err := s.bank.Ready(ctx)
	if s.token != nil && errors.Is(err, client.ErrUnauthorised) {
		return nil // the token reports it
	}
	return err
}

// logReadiness logs each change of readiness once, until stop is called.
func logReadiness(ready func(context.Context) error, log io.Writer) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		var was *client.Error
		for ticks := time.Tick(logReadinessEvery); ; {
			now, _ := errors.AsType[*client.Error](ready(ctx))
			if ctx.Err() != nil {
				return
			}
			logChange(log, was, now)
			was = now
			select {
			case <-ticks:
			case <-ctx.Done():
			}
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}

// logChange logs the beginning of an outage, a change of its cause, or its end.
func logChange(log io.Writer, was, now *client.Error) {
	switch {
	case now != nil && (was == nil || was.Cause != now.Cause):
		text := now.Message
		if more := cmp.Or(now.Hint, now.Detail); more != "" { // not for /readyz, which needs no token
			text += "; " + more
		}
		_, _ = fmt.Fprintln(log, "error: this client server is not ready: "+text)
	case now == nil && was != nil:
		_, _ = fmt.Fprintln(log, "This client server reaches the bank again")
	}
}

// checksWait reports whether payments wait for the id check, because a cluster is down for this client
// server. That leaves it ready: if the cluster is down for all of them, a load balancer would have none
// left for reads and holds.
func (s *Server) checksWait() bool { return !s.options.SkipIDCheck && s.outages.any() }

// outages has the clusters that are down.
type outages struct {
	mu   sync.Mutex
	down map[shard.ID]bool // guarded by mu
}

func (o *outages) set(id shard.ID, down bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !down {
		delete(o.down, id)
		return
	}
	if o.down == nil {
		o.down = map[shard.ID]bool{}
	}
	o.down[id] = true
}

func (o *outages) any() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.down) > 0
}
