package shell

import (
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/internal/frontend/cli/exit"
)

// command is one command of the shell.
type command struct {
	name    string // as help shows it; not case-sensitive
	aliases string // other names, in lower case
	args    string
	help    string
	// oneShot is the raftbank command that it runs. Faults, help and exit have none.
	oneShot string
	fault   bool // works only on the demo's own servers
}

// Grow is the command that the demo runs on its own servers, and other shells as raftbank grow.
const Grow = "Grow"

// commands lists the commands in the order in which help shows them.
func commands() []*command {
	return []*command{
		{name: "Transfer", aliases: "send pay", args: "X Y AMT", help: "move AMT from account X to Y; short: (X,Y,AMT)", oneShot: "transfer"},
		{name: "FileTransfer", aliases: "file-transfer load", args: "FILE [--again]", help: "run the transfers in a file; --again sends a file that was run before", oneShot: "file-transfer"},
		{name: "PrintBalance", aliases: "balance", args: "ID", help: "show an account on every replica of its cluster", oneShot: "balance"},
		{name: "PrintDatastore", aliases: "datastore log", args: "[N|C1]", help: "show what all servers, server N or those of C1 have committed", oneShot: "datastore"},
		{name: "History", aliases: "statement", args: "ID [N]", help: "show the newest N lines of an account's statement", oneShot: "history"},
		{name: "GetTransfer", aliases: "get-transfer explain", args: "ID", help: "show a transfer, its outcome and its log entries", oneShot: "get-transfer"},
		{name: "Account", args: "open|show|set|list ...", help: "open, show, change and list accounts", oneShot: "account"},
		{name: "Hold", args: "X Y AMT --for 7d", help: "set money aside; also: Hold capture ID AMT, Hold release ID, Hold list ID", oneShot: "hold"},
		{name: "Refund", args: "ID AMT", help: "pay back all or part of a payment", oneShot: "refund"},
		{name: "Reverse", args: "ID", help: "pay back what is left of a payment", oneShot: "reverse"},
		{name: "Books", args: "[REPORT]", help: "show the company's accounts, or a report such as trial-balance; also: Books close DATE", oneShot: "books"},
		{name: "Performance", args: "[reset]", help: "show the throughput and latency of this session", oneShot: "performance"},
		{name: "Leaders", aliases: "status leader servers", help: "show clusters, leaders and servers; also: Status", oneShot: "status"},
		{name: "Resolve", args: "ID", help: "determine the outcome of a transfer", oneShot: "resolve"},
		{name: "Cancel", args: "ID", help: "make sure that a transfer is not applied", oneShot: "cancel"},
		{name: "InDoubt", aliases: "in-doubt", help: "list unfinished cross-shard transfers", oneShot: "in-doubt"},
		{name: "Replace", args: "N", help: "replace server N after it has lost its data", oneShot: "replace"},
		{name: "Upgrade", args: "[finish]", help: "show the servers' versions, or finish an upgrade", oneShot: "upgrade"},
		{name: Grow, args: "[C1]", help: "add a cluster by splitting C1; the demo also starts its servers and counts the money", oneShot: "grow"},
		{name: "Audit", aliases: "total", help: "add up all balances while transfers run", oneShot: "audit"},
		{name: "Backup", args: "DIR", help: "back up the bank; also: Backup verify DIR", oneShot: "backup"},
		{name: "Check", help: "check that no money is lost and replicas agree", oneShot: "check"},
		{name: "Config", help: "print the effective configuration", oneShot: "config"},
		{name: "Version", help: "print the version", oneShot: "version"},
		{name: "Kill", aliases: "stop crash fail", args: "N|C1", help: "kill -9 server N, or the leader of C1; also: Stop", fault: true},
		{name: "Restart", aliases: "start recover", args: "N|C1", help: "restart server N, or all killed servers of C1; also: Start", fault: true},
		{name: "Pause", aliases: "freeze suspend", args: "N|C1", help: "suspend server N, or the leader of C1 (SIGSTOP)", fault: true},
		{name: "Resume", aliases: "continue", args: "N|C1", help: "resume server N, or all of C1 (SIGCONT)", fault: true},
		{name: "Partition", aliases: "cut split", args: "1,2|3", help: "cut the network between groups of servers; with C1, isolate its leader", fault: true},
		{name: "Heal", aliases: "mend", help: "remove all network partitions", fault: true},
		{name: "CrashClient", aliases: "crash-client", args: "POINT [X Y AMT]", help: "kill a coordinator at crash point 1 to 9", fault: true},
		{name: "CutLeader", aliases: "cut-leader", args: "X Y AMT", help: "cut off the leader of X's cluster just before it gets this transfer", fault: true},
		{name: "SplitVote", aliases: "split-vote", args: "[C1]", help: "make two servers of C1 campaign in one term, which neither wins", fault: true},
		{name: "help", aliases: "? h", args: "[COMMAND]", help: "show this list, or one command"},
		{name: "exit", aliases: "quit q bye", help: "leave the shell"},
	}
}

