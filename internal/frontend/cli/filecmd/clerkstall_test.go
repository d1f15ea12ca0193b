package filecmd_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/wire"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/lab/fixtures/clitest"
)

// stallPoint is the request before which a run stalls, counted from 1 among those of its kind. Each
// cluster gets a request of its own, so a run can stall in the middle of a transfer.
type stallPoint struct{ transfer, cancel int }

// stallingRun is a command that runs with a client of its own. It needs a synctest bubble.
type stallingRun struct {
	servers   *clitest.MemServers
	at        stallPoint
	transfers atomic.Int64
	cancels   atomic.Int64
	stalled   chan struct{} // closed when a write is held back
	released  chan struct{} // closed when the stall ends
	ended     chan struct{}
	stall     func()
	release   func()
	interrupt func()
	cutOff    atomic.Bool // requests are lost once the stall ends

	// These are valid once it has ended.
	code int
	out  strings.Builder
}

// startStalling starts a command, and returns once it has ended or stalled.
func startStalling(servers *clitest.MemServers, now func() time.Time, at stallPoint, args []string) *stallingRun {
	p := &stallingRun{servers: servers, at: at, stalled: make(chan struct{}), released: make(chan struct{}), ended: make(chan struct{})}
	p.stall = sync.OnceFunc(func() { close(p.stalled) })
	p.release = sync.OnceFunc(func() { close(p.released) })

	a := app.New(strings.NewReader(""), &p.out, &p.out)
	a.Getenv = func(string) string { return "" }
	a.Now = now
	a.Connect = func(hook clienthook.Hook, o client.Options) (app.Backend, error) {
		hook.Connect = p.dial
		return app.Connect(hook, o)
	}
	ctx, cancel := context.WithCancel(context.Background())
	p.interrupt = cancel
	go func() {
		defer close(p.ended)
		defer cancel()
		p.code = cli.Run(ctx, a, args)
	}()
	select {
	case <-p.stalled:
	case <-p.ended:
	}
	return p
}

func (p *stallingRun) isStalled() bool {
	select {
	case <-p.stalled:
		return true
	default:
		return false
	}
}

// wait lets the command run to its end.
func (p *stallingRun) wait() {
	p.release()
	<-p.ended
}

func (p *stallingRun) dial(ctx context.Context, addr string) (net.Conn, error) {
	server, err := p.servers.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	near, far := net.Pipe()
	go func() { _, _ = io.Copy(far, server) }()
	go func() {
		defer server.Close()
		requests := bufio.NewReader(far)
		for {
			request, err := wire.ReadFrame(requests)
			if err != nil {
				return
			}
			if p.delivers(request) {
				_, _ = server.Write(wire.Append(nil, request))
			}
		}
	}()
	return near, nil
}

// delivers waits while the run is stalled, and reports whether a request reaches its server.
func (p *stallingRun) delivers(request wire.Message) bool {
	reached := false
	switch request.(type) {
	case *wire.FinishRequest: // real servers spread an outcome even without the client
		return true
	case *wire.TransferRequest, *wire.PrepareRequest:
		reached = p.transfers.Add(1) == int64(p.at.transfer)
	case *wire.CancelRequest:
		reached = p.cancels.Add(1) == int64(p.at.cancel)
	}
	if reached {
		p.stall()
	}
	if !p.isStalled() {
		return true
	}
	<-p.released
	return !p.cutOff.Load()
}
