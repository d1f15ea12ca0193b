package app

import (
	"bytes"
	"cmp"
	"io"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
)

// Print writes v as JSON.
func (a *App) Print(v any) error {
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

// Answer prints a command's result and returns its error, which reflects err, an interruption or a
// failed write.
//
// The JSON formats print v, which must be a pointer; field points to its error field. The other
// formats call text, unless it is nil.
func (a *App) Answer(v any, field **client.Error, err error, text func(w io.Writer)) error {
	end := a.ending(field, err)
	switch {
	case a.Format.IsJSON():
		err := a.Print(v)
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
	if a.Interrupted() && (end == nil || end.Code != exit.Usage && end.Code != exit.Violation && end.Code != exit.Interrupted) {
		end = exit.Errorf(exit.CodeInterrupted, "interrupted")
	}
	if end != nil {
		a.Advise(end.Err)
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