// Line is a parsed line. It is the zero value for a blank line or a comment.
type Line struct {
	Name  string // the command's name, as help shows it
	Args  []string
	Fault bool // the command injects or removes a fault, and has no one-shot form
}

// Names yields the name of each one-shot command that the shell has, and its name in the shell.
func Names(yield func(oneShot, inShell string) bool) {
	for _, c := range commands() {
		if c.oneShot != "" && !yield(c.oneShot, c.name) {
			return
		}
	}
}

// Parse parses one line. Command names are not case-sensitive. "(x,y,amt)" is a transfer, and
// "Name(a,b)" means "Name a b". An unknown command or an unterminated quote is a usage error.
func Parse(line string) (Line, error) {
	line = strings.TrimSpace(line)
	if line == "" || isComment(line) {
		return Line{}, nil
	}
	name, rest := "transfer", line
	if line[0] != '(' {
		end := strings.IndexAny(line+" ", " \t(")
		name, rest = line[:end], strings.TrimSpace(line[end:])
	}
	c := findCommand(name)
	if c == nil {
		return Line{}, unknownCommand(name)
	}
	inner, flags, ok := tuple(rest)
	if !ok {
		flags = rest
	}
	more, err := SplitWords(flags)
	if err != nil {
		return Line{}, err
	}
	return Line{Name: c.name, Args: append(inner, more...), Fault: c.fault}, nil
}

func isComment(line string) bool {
	return strings.HasPrefix(line, "#") || strings.HasPrefix(line, "//")
}

// tuple parses "(a, b, c)". flags is the text that follows, which may also be a comment.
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

// SplitWords splits s at blanks. Single or double quotes keep a word together, and an unquoted word
// that begins with # or // ends the line.
func SplitWords(s string) ([]string, error) {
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
		return nil, exit.Usagef("unterminated quote: %s", s).Hint("close it with %c", quote)
	}
	flush()
	return words, nil
}

func findCommand(name string) *command {
	for _, c := range commands() {
		if strings.EqualFold(c.name, name) || slices.Contains(strings.Fields(c.aliases), strings.ToLower(name)) {
			return c
		}
	}
	return nil
}

// unknownCommand returns the error for an unknown command, with a suggestion if there is one.
func unknownCommand(name string) error {
	err := exit.Usagef("unknown command %q", name)
	if name != "" && strings.ContainsRune("0123456789-", rune(name[0])) {
		return err.Hint("a transfer is: Transfer X Y AMT, or (X,Y,AMT)")
	}
	known := &cobra.Command{SuggestionsMinimumDistance: 2}
	for _, c := range commands() {
		known.AddCommand(&cobra.Command{Use: strings.ToLower(c.name), Run: func(*cobra.Command, []string) {}})
	}
	if s := known.SuggestionsFor(strings.ToLower(name)); len(s) > 0 {
		return err.Hint("did you mean %s? All commands: help", findCommand(s[0]).name)
	}
	return err.Hint("all commands: help")
}

// Argv returns the arguments of the one-shot command that the line runs. The command prints in the
// session's output format, unless the line has its own -o.
func (l Line) Argv(format string) []string {
	argv, args := []string{findCommand(l.Name).oneShot}, l.Args
	if argv[0] == "check" {
		if len(args) == 0 || strings.HasPrefix(args[0], "-") {
			args = append([]string{"conservation"}, args...)
		}
		argv, args = append(argv, strings.ToLower(args[0])), args[1:]
	}
	argv = append(argv, "-o", format)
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
