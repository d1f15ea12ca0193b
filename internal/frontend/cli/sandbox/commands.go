package sandbox

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/supervisor"
	"raftbank/internal/frontend/files/payfile"
)

// Faults injects and removes faults. A method that returns text waits until the bank has reacted,
// and describes the reaction. Bank implements it; tests have a fake.
type Faults interface {
	// Change applies "Kill", "Restart", "Pause" or "Resume" to server n.
	Change(ctx context.Context, fault string, n int) (string, error)
	// Partition cuts the network between groups of servers. A server in no group reaches all.
	Partition(ctx context.Context, groups [][]int) (string, error)
	// Heal removes all partitions.
	Heal(ctx context.Context) (string, error)
	// CrashClient kills a coordinator at a crash point of docs/internals/protocol/invariants.md.
	// args has the transfer's accounts and amount, or is empty.
	CrashClient(ctx context.Context, point int, args []string) (string, error)
	// CutLeader cuts off the leader of the payer's cluster, and at once sends the transfer in args.
	CutLeader(ctx context.Context, args []string) (string, error)
	// SplitVote makes two servers of a cluster campaign in one term that neither wins. It ends with a
	// leader of a later term, and leaves no fault behind.
	SplitVote(ctx context.Context, id shard.ID) (string, error)
	// Leader returns the leader of a cluster.
	Leader(ctx context.Context, id shard.ID) (int, error)
	// Servers returns the servers of a cluster that are in one of the states, or all of them if
	// no state is given.
	Servers(id shard.ID, in ...supervisor.State) ([]int, error)
	// DownSince returns when a server exited, or the zero time if it is running.
	DownSince(n int) time.Time
}

// RunFault runs one of the shell's fault commands, and describes how the bank reacted.
func RunFault(ctx context.Context, f Faults, name string, args []string) (string, error) {
	switch name {
	case "Kill", "Pause", "Restart", "Resume":
		return changeServers(ctx, f, name, args)
	case "Partition":
		groups, err := partitionGroups(ctx, f, args)
		if err != nil {
			return "", err
		}
		return f.Partition(ctx, groups)
	case "Heal":
		return f.Heal(ctx)
	case "CutLeader":
		return f.CutLeader(ctx, args)
	case "SplitVote":
		word := cmp.Or(strings.Join(args, " "), "C1")
		cluster, ok := parseCluster(word)
		if !ok {
			return "", exit.Usagef("not a cluster: %q", word).Hint("for example: SplitVote C1")
		}
		return f.SplitVote(ctx, cluster)
	case "CrashClient":
		const example = "for example: CrashClient 4 7 2007 1"
		if len(args) != 1 && len(args) != 4 {
			return "", exit.Usagef("expected POINT or POINT X Y AMT, got %d arguments", len(args)).Hint(example)
		}
		point, err := strconv.Atoi(args[0])
		if err != nil || point < 1 || point > crashLiar {
			return "", exit.Usagef("the crash point must be between 1 and %d, got %q", crashLiar, args[0]).Hint(example)
		}
		return f.CrashClient(ctx, point, args[1:])
	}
	panic("unreachable: fault " + name)
}

// changeServers applies a fault command to every server in args. For Kill and Pause, a cluster
// means its leader. For Restart and Resume, it means its killed or paused servers.
func changeServers(ctx context.Context, f Faults, name string, args []string) (string, error) {
	var texts []string
	in, undoes := map[string]supervisor.State{"Restart": supervisor.Dead, "Resume": supervisor.Paused}[name]
	if len(args) == 0 {
		return "", exit.Usagef("%s: missing a server number or cluster", name).Hint("for example: %s 2, or %s C1", name, name)
	}
	for _, word := range args {
		var servers []int
		cluster, ok := parseCluster(word)
		n, err := payfile.ParseServer(word)
		switch {
		case ok && !undoes:
			n, err = f.Leader(ctx, cluster)
			servers = []int{n}
		case ok:
			if servers, err = f.Servers(cluster, in); err == nil && len(servers) == 0 {
				err = exit.Errorf(client.CodeRefused, "%s: nothing to do for %s", name, cluster)
			}
		case err != nil:
			err = exit.Usagef("not a server number or cluster: %q", word).Hint("for example: %s 2, or %s C1", name, name)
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

// NeedsRestart reports whether too many servers of a cluster are dead for it to have a majority.
func NeedsRestart(f Faults, id shard.ID) bool {
	all, _ := f.Servers(id) // an unknown cluster has no servers
	dead, _ := f.Servers(id, supervisor.Dead)
	return len(dead) > 0 && 2*len(dead) >= len(all)
}

// parseCluster parses the name of a cluster, such as C1.
func parseCluster(word string) (shard.ID, bool) {
	digits, ok := strings.CutPrefix(strings.ToLower(word), "c")
	n, err := strconv.ParseUint(digits, 10, 32)
	return shard.ID(n), ok && err == nil && n > 0
}

// partitionGroups parses "1,2|3", or "C1", which separates the cluster's leader from its followers.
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
	all, err := f.Servers(cluster)
	if err != nil {
		return nil, err
	}
	rest := slices.DeleteFunc(all, func(n int) bool { return n == leader })
	if len(rest) == 0 {
		return nil, exit.Errorf(client.CodeRefused, "%s has only one server and cannot be partitioned", cluster)
	}
	return [][]int{{leader}, rest}, nil
}

// parseGroups parses groups of servers, such as "1,2|3".
func parseGroups(text string) ([][]int, error) {
	const example = "for example: Partition 1,2|3"
	var groups [][]int
	seen := map[int]bool{}
	for part := range strings.SplitSeq(text, "|") {
		var group []int
		for _, word := range strings.FieldsFunc(part, func(c rune) bool { return strings.ContainsRune(", \t", c) }) {
			n, err := payfile.ParseServer(word)
			if err != nil {
				return nil, exit.Usagef("not a server number: %q", word).Hint(example)
			}
			if seen[n] {
				return nil, exit.Usagef("server %d is listed more than once", n).Hint(example)
			}
			seen[n] = true
			group = append(group, n)
		}
		if len(group) == 0 {
			return nil, exit.Usagef("a group of servers is empty in %q", text).Hint(example)
		}
		groups = append(groups, group)
	}
	if len(groups) < 2 {
		return nil, exit.Usagef("a partition needs two groups").Hint(example)
	}
	return groups, nil
}
