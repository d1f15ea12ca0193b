package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/text/human"
)

// print writes v as JSON.
func (a *App) print(v any) error {
	var text bytes.Buffer
	if err := output.WriteJSON(&text, v); err != nil {
		return errOutput(err)
	}
	if _, err := a.Out.Write(a.withMissingNames(text.Bytes())); err != nil {
		return errOutput(err)
	}
	return nil
}

func errOutput(err error) error {
	return exit.Errorf(client.CodeInternal, "cannot write the output: %v", err)
}

// answer prints a command's result and returns its error, which reflects err, an interruption or a
// failed write.
//
// The JSON formats print v, which must be a pointer; field points to its error field. The other
// formats call text, unless it is nil.
func (a *App) answer(v any, field **client.Error, err error, text func(w io.Writer)) error {
	end := a.ending(field, err)
	switch {
	case a.Format.IsJSON():
		err := a.print(v)
		if end == nil {
			return err
		}
		end.Printed = err == nil
	case text != nil:
		w := &checkedWriter{to: a.Out}
		text(w)
		if w.err != nil && end == nil {
			return errOutput(w.err)
		}
	}
	if end == nil {
		return nil
	}
	return end
}

// ending returns how a command ends, nil for success, and stores a failure in field.
func (a *App) ending(field **client.Error, err error) *exit.Error {
	end := exit.From(err)
	if a.interrupted() && (end == nil || end.Code != exit.Usage && end.Code != exit.Violation && end.Code != exit.Interrupted) {
		end = exit.Errorf(exit.CodeInterrupted, "interrupted")
	}
	if end != nil {
		a.advise(end.Err)
		*field = end.Err
	}
	return end
}

// checkedWriter remembers the first write error, so that a command with truncated output fails.
type checkedWriter struct {
	to  io.Writer
	err error
}

func (w *checkedWriter) Write(b []byte) (int, error) {
	n, err := w.to.Write(b)
	w.err = cmp.Or(w.err, err)
	return n, err
}

// ask runs call with a client from open, and reports the cause if the call has to wait.
func ask[T any](ctx context.Context, a *App, call func(backend) (T, error)) (T, error) {
	var none T
	c, done, err := a.open(clienthook.Hook{})
	if err != nil {
		return none, err
	}
	defer done()
	defer a.tellWaiting(ctx, c)()
	return call(c)
}

// A command that has waited for waitQuietly queries the servers' status to explain the delay.
// waitLook is the timeout of that query.
const (
	waitQuietly = 700 * time.Millisecond
	waitLook    = 500 * time.Millisecond
)

// tellWaiting prints which clusters a command is waiting for, unless end is called within
// waitQuietly.
func (a *App) tellWaiting(ctx context.Context, c backend) (end func()) {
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
		look, done := context.WithTimeout(ctx, waitLook)
		defer done()
		if s, err := c.Status(look); err == nil && ctx.Err() == nil {
			for _, text := range awaitedClusters(s) {
				a.notef("waiting for %s", text)
			}
		}
	}()
	return func() {
		cancel()
		<-ended
	}
}

// awaitedClusters describes what each unavailable cluster is waiting for, such as "a leader of C1".
func awaitedClusters(s client.Status) (texts []string) {
	if text := awaitedFounders(s); text != "" {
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

// open returns a client and a function that releases it. In a shell, it returns the shared client,
// which stays open. A hook with a crash point always gets a new client.
func (a *App) open(h clienthook.Hook) (backend, func(), error) {
	if a.Client != nil && h.CrashPoint == 0 {
		return a.Client, func() {}, nil
	}
	token, err := a.commandToken()
	if err != nil {
		return nil, nil, err
	}
	return a.openAs(token, h)
}

// openAs opens a client with a token.
func (a *App) openAs(token string, h clienthook.Hook) (backend, func(), error) {
	h.Topology = a.Topology
	c, err := a.connect(h, client.Options{Trace: !h.NoSteps, Token: token})
	if err != nil {
		return nil, nil, fmt.Errorf("cannot connect to the bank: %w", err)
	}
	return c, func() {
		if err := c.Close(); err != nil && !errors.Is(err, client.ErrClosed) {
			a.notef("cannot close the client: %v", err)
		}
	}, nil
}

// serverList names the servers of a configuration: "1-9" or "1, 2, 5".
func serverList(t *shard.Topology) string {
	var ids []int
	for _, s := range t.Servers() {
		ids = append(ids, int(s.ID))
	}
	return human.Ranges(ids)
}
