package cli

import (
	"os"
	"strings"

	"golang.org/x/term"

	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/service"
	"raftbank/internal/support/platform"
)

// terminalOf returns the terminal behind a stream, or nil.
func terminalOf(stream any) *os.File {
	if s, ok := stream.(*service.NonblockingWriter); ok {
		stream = s.Unwrap()
	}
	f, ok := stream.(*os.File)
	if !ok || !term.IsTerminal(int(f.Fd())) {
		return nil
	}
	return f
}

// isTerminal reports whether a stream is a terminal.
func isTerminal(stream any) bool { return terminalOf(stream) != nil }

// takesEscapes reports whether a stream is a terminal that interprets escape sequences.
func (a *App) takesEscapes(stream any) bool {
	terminal := terminalOf(stream)
	return terminal != nil && a.Getenv("TERM") != "dumb" && platform.EnableEscapes(terminal)
}

// clearLine returns the text that erases the current line of Err, which must be a terminal.
func (a *App) clearLine() string {
	if a.takesEscapes(a.Err) {
		return "\r\x1b[K"
	}
	width, _, err := term.GetSize(int(terminalOf(a.Err).Fd()))
	if err != nil || width <= 0 {
		width = output.DefaultWidth
	}
	return "\r" + strings.Repeat(" ", width-1) + "\r" // a full line would wrap
}
