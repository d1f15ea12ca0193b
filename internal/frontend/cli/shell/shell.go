package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/peterh/liner"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/safetext"
	"raftbank/internal/text/textenc"
)

// lineMaxBytes limits the length of a script's line.
const lineMaxBytes = 1 << 20

// Shell reads commands line by line. Set its fields, then call Run.
type Shell struct {
	In  io.Reader
	Out io.Writer
	// Echo receives each line of a script before it runs.
	Echo io.Writer
	// Exec runs a command and returns its exit code. The shell itself handles help and exit.
	Exec func(context.Context, Line) int
	// Report prints an error and returns its exit code.
	Report func(error) int
	// IsFailure reports whether a line's exit code, which is not 0, becomes that of a script that
	// continues. If it is nil, none does.
	IsFailure func(code int) bool

	Interactive bool   // In and Out are the process's terminal
	StopOnError bool   // a script ends with the exit code of the first line that fails
	Faults      bool   // help and completion offer the fault commands
	Files       string // a further directory in which file names are completed; "": none
	HistoryFile string // "": the history is not saved
}

// Run runs commands until the input ends or a line says exit. A script returns the exit code of its
// first failure; see StopOnError and IsFailure. An interactive shell returns 0.
func (s *Shell) Run(ctx context.Context) int {
	if s.Interactive {
		return s.runTerminal(context.WithoutCancel(ctx))
	}
	return s.runScript(ctx)
}

// runScript echoes and runs each line. It returns when ctx ends, even while it waits for input.
func (s *Shell) runScript(ctx context.Context) int {
	lines := textenc.NewLines(s.In, lineMaxBytes)
	firstFailure := exit.OK
	for {
		text, err := ReadLine(ctx, lines.Next)
		switch {
		case ctx.Err() != nil:
			return exit.Interrupted
		case err == io.EOF:
			return firstFailure
		case err != nil:
			code := s.Report(exit.Usagef("cannot read the script: %v. The rest of the script was not run", err))
			return cmp.Or(firstFailure, code)
		}
		s.echo(text)
		code, leave := s.RunLine(ctx, text)
		switch {
		case leave:
			return firstFailure
		case code == exit.OK:
		case s.StopOnError:
			return code
		case firstFailure == exit.OK && s.IsFailure != nil && s.IsFailure(code):
			firstFailure = code
		}
	}
}

// ReadLine calls read, but returns early if ctx ends. The call of read is then left blocked until
// the process exits.
func ReadLine(ctx context.Context, read func() (string, error)) (string, error) {
	type line struct {
		text string
		err  error
	}
	lines := make(chan line, 1)
	go func() {
		text, err := read()
		lines <- line{text, err}
	}()
	select {
	case l := <-lines:
		return l.text, l.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// echo prints a line of a script before it runs.
func (s *Shell) echo(line string) {
	if line = strings.TrimSpace(line); line != "" && !isComment(line) {
		line = "> " + line
	}
	_, _ = fmt.Fprintln(s.Echo, safetext.EscapeLines(line))
}

// RunLine runs one line and returns its exit code. leave is true if the line ends the shell.
func (s *Shell) RunLine(ctx context.Context, text string) (code int, leave bool) {
	line, err := Parse(text)
	if err != nil {
		return s.Report(err), false
	}
	switch line.Name {
	case "":
	case "exit":
		leave = true
	case "help":
		s.help(line.Args)
	default:
		code = s.Exec(ctx, line)
	}
	return code, leave
}

// runTerminal runs the shell with line editing. Ctrl-C interrupts the running command, or clears
// the line at the prompt, so it must not cancel ctx.
func (s *Shell) runTerminal(ctx context.Context) int {
	editor := liner.NewLiner()
	defer func() { _ = editor.Close() }()
	editor.SetCtrlCAborts(true)
	editor.SetWordCompleter(s.complete)
	editor.SetTabCompletionStyle(liner.TabPrints)
	defer loadHistory(editor, s.HistoryFile)()

	// Ctrl-C is also a signal just before the prompt appears, and always on some consoles.
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)

	ctx, end := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer end()
	for {
		text, err := ReadLine(ctx, func() (string, error) { return editor.Prompt("raftbank> ") })
		switch {
		case errors.Is(err, liner.ErrPromptAborted):
			_, _ = fmt.Fprintln(s.Out, "(type exit or press Ctrl-D to leave)")
			continue
		case err != nil: // the end of the input, or a signal
			_, _ = fmt.Fprintln(s.Out) // ends the prompt's line
			return exit.OK
		}
		if strings.TrimSpace(text) == "" {
			continue
		}
		editor.AppendHistory(text)
		line, stop := signal.NotifyContext(ctx, os.Interrupt)
		_, leave := s.RunLine(line, text)
		stop()
		if leave {
			return exit.OK
		}
	}
}

// complete offers commands for the first word and files for FileTransfer.
func (s *Shell) complete(line string, pos int) (head string, completions []string, tail string) {
	runes := []rune(line)
	typed, tail := string(runes[:pos]), string(runes[pos:])
	start := strings.LastIndexAny(typed, " \t") + 1
	head, word := typed[:start], typed[start:]
	if strings.TrimSpace(head) == "" {
		return head, s.completeCommand(word), tail
	}
	if c := findCommand(strings.Fields(head)[0]); c != nil && c.name == "FileTransfer" {
		return head, s.completeFile(word), tail
	}
	return head, nil, tail
}

func (s *Shell) completeCommand(word string) []string {
	var names []string
	for _, c := range commands() {
		if c.fault && !s.Faults || !strings.HasPrefix(strings.ToLower(c.name), strings.ToLower(word)) {
			continue
		}
		name := c.name
		if c.args != "" {
			name += " "
		}
		names = append(names, name)
	}
	for i, name := range names {
		if len(names) > 1 { // keep what was typed: the editor completes the common prefix
			names[i] = word + name[len(word):]
		}
	}
	return names
}

func (s *Shell) completeFile(word string) []string {
	matches, _ := filepath.Glob(word + "*") // a bad pattern matches nothing
	for i, m := range matches {
		if info, err := os.Stat(m); err == nil && info.IsDir() {
			matches[i] = m + string(filepath.Separator)
		}
	}
	if s.Files != "" && filepath.Base(word+"x") == word+"x" {
		own, _ := filepath.Glob(filepath.Join(s.Files, word+"*.txt"))
		for _, m := range own {
			matches = append(matches, filepath.Base(m))
		}
	}
	return matches
}

// loadHistory reads the lines of earlier sessions, and returns a function that saves the history.
// Errors are ignored, because the shell works without it.
func loadHistory(editor *liner.State, path string) (save func()) {
	if f, err := os.Open(path); err == nil {
		_, _ = editor.ReadHistory(f)
		_ = f.Close()
	}
	return func() {
		if path == "" || os.MkdirAll(filepath.Dir(path), 0o700) != nil {
			return
		}
		if f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_TRUNC, 0o600); err == nil {
			_, _ = editor.WriteHistory(f)
			_ = f.Close()
		}
	}
}
