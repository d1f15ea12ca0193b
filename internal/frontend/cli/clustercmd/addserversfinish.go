package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
)

// addFinish is one run of add-servers finish. The clusters' memberships are its only state.
type addFinish struct {
	app     *app.App
	dataDir string
	timeout time.Duration
	client  app.Backend
	attempt uint64
}

func newAddFinishCmd(a *app.App) *cobra.Command {
	f := addFinish{app: a, attempt: rand.Uint64()}
	cmd := a.NewCommand("finish", "Copy the data to the new servers and let them vote",
		"Run this after all servers have been started with the file that \"raftbank add-servers prepare\" has written. "+
			"One cluster after the other, the new servers copy the data as learners and then become voting members. "+
			"An added server that has lost its data, and runs with an empty data directory, is replaced. "+
			"Payments continue meanwhile. If the command is interrupted, run it again to resume.\n\n"+
			"Exit code 3 means that a cluster refused, for example because a replacement is in progress. "+
			"Exit code 4 means that the timeout expired, or that another command has to be run first, which the message names.",
		f.run)
	cmd.Flags().DurationVar(&f.timeout, "timeout", 0, "stop waiting after `DURATION`; completed steps are not undone (default: no limit)")
	addStartDirFlag(cmd, &f.dataDir)
	return cmd
}

func (f *addFinish) run(ctx context.Context, _ []string) error {
	a := f.app
	if err := a.LoadConfigIn(f.dataDir); err != nil {
		return err
	}
	v := addedReport(a.Topology.AddedServers())
	switch {
	case len(v.Servers) == 0:
		return exit.Usagef("the configuration has no added servers").Hint("use the file that raftbank add-servers prepare has written")
	case f.timeout < 0:
		return exit.Usagef("--timeout must not be negative: %v", f.timeout)
	case f.timeout > 0:
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, f.timeout)
		defer cancel()
	}
	c, done, err := a.Open(clienthook.Hook{})
	if err != nil {
		return err
	}
	defer done()
	f.client = c
	status, err := f.await(ctx)
	if err != nil {
		return err
	}
	if a.Format.IsJSON() {
		return a.Print(&v)
	}
	for _, s := range v.Servers {
		_, _ = fmt.Fprintf(a.Out, "server %d of %s: voting member\n", s.Server, s.Cluster)
	}
	_, err = fmt.Fprintln(a.Out, spareText(status))
	return err
}

// await takes steps until every added server votes, and returns the status that shows it.
func (f *addFinish) await(ctx context.Context) (opsapi.Status, error) {
	last := ""
	for {
		status, err := f.client.Status(ctx)
		doing := ""
		if err == nil {
			doing, err = f.step(ctx, &status)
		}
		switch {
		case errors.Is(ctx.Err(), context.DeadlineExceeded):
			return status, exit.Errorf(client.CodeUnavailable, "the new servers do not all vote after %v; last status: %s", f.timeout, cmp.Or(last, "no answer")).
				Hint("to resume, run this command again")
		case ctx.Err() != nil:
			return status, ctx.Err()
		case err != nil || doing == "":
			return status, err
		case doing != last:
			f.app.Notef("%s", doing)
			last = doing
		}
		select {
		case <-ctx.Done():
		case <-time.After(replaceEvery):
		}
	}
}

// step advances the first cluster that is not finished, and returns what that cluster is waiting
// for. It returns "" if all clusters are finished.
func (f *addFinish) step(ctx context.Context, status *opsapi.Status) (string, error) {
	if status.Error != nil && status.Error.Code == client.CodeUnauthorised {
		return "", status.Error
	}
	// A server with the earlier file would refuse to talk to the new voters.
	for _, c := range status.Shards {
		for i := range c.Servers {
			if s := &c.Servers[i]; s.Cause == client.CauseOtherConfiguration {
				return fmt.Sprintf("waiting for server %d to be restarted with this configuration (%s)", s.Server, s.Note), nil
			}
		}
	}
	for _, c := range status.Shards {
		switch {
		case c.Leader == nil:
			return "waiting for a leader of " + c.Cluster, nil
		case len(c.Pending()) > 0:
			return f.advance(ctx, status, c.Pending())
		case slices.ContainsFunc(c.Servers, func(s opsapi.ServerStatus) bool { return len(s.Pending) > 0 }):
			return "waiting for all servers of " + c.Cluster + " to apply the change", nil
		}
		for i := range c.Servers {
			if s := &c.Servers[i]; s.Cause == client.CauseNotServing && f.isAdded(s.Server) {
				return f.replaceIfEmpty(ctx, s)
			}
		}
	}
	return "", nil
}

func (f *addFinish) isAdded(server int) bool {
	return slices.ContainsFunc(f.app.Topology.AddedServers(), func(s shard.AddedServer) bool { return int(s.ID) == server })
}

// replaceIfEmpty sends a replacement request for a voter that runs but does not serve. If its
// directory is empty, the leader removes it, which makes it pending again. A server that is only
// starting stays.
func (f *addFinish) replaceIfEmpty(ctx context.Context, s *opsapi.ServerStatus) (string, error) {
	_, err := f.client.Replace(ctx, opsapi.ReplaceRequest{Server: s.Server, Attempt: f.attempt})
	if errors.Is(err, client.ErrRefused) && !isActiveVoter(ctx, f.client, s.Server) {
		return "", err
	}
	return fmt.Sprintf("waiting for server %d, which does not serve. If it has lost its data, it is being replaced; otherwise see raftbank status", s.Server), nil
}

// advance takes one step for each pending server of a cluster.
func (f *addFinish) advance(ctx context.Context, status *opsapi.Status, pending []int) (string, error) {
	var texts []string
	for _, n := range pending {
		r, err := f.client.Replace(ctx, opsapi.ReplaceRequest{Server: n, Attempt: f.attempt})
		var e *client.Error
		switch {
		case errors.As(err, &e) && e.Retryable:
			return e.Message, nil
		case err != nil:
			return "", err
		}
		if len(pending) == 1 && r.Obstacle != "" {
			if err := missingPartner(status, n); err != nil {
				return "", err
			}
		}
		text := phaseText(r)
		if r.Phase == opsapi.ReplaceRemoved { // the server is new, so "removed" would mislead
			text = "waiting for it to start and join"
		}
		texts = append(texts, fmt.Sprintf("server %d: %s", n, cmp.Or(r.Obstacle, text)))
	}
	return strings.Join(texts, "; "), nil
}
