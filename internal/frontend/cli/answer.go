package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/safetext"
)

// Format is how data is printed.
type Format string

// The formats of -o.
const (
	FormatTable Format = "table" // for people; the default on a terminal
	FormatPlain Format = "plain" // for awk: a header line, then fields separated by tabs
	FormatJSON  Format = "json"  // one value
	FormatJSONL Format = "jsonl" // one value per line
	FormatCSV   Format = "csv"   // for scripts, and safe to open in a spreadsheet
	FormatXLSX  Format = "xlsx"  // a workbook for people
)

// parseFormat reads the value of -o.
func parseFormat(s string) (Format, error) {
	switch f := Format(s); f {
	case FormatTable, FormatPlain, FormatJSON, FormatJSONL, FormatCSV, FormatXLSX:
		return f, nil
	}
	return "", usageError("invalid output format %q: must be table, plain, csv, xlsx, json or jsonl", s)
}

// json reports whether the format is for programs that read JSON.
func (f Format) json() bool { return f == FormatJSON || f == FormatJSONL }

// print writes v as JSON.
func (a *App) print(v any) error {
	if err := encodeJSON(a.Out, v); err != nil {
		return errOutput(err)
	}
	return nil
}

// encodeJSON writes v and a newline. Lists are never null, and control characters are escaped.
func encodeJSON(w io.Writer, v any) error {
	fillLists(reflect.ValueOf(v))
	enc := json.NewEncoder(safetext.JSONWriter{To: w})
	enc.SetEscapeHTML(false) // it is read by people too
	return enc.Encode(v)
}

func errOutput(err error) error {
	return failure(client.CodeInternal, "cannot write the output: %v", err)
}

// fillLists makes nil lists and maps empty ones, as far as they can be set: below a pointer.
func fillLists(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			fillLists(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			fillLists(v.Field(i))
		}
	case reflect.Slice:
		if v.IsNil() && v.CanSet() {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		}
		for i := range v.Len() {
			fillLists(v.Index(i))
		}
	case reflect.Map:
		if v.IsNil() && v.CanSet() {
			v.Set(reflect.MakeMap(v.Type()))
		}
	}
}

// answer prints what a command has found, and returns how the command ends: by err, by an interruption, or well. v is a pointer.
// field is where v tells a failure to programs. text prints v for people, and as plain rows; nil: there is nothing to show.
func (a *App) answer(v any, field **client.Error, err error, text func(w io.Writer)) error {
	end := a.ending(field, err)
	switch {
	case a.Format.json():
		err := a.print(v)
		if end == nil {
			return err
		}
		end.printed = err == nil
	case text != nil:
		w := &checkedWriter{to: a.Out}
		if text(w); w.err != nil && end == nil {
			return errOutput(w.err)
		}
	}
	if end == nil {
		return nil
	}
	return end
}

// ending returns how a command ends, nil for success, and stores a failure in field.
func (a *App) ending(field **client.Error, err error) *exitError {
	end := asExit(err)
	if a.interrupted() && (end == nil || end.code != exitUsage && end.code != exitViolation && end.code != exitInterrupted) {
		end = failure(codeInterrupted, "interrupted")
	}
	if end != nil {
		a.advise(end.err)
		*field = end.err
	}
	return end
}

// checkedWriter remembers the first failure: half a statement must not look like a whole one.
type checkedWriter struct {
	to  io.Writer
	err error
}

func (w *checkedWriter) Write(b []byte) (int, error) {
	n, err := w.to.Write(b)
	w.err = cmp.Or(w.err, err)
	return n, err
}

// ask puts a question to the bank: with the shell's client, or with one of its own.
func ask[T any](ctx context.Context, a *App, call func(bank) (T, error)) (T, error) {
	var none T
	c, done, err := a.open(clienthook.Hook{})
	if err != nil {
		return none, err
	}
	defer done()
	defer a.tellWaiting(ctx, c)()
	return call(c)
}

// Bounds of what is said while a command waits.
const (
	waitQuietly = 700 * time.Millisecond
	waitLook    = 500 * time.Millisecond
)

// tellWaiting says whom a command waits for, if its answer does not come soon. The function that it returns ends that.
func (a *App) tellWaiting(ctx context.Context, c bank) (end func()) {
	if a.Quiet || a.Format.json() {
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
			for _, text := range missing(s) {
				a.notef("waiting for %s", text)
			}
		}
	}()
	return func() {
		cancel()
		<-ended
	}
}

// missing says of every cluster that cannot serve why.
func missing(s client.Status) (texts []string) {
	for _, c := range s.Shards {
		var away []int
		for _, server := range c.Servers {
			if server.Cause == client.CauseOldServer {
				return nil // the command's error explains it
			}
			if !server.Up {
				away = append(away, server.Server)
			}
		}
		switch {
		case 2*len(away) >= len(c.Servers):
			verb := "does"
			if len(away) > 1 {
				verb = "do"
			}
			texts = append(texts, fmt.Sprintf("a majority of %s: %s %s not answer", c.Cluster, serversText(away), verb))
		case c.LeadingServer() == nil:
			texts = append(texts, fmt.Sprintf("a leader of %s", c.Cluster))
		}
	}
	return texts
}

// serversText is "server 4" or "servers 4 and 5".
func serversText(ns []int) string {
	if len(ns) == 1 {
		return fmt.Sprintf("server %d", ns[0])
	}
	return "servers " + numbers(ns)
}

// open returns the client to use and what to call when done with it. The shell's client stays open. One that is
// to crash is opened anew.
func (a *App) open(h clienthook.Hook) (bank, func(), error) {
	if a.Client != nil && h.CrashPoint == 0 {
		return a.Client, func() {}, nil
	}
	readToken := a.token
	if a.known != nil {
		readToken = a.known.token
	}
	token, err := readToken()
	if err != nil {
		return nil, nil, err
	}
	return a.openAs(token, h)
}

// openAs opens a client with a token.
func (a *App) openAs(token string, h clienthook.Hook) (bank, func(), error) {
	h.Topology = a.Topology
	c, err := a.connect(h, client.Options{Trace: true, Token: token})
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
	return intRanges(ids)
}

// knownServer checks that the configuration has a server.
func knownServer(t *shard.Topology, n int) error {
	if n > 0 {
		if _, _, ok := t.Server(shard.ServerID(n)); ok {
			return nil
		}
	}
	return usageError("server %d does not exist: the configured servers are %s", n, serverList(t))
}
