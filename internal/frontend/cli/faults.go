package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/payfile"
)

// Faults makes and heals faults of the demo's own servers. Every method waits for what follows and
// returns it as text.
type Faults interface {
	// Change makes server n suffer a fault, or heals one: Kill, Restart, Pause, Resume.
	Change(ctx context.Context, fault string, n int) (string, error)
	// Partition cuts the network between groups of servers; one that no group names sees all.
	Partition(ctx context.Context, groups [][]int) (string, error)
	Heal(ctx context.Context) (string, error)
	// CrashClient kills a coordinator at a crash point of docs/PROTOCOL.md, section 11; args are
	// the transfer's accounts and amount, or nothing.
	CrashClient(ctx context.Context, point int, args []string) (string, error)
	// Leader returns who leads a cluster.
	Leader(ctx context.Context, id shard.ID) (int, error)
	// Servers returns a cluster's servers that are in a state, in order.
	Servers(id shard.ID, in serverState) ([]int, error)
	// DownSince returns when a server ended; zero: it runs.
	DownSince(n int) time.Time
}

// serverState is what the demo has made of a server's process.
type serverState int

const (
	serverAny serverState = iota
	serverDead
	serverPaused
)

// runFault runs a fault command and returns its exit code.
func (a *App) runFault(ctx context.Context, l shellLine) int {
	if a.Faults == nil {
		return a.report(usageError("%s is only available in the demo, on the servers that the demo started", l.command.name).
			hint("start it with: raftbank demo"))
	}
	a.interrupted = func() bool { return ctx.Err() != nil }
	v := struct {
		Fault string        `json:"fault"`
		Args  []string      `json:"args,omitempty"`
		Text  string        `json:"text"`
		Error *client.Error `json:"error,omitempty"`
	}{Fault: strings.ToLower(l.command.name), Args: l.args}
	var err error
	v.Text, err = callFault(ctx, a.Faults, l)
	return a.report(a.answer(&v, &v.Error, err, func(w io.Writer) {
		if v.Text != "" {
			_, _ = fmt.Fprintln(w, v.Text)
		}
	}))
}

// callFault parses the arguments and calls the fault.
func callFault(ctx context.Context, f Faults, l shellLine) (string, error) {
	switch l.command.name {
	case "Kill", "Pause":
		return changeServers(ctx, f, l, serverAny)
	case "Restart":
		return changeServers(ctx, f, l, serverDead)
	case "Resume":
		return changeServers(ctx, f, l, serverPaused)
	case "Partition":
		groups, err := partitionGroups(ctx, f, l.args)
		if err != nil {
			return "", err
		}
		return f.Partition(ctx, groups)
	case "Heal":
		return f.Heal(ctx)
	case "CrashClient":
		const example = "for example: CrashClient 4 7 2007 1"
		if len(l.args) != 1 && len(l.args) != 4 {
			return "", usageError("expected POINT or POINT X Y AMT, got %d arguments", len(l.args)).hint(example)
		}
		point, err := strconv.Atoi(l.args[0])
		if err != nil || point < 1 || point > crashLiar {
			return "", usageError("the crash point must be between 1 and %d, got %q", crashLiar, l.args[0]).hint(example)
		}
		return f.CrashClient(ctx, point, l.args[1:])
	}
	panic("unreachable: fault " + l.command.name)
}

// changeServers makes or heals a fault of every server that the line names. A cluster stands for its leader, or for its servers in a
// state.
func changeServers(ctx context.Context, f Faults, l shellLine, in serverState) (string, error) {
	name, texts := l.command.name, []string{}
	if len(l.args) == 0 {
		return "", usageError("%s: missing a server number or cluster", name).hint("for example: %s 2, or %s C1", name, name)
	}
	for _, word := range l.args {
		var servers []int
		cluster, ok := parseCluster(word)
		n, err := payfile.ParseServer(word)
		switch {
		case ok && in == serverAny:
			n, err = f.Leader(ctx, cluster)
			servers = []int{n}
		case ok:
			if servers, err = f.Servers(cluster, in); err == nil && len(servers) == 0 {
				err = failure(client.CodeRefused, "%s: nothing to do for %s", name, cluster)
			}
		case err != nil:
			err = usageError("not a server number or cluster: %q", word).hint("for example: %s 2, or %s C1", name, name)
		default:
			servers = []int{n}
		}
		for _, n := range servers {
			if err == nil {
				var text string
				text, err = f.Change(ctx, name, n)
				texts = append(texts, text)
			}
		}
		if err != nil {
			return strings.TrimSpace(strings.Join(texts, "\n")), err
		}
	}
	return strings.Join(texts, "\n"), nil
}

// parseCluster reads C1.
func parseCluster(word string) (shard.ID, bool) {
	digits, ok := strings.CutPrefix(strings.ToLower(word), "c")
	n, err := strconv.ParseUint(digits, 10, 32)
	return shard.ID(n), ok && err == nil && n > 0
}

// partitionGroups reads "1,2|3", or "C1": its leader against the rest of the cluster.
func partitionGroups(ctx context.Context, f Faults, args []string) ([][]int, error) {
	text := strings.Join(args, " ")
	cluster, ok := parseCluster(text)
	if !ok {
		return parseGroups(text)
	}
	leader, err := f.Leader(ctx, cluster)
	if err != nil {
		return nil, err
	}
	all, err := f.Servers(cluster, serverAny)
	if err != nil {
		return nil, err
	}
	rest := slices.DeleteFunc(all, func(n int) bool { return n == leader })
	if len(rest) == 0 {
		return nil, failure(client.CodeRefused, "%s has only one server and cannot be partitioned", cluster)
	}
	return [][]int{{leader}, rest}, nil
}

// parseGroups reads "1,2|3": groups of servers that lose sight of each other.
func parseGroups(text string) ([][]int, error) {
	const example = "for example: Partition 1,2|3"
	var groups [][]int
	seen := map[int]bool{}
	for part := range strings.SplitSeq(text, "|") {
		var group []int
		for _, word := range strings.FieldsFunc(part, func(c rune) bool { return strings.ContainsRune(", \t", c) }) {
			n, err := payfile.ParseServer(word)
			if err != nil {
				return nil, usageError("not a server number: %q", word).hint(example)
			}
			if seen[n] {
				return nil, usageError("server %d is listed more than once", n).hint(example)
			}
			seen[n] = true
			group = append(group, n)
		}
		if len(group) == 0 {
			return nil, usageError("a group of servers is empty in %q", text).hint(example)
		}
		groups = append(groups, group)
	}
	if len(groups) < 2 {
		return nil, usageError("a partition needs two groups").hint(example)
	}
	return groups, nil
}
