package cli

import (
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

	"raftbank/internal/text/textenc"
)

// shellLineMaxBytes bounds one line of a script.
const shellLineMaxBytes = 1 << 20

// shell runs the App's commands line by line.
type shell struct {
	app *App
	// stopOnError ends a script with the code of the first line that fails.
	stopOnError bool
}

// run reads In to its end or an exit line: with line editing on a terminal, as a script otherwise.
// It returns the exit code: 0, or that of the failed line with stopOnError.
func (s *shell) run(ctx context.Context) int {
	s.app.InShell = true
	if isTerminal(s.app.In) && isTerminal(s.app.Out) {
		return s.runTerminal(context.WithoutCancel(ctx))
	}
	return s.runScript(ctx)
}

// runScript echoes and runs every line. A line that fails does not end it, unless stopOnError. The
// end of ctx ends it, also while it waits for a line that never comes.
func (s *shell) runScript(ctx context.Context) int {
	lines := textenc.NewLines(s.app.In, shellLineMaxBytes)
	for {
		text, err := readUntil(ctx, lines.Next)
		switch {
		case ctx.Err() != nil:
			return exitInterrupted
		case err == io.EOF:
			return exitOK
		case err != nil:
			return s.app.report(usageError("cannot read the script: %v. The rest of the script was not run", err))
		}
		s.echo(text)
		code, leave := s.runLine(ctx, text)
		if leave {
			return exitOK
		}
		if code != exitOK && s.stopOnError {
			return code
		}
	}
}

// readUntil reads one line, or fails once ctx ends: the reading goroutine then ends with the process.
func readUntil(ctx context.Context, read func() (string, error)) (string, error) {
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

// echo shows a line of a script before it runs; data formats keep it off the data's stream.
func (s *shell) echo(line string) {
	w := s.app.Out
	if s.app.Format.json() {
		w = s.app.Err
	}
	if line = strings.TrimSpace(line); line != "" && !isComment(line) {
		line = "> " + line
	}
	_, _ = fmt.Fprintln(w, escapeLines(line))
}

// runLine runs one line and reports its failure. leave says that the line ends the shell.
func (s *shell) runLine(ctx context.Context, text string) (code int, leave bool) {
	a := *s.app // flags of a line hold for that line alone
	a.InShell = true
	line, err := parseShellLine(text)
	switch {
	case err != nil:
		return a.report(err), false
	case line.command == nil:
		return exitOK, false
	case line.command.name == "exit":
		return exitOK, true
	case line.command.name == "help":
		printShellHelp(a.Out, a.Faults != nil)
		return exitOK, false
	case line.command.fault:
		return a.runFault(ctx, line), false
	}
	return a.main(ctx, line.commandLine(a.Format)), false
}

// printShellHelp lists the commands; those for faults only where they work.
func printShellHelp(out io.Writer, faults bool) {
	var commands, faultCommands []helpRow
	for _, c := range shellCommands() {
		row := helpRow{strings.TrimSpace(c.name + " " + c.args), c.help}
		if c.fault {
			faultCommands = append(faultCommands, row)
		} else {
			commands = append(commands, row)
		}
	}
	text := twoColumns(commands)
	if faults {
		text += "Faults, on the demo's own servers:\n" + twoColumns(faultCommands)
	}
	text += wrapText("Names are not case-sensitive. Commands accept their usual flags, for example: Transfer 1 2 3 -o json", helpWidth)
	_, _ = io.WriteString(out, text)
}

// runTerminal is the shell for people. Ctrl-C ends the running command, at the prompt it clears the
// line; ctx carries no interruption.
func (s *shell) runTerminal(ctx context.Context) int {
	editor := liner.NewLiner()
	defer func() { _ = editor.Close() }()
	editor.SetCtrlCAborts(true)
	editor.SetWordCompleter(s.complete)
	editor.SetTabCompletionStyle(liner.TabPrints)
	defer loadHistory(editor)()

	ctx, end := signal.NotifyContext(ctx, syscall.SIGTERM, syscall.SIGHUP)
	defer end()
	for {
		text, err := readUntil(ctx, func() (string, error) { return editor.Prompt("raftbank> ") })
		switch {
		case errors.Is(err, liner.ErrPromptAborted):
			_, _ = fmt.Fprintln(s.app.Out, "(type exit or press Ctrl-D to leave)")
			continue
		case err != nil: // end of input, or told to end
			_, _ = fmt.Fprintln(s.app.Out) // the prompt's line is left to nobody
			return exitOK
		}
		if strings.TrimSpace(text) == "" {
			continue
		}
		editor.AppendHistory(text)
		line, stop := signal.NotifyContext(ctx, os.Interrupt)
		_, leave := s.runLine(line, text)
		stop()
		if leave {
			return exitOK
		}
	}
}

// complete offers commands for the first word and files for FileTransfer.
func (s *shell) complete(line string, pos int) (head string, completions []string, tail string) {
	runes := []rune(line)
	typed, tail := string(runes[:pos]), string(runes[pos:])
	start := strings.LastIndexAny(typed, " \t") + 1
	head, word := typed[:start], typed[start:]
	if strings.TrimSpace(head) == "" {
		return head, s.completeCommand(word), tail
	}
	if c := findShellCommand(strings.Fields(head)[0]); c != nil && c.name == "FileTransfer" {
		return head, s.completeFile(word), tail
	}
	return head, nil, tail
}

func (s *shell) completeCommand(word string) []string {
	var names []string
	for _, c := range shellCommands() {
		if c.fault && s.app.Faults == nil || !strings.HasPrefix(strings.ToLower(c.name), strings.ToLower(word)) {
			continue
		}
		name := c.name
		if c.args != "" {
			name += " "
		}
		names = append(names, name)
	}
	for i, name := range names {
		if len(names) > 1 { // keep what was typed: the editor goes on from what all have in common
			names[i] = word + name[len(word):]
		}
	}
	return names
}

func (s *shell) completeFile(word string) []string {
	matches, _ := filepath.Glob(word + "*") // a bad pattern matches nothing
	for i, m := range matches {
		if info, err := os.Stat(m); err == nil && info.IsDir() {
			matches[i] = m + string(filepath.Separator)
		}
	}
	if s.app.Files != "" && filepath.Base(word+"x") == word+"x" {
		own, _ := filepath.Glob(filepath.Join(s.app.Files, word+"*.txt"))
		for _, m := range own {
			matches = append(matches, filepath.Base(m))
		}
	}
	return matches
}

// loadHistory reads the lines of former sessions and returns what writes them back. A history that
// cannot be kept is no failure.
func loadHistory(editor *liner.State) (save func()) {
	path := cacheFile("history")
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
