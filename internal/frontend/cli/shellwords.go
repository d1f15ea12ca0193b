package cli

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

// shellCommand is one command of the shell.
type shellCommand struct {
	name    string // as help shows it; matched without case
	aliases string // other names, in lower case
	args    string
	help    string
	// argv is the command line that it stands for; nil for the shell's own commands and faults.
	argv  []string
	fault bool // only on the demo's own servers
}

// shellCommands lists the commands in the order of help.
func shellCommands() []*shellCommand {
	return []*shellCommand{
		{name: "Transfer", aliases: "send pay", args: "X Y AMT", help: "move AMT from account X to Y; short: (X,Y,AMT)", argv: []string{"transfer"}},
		{name: "FileTransfer", aliases: "file-transfer load", args: "FILE [--from X]", help: "run the transfers in a file", argv: []string{"file-transfer"}},
		{name: "PrintBalance", aliases: "balance", args: "ID", help: "show an account on every replica of its cluster", argv: []string{"balance"}},
		{name: "PrintDatastore", aliases: "datastore log", args: "[N]", help: "show what each server, or server N, has committed", argv: []string{"datastore"}},
		{name: "History", aliases: "statement", args: "ID [N]", help: "show the newest N lines of an account's statement", argv: []string{"history"}},
		{name: "GetTransfer", aliases: "get-transfer explain", args: "ID", help: "show a transfer, its outcome and its log entries", argv: []string{"get-transfer"}},
		{name: "Account", args: "open|show|set|list ...", help: "open, show, change and list accounts", argv: []string{"account"}},
		{name: "Hold", args: "X Y AMT --for 7d", help: "set money aside; also: Hold capture ID AMT, Hold release ID, Hold list ID", argv: []string{"hold"}},
		{name: "Performance", args: "[reset]", help: "show the throughput and latency of this session", argv: []string{"performance"}},
		{name: "Leaders", aliases: "status leader servers", help: "show clusters, leaders and servers; also: Status", argv: []string{"status"}},
		{name: "Resolve", args: "ID", help: "determine the outcome of a transfer", argv: []string{"resolve"}},
		{name: "Cancel", args: "ID", help: "make sure that a transfer is not applied", argv: []string{"cancel"}},
		{name: "InDoubt", aliases: "in-doubt", help: "list unfinished cross-shard transfers", argv: []string{"in-doubt"}},
		{name: "Replace", args: "N", help: "replace server N after it has lost its data", argv: []string{"replace"}},
		{name: "Upgrade", args: "[finish]", help: "show the servers' versions, or finish an upgrade", argv: []string{"upgrade"}},
		{name: "Audit", aliases: "total", help: "add up all balances while transfers run", argv: []string{"audit"}},
		{name: "Backup", args: "DIR", help: "back up the bank; also: Backup verify DIR", argv: []string{"backup"}},
		{name: "Check", help: "check that no money is lost and replicas agree", argv: []string{"check"}},
		{name: "Config", help: "print the effective configuration", argv: []string{"config"}},
		{name: "Version", help: "print the version", argv: []string{"version"}},
		{name: "Kill", aliases: "stop crash fail", args: "N|C1", help: "kill -9 server N, or the leader of C1; also: Stop", fault: true},
		{name: "Restart", aliases: "start recover", args: "N|C1", help: "restart server N, or all killed servers of C1; also: Start", fault: true},
		{name: "Pause", aliases: "freeze suspend", args: "N|C1", help: "suspend server N, or the leader of C1 (SIGSTOP)", fault: true},
		{name: "Resume", aliases: "continue", args: "N|C1", help: "resume server N, or all of C1 (SIGCONT)", fault: true},
		{name: "Partition", aliases: "cut split", args: "1,2|3", help: "cut the network between groups of servers; with C1, isolate its leader", fault: true},
		{name: "Heal", aliases: "mend", help: "remove all network partitions", fault: true},
		{name: "CrashClient", aliases: "crash-client", args: "POINT [X Y AMT]", help: "kill a coordinator at crash point 1 to 9", fault: true},
		{name: "help", aliases: "? h", help: "show this list"},
		{name: "exit", aliases: "quit q bye", help: "leave the shell"},
	}
}

// shellLine is one parsed line: a command with its arguments. The zero value is a line that asks
// for nothing.
type shellLine struct {
	command *shellCommand
	args    []string
}

