//go:build e2e

package e2e

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
)

// TestTranscripts types the commands in the console blocks of two pages, and compares the output.
// With -v it prints the output, from which the pages can be updated.
func TestTranscripts(t *testing.T) {
	for _, page := range []string{"README.md", "docs/guide/nine-server-bank.md"} {
		t.Run(filepath.Base(page), func(t *testing.T) {
			steps := readTranscript(t, "../../../"+page)
			if len(steps) == 0 {
				t.Fatal("the page has no console block")
			}
			start := newDesk(t)
			bash := start("exec bash", "echo "+endMark)
			var shell *terminal
			for _, s := range steps {
				switch {
				case s.prompt == "$" && opensShell.MatchString(s.line):
					shell = start("exec "+strings.Replace(s.line, "go run ./cmd/raftbank", "raftbank", 1), "Version")
					shell.check(step{want: s.want})
				case s.prompt == "$":
					bash.check(s)
				case s.line == "exit":
					shell.exit()
				default:
					shell.check(s)
				}
			}
		})
	}
}

// step is a command of a transcript, with the lines that the page shows below it.
type step struct {
	prompt, line string
	want         []string
}

const endMark = "end-of-output"

var (
	consoleBlock = regexp.MustCompile("(?s)```console\n(.*?)```")
	opensShell   = regexp.MustCompile(`raftbank (client|demo --acts=false)$`)
	// A test types faster than replicas catch up, so these commands are repeated until they match.
	readsOnly = regexp.MustCompile(`^(PrintBalance|PrintDatastore|Check|raftbank balance)\b`)
)

func readTranscript(t *testing.T, path string) []step {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var steps []step
	for _, block := range consoleBlock.FindAllStringSubmatch(string(text), -1) {
		for line := range strings.SplitSeq(strings.TrimSuffix(block[1], "\n"), "\n") {
			prompt, command, _ := strings.Cut(line, " ")
			if prompt == "$" || prompt == ">" {
				steps = append(steps, step{prompt: prompt, line: command})
				continue
			}
			last := &steps[len(steps)-1]
			last.want = append(last.want, line)
		}
	}
	return steps
}

// varying matches what differs between runs. Accounts, amounts, counts and outcomes do not.
var varying = regexp.MustCompile(strings.Join([]string{
	`…\w{6}`,                           // an id
	`[\d.]+ m?s\b`,                     // a duration
	`[\d,]+/s|[\d.]+ transfers per`,    // a rate
	`\d{4}-\d\d-\d\d(T\S+| at [\d:]+)`, // a time, or a batch that is named after it
	`killed server \d|server \d leads in term \d+|entry \d+`,
	`(leader|follower) +\d+`,                     // a replica's role and term
	`^ *\d+ +\d+ +`,                              // a row's index and term
	`C\d voted YES after [\d.]+ m?s, C\d after `, // votes arrive in any order
}, "|"))

func normalize(line string) string {
	return strings.Join(strings.Fields(varying.ReplaceAllString(line, "_")), " ")
}

// matches reports whether the output has the wanted lines. "..." stands for any number of lines.
func matches(want, got []string) bool {
	switch {
	case len(want) == 0:
		return len(got) == 0
	case want[0] == "...":
		return matches(want[1:], got) || len(got) > 0 && matches(want, got[1:])
	}
	return len(got) > 0 && normalize(want[0]) == normalize(got[0]) && matches(want[1:], got[1:])
}

// portWrapper is the raftbank that the pages' commands find. It replaces the default ports by free
// ones, and lets background servers end with the test even if it is killed.
const portWrapper = `#!/bin/bash
case "$*" in
  server*) [ "$3" = "900$2" ] && exec %[1]q server "$2" --exit-with-stdin <%[2]q ;;
  client*--second) exec %[1]q "${@:1:$#-1}" --port %[4]d ;;
  client*) exec %[1]q "$@" --port %[3]d ;;
  *) exec %[1]q "$@" ;;
esac
`

// newDesk returns a function that starts a terminal in an empty directory. sync is a command of the
// program in that terminal that prints one recognizable line.
func newDesk(t *testing.T) func(command, sync string) *terminal {
	files, err := process.NewBank(binary, t.TempDir(), nil)
	b := &bank{files, t}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	lifeline := filepath.Join(b.Dir, "lifeline")
	b.must(syscall.Mkfifo(lifeline, 0o600))
	held, err := os.OpenFile(lifeline, os.O_RDWR, 0)
	b.must(err)
	t.Cleanup(func() { b.must(held.Close()) })
	wrapper := b.write("raftbank", fmt.Sprintf(portWrapper, binary, lifeline, b.Ports[0], b.Ports[1]))
	b.must(os.Chmod(wrapper, 0o700))
	dir := t.TempDir()
	return func(command, sync string) *terminal {
		cmd := exec.Command("bash", "-c", command)
		cmd.Dir = dir
		cmd.Env = append(process.CleanEnviron(), "PATH="+b.Dir+":"+os.Getenv("PATH"),
			"RAFTBANK_CONFIG="+b.Config, "RAFTBANK_OUTPUT=table", "TMPDIR="+dir)
		return startTerminal(t, cmd, sync)
	}
}

// terminal is a running bash or raftbank shell.
type terminal struct {
	t    *testing.T
	cmd  *exec.Cmd
	in   io.WriteCloser
	out  *os.File
	read *bufio.Scanner
	sync string
}

func startTerminal(t *testing.T, cmd *exec.Cmd, sync string) *terminal {
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, child, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer child.Close()
	cmd.Stdout, cmd.Stderr = child, child
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	term := &terminal{t: t, cmd: cmd, in: in, out: out, read: bufio.NewScanner(out), sync: sync}
	t.Cleanup(func() {
		if strings.HasPrefix(sync, "echo") { // background servers must be gone before their directory is removed
			_, _ = io.WriteString(in, "kill -9 $(jobs -p); wait\n")
		}
		term.exit()
		_ = out.Close()
	})
	return term
}

// exit ends the input, and waits for the program. It may be called again.
func (term *terminal) exit() {
	_ = term.in.Close()
	_ = term.cmd.Wait()
}

// run types a line, and returns what it printed.
func (term *terminal) run(line string) []string {
	term.t.Helper()
	_, _ = fmt.Fprintf(term.in, "%s\n%s\n", line, term.sync) // if the program has ended, the read fails
	_ = term.out.SetReadDeadline(time.Now().Add(demoBound))
	var got []string
	for term.read.Scan() {
		switch text := term.read.Text(); {
		case text == endMark:
			return got
		case text == "> "+term.sync:
			term.read.Scan()
			return got
		case text == "> "+line: // the shell's echo
		case strings.HasPrefix(text, "waiting for "): // a note of a command that takes long
		case strings.HasPrefix(text, "bash: ") && strings.Contains(text, "Killed"): // job control
		default:
			got = append(got, text)
		}
	}
	term.t.Fatalf("%s: no end of output (%v):\n%s", line, term.read.Err(), strings.Join(got, "\n"))
	return nil
}

func (term *terminal) check(s step) {
	term.t.Helper()
	var got []string
	_, _ = process.Await(runBound, s.line, func() (bool, string) { // a timeout is reported below
		got = term.run(s.line)
		return matches(s.want, got) || !readsOnly.MatchString(s.line), ""
	})
	term.t.Logf("%s printed\n%s", s.line, strings.Join(got, "\n"))
	if !matches(s.want, got) {
		term.t.Fatalf("but the page shows\n%s", strings.Join(s.want, "\n"))
	}
}
