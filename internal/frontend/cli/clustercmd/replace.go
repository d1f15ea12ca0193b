package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

const (
	// replaceEvery is the interval between the requests that drive a replacement.
	replaceEvery = 200 * time.Millisecond
	// replaceQuietly is the number of initial replies for which "waiting" is not printed. The
	// leader needs a moment to notice that the server is running.
	replaceQuietly = 5
)

// replaceArgs are the arguments of replace: a server, or a host with all of its servers.
type replaceArgs struct {
	Server, Host string // as typed; one of them is ""
	Force        bool
	Timeout      time.Duration
}

// NewReplaceCmd builds the command replace.
func NewReplaceCmd(a *app.App) *cobra.Command {
	var r replaceArgs
	cmd := a.NewCommand("replace [SERVER]", "Replace a server or machine that has lost its data",
		"Use this command when a server's data directory is lost or damaged. Keep a damaged directory: move it "+
			"aside instead of deleting it. Start the server with a new, empty directory, and then run this command.\n\n"+
			"The server's old incarnation is removed from its cluster. The new one joins as a learner, receives a "+
			"checkpoint and the log, and becomes a voting member when it has caught up. The cluster stays available "+
			"as long as a majority of its servers is running. If the command is interrupted, run it again to resume.\n\n"+
			"To replace a whole machine, give the new machine the old one's host name, configuration and key file, "+
			"start its servers, and use --host. The servers are replaced one at a time, and the command then reports "+
			"whether any one machine may be stopped. If the new machine has another address, first change it in the "+
			"configuration file on every machine; running servers load it without a restart. The command names a mismatch while it waits.\n\n"+
			"Exit code 3 means that the cluster refused: the server is still running with its data, another "+
			"replacement is in progress, or the remaining servers are not a majority. Exit code 4 means that the "+
			"timeout expired, or that another command has to be run first, which the message names.",
		func(ctx context.Context, args []string) error {
			r.Server = strings.Join(args, "")
			return runReplace(ctx, a, r)
		})
	cmd.Example = "  raftbank replace 3\n  raftbank replace --host c.example"
	cmd.Flags().StringVar(&r.Host, "host", "", "replace all servers on the machine `NAME`, one at a time")
	cmd.Flags().BoolVar(&r.Force, "force", false, "replace a server even if it is still a working member")
	cmd.Flags().DurationVar(&r.Timeout, "timeout", 10*time.Minute, "stop waiting for a server after `DURATION`; completed steps are not undone")
	return cmd
}

// runReplace replaces one server, or those of a machine.
func runReplace(ctx context.Context, a *app.App, r replaceArgs) error {
	servers, err := r.servers(a.Topology)
	if err != nil && (r.Host == "" || r.Server != "") {
		return err
	}
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	if r.Host != "" { // splits may have added machines, or servers on this one
		if servers, err = r.servers(app.PresentTopology(ctx, c)); err != nil {
			return err
		}
	}
	var all []opsapi.ReplaceReply
	for _, n := range servers {
		reply, err := replaceServer(ctx, a, c, n, r)
		if err != nil {
			return err
		}
		all = append(all, reply)
		if !a.Format.IsJSON() {
			_, _ = fmt.Fprintf(a.Out, "server %d: %s\n", n, replacedText(a, reply))
		}
	}
	switch {
	case r.Host == "" && a.Format.IsJSON():
		return a.Print(&all[0])
	case r.Host == "":
		return nil
	case a.Format.IsJSON():
		return a.Print(&report.Replaced{Host: r.Host, Servers: all})
	}
	v, err := c.Status(ctx)
	if err == nil && v.Error == nil {
		_, err = fmt.Fprintln(a.Out, spareText(v))
	}
	return err
}

// servers lists the servers that are to be replaced.
func (r replaceArgs) servers(t *shard.Topology) ([]int, error) {
	if (r.Server == "") == (r.Host == "") {
		return nil, exit.Usagef("specify either a server number or --host NAME").Hint("for example: raftbank replace 3")
	}
	if r.Host == "" {
		n, err := strconv.ParseUint(r.Server, 10, 32)
		if err != nil || n == 0 {
			return nil, exit.Usagef("invalid server number %q", r.Server).Hint("for example: raftbank replace 3")
		}
		return []int{int(n)}, nil
	}
	var hosts []string
	for _, m := range deploy.Machines(t) {
		if m.Host == strings.ToLower(strings.Trim(r.Host, "[]")) {
			return m.Servers, nil
		}
		hosts = append(hosts, m.Host)
	}
	return nil, exit.Usagef("unknown machine %s: the configuration lists %s", r.Host, human.List(hosts))
}