// parseShellLine reads one line of the shell: blank and comment lines give the zero value. Names of
// commands are matched without case; `(x,y,amt)` is a transfer, and `Name(a,b)` is `Name a b`.
// Errors are usage errors: an unknown command with a suggestion, an open quote.
func parseShellLine(line string) (shellLine, error) {
	line = strings.TrimSpace(line)
	if line == "" || isComment(line) {
		return shellLine{}, nil
	}
	name, rest := "transfer", line
	if line[0] != '(' {
		end := strings.IndexAny(line+" ", " \t(")
		name, rest = line[:end], strings.TrimSpace(line[end:])
	}
	command := findShellCommand(name)
	if command == nil {
		return shellLine{}, unknownLine(name)
	}
	inner, flags, ok := tuple(rest)
	if !ok {
		flags = rest
	}
	more, err := splitWords(flags)
	if err != nil {
		return shellLine{}, err
	}
	return shellLine{command, append(inner, more...)}, nil
}

func isComment(line string) bool {
	return strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//")
}

// tuple reads "(a, b, c)"; flags are those behind it. A comment there counts for nothing.
func tuple(s string) (parts []string, flags string, ok bool) {
	inner, after, closed := strings.Cut(strings.TrimPrefix(s, "("), ")")
	after = strings.TrimSpace(after)
	if !strings.HasPrefix(s, "(") || !closed || after != "" && !isComment(after) && !strings.HasPrefix(after, "-") {
		return nil, "", false
	}
	if strings.TrimSpace(inner) != "" {
		parts = strings.Split(inner, ",")
	}
	for i := range parts {
		parts[i] = strings.TrimSpace(parts[i])
	}
	return parts, after, true
}

// splitWords splits at blanks; single or double quotes hold a word together, and an unquoted word
// that begins like a comment ends the line.
func splitWords(s string) ([]string, error) {
	var words []string
	var word strings.Builder
	var quote rune
	started := false
	flush := func() {
		if started {
			words = append(words, word.String())
			word.Reset()
			started = false
		}
	}
	for i, c := range s {
		switch {
		case quote != 0 && c == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(c)
		case c == '\'' || c == '"':
			quote, started = c, true
		case c == ' ' || c == '\t':
			flush()
		case !started && isComment(s[i:]):
			return words, nil
		default:
			started = true
			word.WriteRune(c)
		}
	}
	if quote != 0 {
		return nil, usageError("unterminated quote: %s", s).hint("close it with %c", quote)
	}
	flush()
	return words, nil
}

func findShellCommand(name string) *shellCommand {
	for _, c := range shellCommands() {
		if strings.EqualFold(c.name, name) || slices.Contains(strings.Fields(c.aliases), strings.ToLower(name)) {
			return c
		}
	}
	return nil
}

// unknownLine says so, and what was probably meant.
func unknownLine(name string) error {
	err := usageError("unknown command %q", name)
	if name != "" && strings.ContainsRune("0123456789-", rune(name[0])) {
		return err.hint("a transfer is: Transfer X Y AMT, or (X,Y,AMT)")
	}
	known := &cobra.Command{SuggestionsMinimumDistance: 2}
	for _, c := range shellCommands() {
		known.AddCommand(&cobra.Command{Use: strings.ToLower(c.name), Run: func(*cobra.Command, []string) {}})
	}
	if s := known.SuggestionsFor(strings.ToLower(name)); len(s) > 0 {
		return err.hint("did you mean %s? All commands: help", findShellCommand(s[0]).name)
	}
	return err.hint("all commands: help")
}

// commandLine returns the arguments of the one-shot command that the line stands for; its output
// format is that of the session unless the line names another.
func (l shellLine) commandLine(format Format) []string {
	argv, args := slices.Clone(l.command.argv), l.args
	if argv[0] == "check" {
		if len(args) == 0 || strings.HasPrefix(args[0], "-") {
			args = append([]string{"conservation"}, args...)
		}
		argv, args = append(argv, strings.ToLower(args[0])), args[1:]
	}
	argv = append(argv, "-o", string(format))
	number := func(i int) bool {
		if i >= len(args) {
			return false
		}
		_, err := strconv.Atoi(args[i])
		return err == nil
	}
	switch {
	case argv[0] == "datastore" && number(0):
		argv, args = append(argv, "--server", args[0]), args[1:]
	case argv[0] == "history" && number(1):
		argv, args = append(argv, args[0], "--limit", args[1]), args[2:]
	}
	return append(argv, args...)
}
