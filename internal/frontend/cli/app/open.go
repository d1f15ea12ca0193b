package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// Ask runs call with a client from Open, and reports the cause if the call has to wait.
func Ask[T any](ctx context.Context, a *App, call func(Backend) (T, error)) (T, error) {
	var none T
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return none, err
	}
	defer done()
	defer a.TellWaiting(ctx, c)()
	return call(c)
}

// A command that has waited for waitQuietly queries the servers' status to explain the delay.
// WaitLook is the timeout of that query.
const (
	waitQuietly = 700 * time.Millisecond
	WaitLook    = 500 * time.Millisecond
)

// TellWaiting prints which clusters a command is waiting for, unless end is called within
// waitQuietly.
func (a *App) TellWaiting(ctx context.Context, c Backend) (end func()) {
	if a.Quiet || a.Format.IsJSON() {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		select {
		case <-ctx.Done():
			return
		case <-time.After(waitQuietly):
		}
		look, done := context.WithTimeout(ctx, WaitLook)
		defer done()
		if s, err := c.Status(look); err == nil && ctx.Err() == nil && !IsRejected(s.Error) {
			for _, text := range awaitedClusters(s) {
				a.Notef("waiting for %s", text)
			}
		}
	}()
	return func() {
		cancel()
		<-ended
	}
}

// awaitedClusters describes what each unavailable cluster is waiting for, such as "a leader of C1".
func awaitedClusters(s opsapi.Status) (texts []string) {
	if text := AwaitedFounders(s); text != "" {
		return []string{text}
	}
	for _, c := range s.Shards {
		c = c.WithoutPending()
		var away []int
		for _, server := range c.Servers {
			if server.Cause == client.CauseOldServer {
				return nil // the command's error explains it
			}
			if !server.Up && server.Cause != client.CauseNotServing {
				away = append(away, server.Server)
			}
		}
		switch {
		case 2*len(away) >= len(c.Servers):
			verb := "does"
			if len(away) > 1 {
				verb = "do"
			}
			texts = append(texts, fmt.Sprintf("a majority of %s: %s %s not answer", c.Cluster, human.Servers(away), verb))
		case c.LeadingServer() == nil:
			texts = append(texts, fmt.Sprintf("a leader of %s", c.Cluster))
		}
	}
	return texts
}

// Open returns a client and a function that releases it. In a shell, it returns the shared client,
// which stays open. A hook with a crash point always gets a new client.
func (a *App) Open(h clienthook.Hook) (Backend, func(), error) {
	if a.Client != nil && h.CrashPoint == 0 {
		return a.Client, func() {}, nil
	}
	token, err := a.CommandToken()
	if err != nil {
		return nil, nil, err
	}
	return a.OpenAs(token, h)
}

// Founded returns when the bank was founded, which clients learn when they connect. It is the zero
// time until a client has reached a server that reports it.
func (a *App) Founded() time.Time {
	if a.FoundedNs == nil || a.FoundedNs.Load() == 0 {
		return time.Time{}
	}
	return time.Unix(0, a.FoundedNs.Load())
}

// OpenAs opens a client with a token.
func (a *App) OpenAs(token string, h clienthook.Hook) (Backend, func(), error) {
	h.Topology = a.Topology
	h.FoundedNs = a.FoundedNs
	c, err := a.Connect(h, client.Options{Trace: !h.NoSteps, Token: token})
	if err != nil {
		return nil, nil, fmt.Errorf("cannot connect to the bank: %w", err)
	}
	return c, func() {
		if err := c.Close(); err != nil && !errors.Is(err, client.ErrClosed) {
			a.Notef("cannot close the client: %v", err)
		}
	}, nil
}