// replaceServer drives the replacement of server n and prints each phase, until the server is a
// voting member. With --host, a server that needs no replacement counts as done.
func replaceServer(ctx context.Context, a *app.App, c app.Backend, n int, args replaceArgs) (opsapi.ReplaceReply, error) {
	ctx, cancel := context.WithTimeout(ctx, args.Timeout)
	defer cancel()
	ticker := time.NewTicker(replaceEvery)
	defer ticker.Stop()
	q := opsapi.ReplaceRequest{Server: n, Attempt: rand.Uint64(), Force: args.Force}
	var last, doing string
	obstructed := 0 // counts the answers with an obstacle
	for asked := 1; ; asked++ {
		r, err := c.Replace(ctx, q)
		var e *client.Error
		switch {
		case ctx.Err() != nil:
		case errors.As(err, &e) && e.Retryable:
			doing = e.Message
		case args.Host != "" && e != nil && e.Code == client.CodeRefused && isActiveVoter(ctx, c, n):
			return opsapi.ReplaceReply{Server: n, Phase: opsapi.ReplacePromoted, Percent: 100}, nil
		case err != nil:
			return r, exit.From(err)
		case r.Phase == opsapi.ReplacePromoted:
			return r, nil
		case r.Obstacle != "":
			obstructed++
			if obstructed > replaceQuietly { // by now, a command that runs beside this one has added the partner
				v, _ := c.Status(ctx) // silent servers report nothing
				if err := missingPartner(&v, n); err != nil {
					return r, err
				}
			}
			doing = fmt.Sprintf("server %d: %s", n, r.Obstacle)
		case asked <= replaceQuietly && (r.Phase == opsapi.ReplaceWaiting || r.Phase == opsapi.ReplaceLearner && r.Percent == 100):
		default:
			if r.Phase == opsapi.ReplaceStreaming {
				if err := tooOld(ctx, c, n); err != nil {
					return r, err
				}
			}
			doing = fmt.Sprintf("server %d: %s", n, phaseText(r))
		}
		if doing != last {
			a.Notef("%s", doing)
			last = doing
		}
		select {
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				what := args.Server
				if args.Host != "" {
					what = "--host " + args.Host
				}
				return r, exit.Errorf(client.CodeUnavailable, "the replacement timed out; last status: %s", cmp.Or(last, "waiting for server "+strconv.Itoa(n))).
					Hint("to resume, run: raftbank replace %s", what)
			}
			return r, exit.From(ctx.Err())
		case <-ticker.C:
		}
	}
}

// missingPartner returns an error if an added server has joined its cluster, but cannot vote until
// another command brings in a second server. Call it only if the leader has reported an obstacle.
func missingPartner(v *opsapi.Status, n int) error {
	for _, c := range v.Shards {
		if !slices.Contains(c.Pending(), n) {
			continue
		}
		var pending, absent []int
		for i := range c.Servers {
			s := &c.Servers[i]
			isPending := slices.Contains(c.Pending(), s.Server)
			switch {
			case s.Server == n && s.Leader == nil:
				return nil // the obstacle is the network
			case s.Server == n:
			case isPending && s.Up:
				return nil // it has joined too
			case isPending:
				pending = append(pending, s.Server)
			case !s.Up:
				absent = append(absent, s.Server)
			}
		}
		e := exit.Errorf(client.CodeUnavailable, "server %d has caught up, but can become a voting member only together with a second server", n)
		switch {
		case len(pending) > 0:
			return e.Hint("start %s with an empty data directory, and run: raftbank add-servers finish", human.Servers(pending))
		case len(absent) > 0:
			return e.Hint("start server %d with an empty data directory if it was abandoned or has lost its data, and run: raftbank replace %[1]d", absent[0])
		}
	}
	return nil
}

// isActiveVoter reports whether server n is a leader or follows one, and so needs no replacement.
func isActiveVoter(ctx context.Context, c app.Backend, n int) bool {
	s, _ := stateOf(ctx, c, n)
	return s.Up && s.Leader != nil && (s.Role == "leader" || s.Role == "follower")
}

// tooOld returns an error if server n runs a version that cannot read its cluster's format. Version
// 0.1 does not detect this, and would fetch the checkpoint forever.
func tooOld(ctx context.Context, c app.Backend, n int) error {
	s, level := stateOf(ctx, c, n)
	if !s.Up || s.MaxLevel >= level {
		return nil
	}
	return exit.Errorf(client.CodeRefused, "server %d runs raftbank %s, which cannot read the format that this bank has used since its last upgrade", n, s.Version).
		Hint("start the newer raftbank on the same data directory, then run: raftbank replace %d", n)
}

// stateOf returns the status of server n, and the highest format level in use in its cluster.
func stateOf(ctx context.Context, c app.Backend, n int) (s opsapi.ServerStatus, level uint32) {
	v, _ := c.Status(ctx) // a partial status is enough
	for _, cluster := range v.Shards {
		i := slices.IndexFunc(cluster.Servers, func(s opsapi.ServerStatus) bool { return s.Server == n })
		if i < 0 {
			continue
		}
		for _, other := range cluster.Servers {
			level = max(level, other.Level)
		}
		return cluster.Servers[i], level
	}
	return s, 0
}

// replacedText is the result line of a replacement. Plain and CSV output have fixed words, which
// scripts may match.
func replacedText(a *app.App, r opsapi.ReplaceReply) string {
	if a.Format != output.Table && r.Phase == opsapi.ReplacePromoted {
		return "it takes part"
	}
	return phaseText(r)
}

// phaseText describes the current phase of a replacement.
func phaseText(r opsapi.ReplaceReply) string {
	switch r.Phase {
	case opsapi.ReplaceWaiting:
		return "waiting for it to be started with an empty data directory"
	case opsapi.ReplaceRemoved:
		return "old member removed; waiting for the new process"
	case opsapi.ReplaceLearner:
		return fmt.Sprintf("catching up as a learner, %d%% of the log", r.Percent)
	case opsapi.ReplaceStreaming:
		return fmt.Sprintf("receiving a checkpoint, %d%%", r.Percent)
	case opsapi.ReplacePromoted:
		return "voting member"
	}
	return r.Phase
}
