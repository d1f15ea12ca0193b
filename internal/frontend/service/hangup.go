package service

import (
	"context"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// reloadEvery is how often a client server rereads its token and its certificate.
const reloadEvery = time.Second

// Hangups decides what SIGHUP means. For a command on a terminal it means that the terminal was
// closed, and the command ends. For a service it is a request to reload.
type Hangups struct{ service atomic.Bool }

// UntilHangup returns a context that ends at a SIGHUP, unless the process has become a service. A
// closing terminal sends the signal more than once, so it stays caught while the process cleans
// up. Under nohup it stays ignored.
func (h *Hangups) UntilHangup(ctx context.Context) (context.Context, context.CancelFunc) {
	if signal.Ignored(syscall.SIGHUP) {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGHUP)
	go func() {
		for ctx.Err() == nil {
			select {
			case <-signals:
				if !h.service.Load() {
					cancel()
				}
			case <-ctx.Done():
			}
		}
	}()
	return ctx, func() { cancel(); signal.Stop(signals) }
}

// BecomeService keeps SIGHUP from ending this process. A nil hangups ignores it.
func (h *Hangups) BecomeService() {
	if h != nil {
		h.service.Store(true)
	}
}

// KeepReloading calls check regularly until stop is called. In a service it also calls it, with
// asked set, at every SIGHUP. A nil hangups handles no signal.
func (h *Hangups) KeepReloading(check func(now time.Time, asked bool)) (stop func()) {
	signals := make(chan os.Signal, 1)
	if h != nil && h.service.Load() {
		signal.Notify(signals, syscall.SIGHUP)
	}
	done := make(chan struct{})
	var wg sync.WaitGroup
	wg.Go(func() {
		for ticks := time.Tick(reloadEvery); ; {
			select {
			case <-ticks:
				check(time.Now(), false)
			case <-signals:
				check(time.Now(), true)
			case <-done:
				return
			}
		}
	})
	return func() { signal.Stop(signals); close(done); wg.Wait() }
}
