package app

import (
	"context"
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"

	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/shell"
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

// IsTerminal reports whether a stream is a terminal.
func IsTerminal(stream any) bool { return terminalOf(stream) != nil }

// TakesEscapes reports whether a stream is a terminal that interprets escape sequences.
func (a *App) TakesEscapes(stream any) bool {
	terminal := terminalOf(stream)
	return terminal != nil && a.Getenv("TERM") != "dumb" && platform.EnableEscapes(terminal)
}

// clearLine returns the text that erases the current line of Err, which must be a terminal.
func (a *App) clearLine() string {
	if a.TakesEscapes(a.Err) {
		return "\r\x1b[K"
	}
	width, _, err := term.GetSize(int(terminalOf(a.Err).Fd()))
	if err != nil || width <= 0 {
		width = output.DefaultWidth
	}
	return "\r" + strings.Repeat(" ", width-1) + "\r" // a full line would wrap
}

// AskYes asks a question on the terminal, and reports whether the answer is yes.
func (a *App) AskYes(ctx context.Context, question string) bool {
	_, _ = fmt.Fprint(a.Err, question+" [y/N] ")
	answer, _ := shell.ReadLine(ctx, func() (line string, err error) {
		// One byte at a time, so that nothing is taken from the shell's next command.
		for b := make([]byte, 1); err == nil && b[0] != '\n' && b[0] != '\r'; line += string(b) {
			_, err = a.In.Read(b)
		}
		return line, err
	})
	answer = strings.ToLower(strings.TrimSpace(answer))
	return answer == "y" || answer == "yes"
}
