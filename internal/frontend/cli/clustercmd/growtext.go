package clustercmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// capacityText lists the clusters, with the measurements that help to choose which cluster to
// split.
func capacityText(a *app.App, w io.Writer, v *report.Clusters) {
	if len(v.Clusters) == 0 {
		return
	}
	var rows [][]string
	for _, c := range v.Clusters {
		row := []string{c.Cluster, fmt.Sprint(c.Accounts), fmt.Sprintf("%.0f", c.TransfersPerSecond), fmt.Sprint(c.DiskBytes), ""}
		if a.Format == output.Table {
			row[1], row[2], row[3] = human.Count(c.Accounts), human.Thousands(row[2]), human.Size(int64(c.DiskBytes))
		}
		if c.DiskBytes == 0 { // no server has answered
			clear(row[1:])
		}
		if c.Parent != 0 {
			row[4] = shard.ID(c.Parent).String()
		}
		rows = append(rows, append(row, forecastCells(v.Forecast.Of(c.Cluster), a.Format)...))
	}
	columns := "cluster #accounts #transfers_per_second #disk_bytes split_from #cross_share_after_split #capacity_after_split"
	if a.Format == output.Table {
		columns = "cluster #accounts #transfers/s #disk split_from #crossing_if_split #capacity_if_split"
	}
	a.Grid(w, columns, "split_from", rows)
	a.Notef("%s", forecastText(&v.Forecast))
	if v.Growth != nil {
		s := deploy.FromClient(v.Growth.Split)
		a.Notef("A split is under way: %s.\nStatus: %s. To follow it, run: raftbank grow %s", deploy.Describe(s), stageText(*v.Growth), s.Parent)
	} else if len(a.Topology.Clusters) > len(v.Clusters) && v.Error == nil {
		splits := a.Topology.Splits()
		s := splits[len(splits)-(len(a.Topology.Clusters)-len(v.Clusters))]
		a.Notef("The configuration is prepared for a split: %s.\nTo carry it out, run: raftbank grow %s. To discard it, run: raftbank grow --cancel",
			deploy.Describe(s), s.Parent)
	}
}

// planText says what a split will do.
func planText(after *shard.Topology, s shard.Split) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s will be split, and the new cluster %s will take over ", s.Parent, s.Child)
	if moved := after.Cluster(s.Child).Range; moved.Len() > 0 {
		fmt.Fprintf(&b, "the accounts %s and ", moved)
	}
	fmt.Fprintf(&b, "about half of the accounts that were opened on %s. Its servers:\n", s.Parent)
	for _, server := range s.Servers {
		fmt.Fprintf(&b, "  server %s on %s\n", server.ID, server.Addr)
	}
	if has := len(after.Cluster(s.Parent).Servers); len(s.Servers) < has {
		fmt.Fprintf(&b, "Warning: %s has %d servers, so the accounts that move will survive fewer failures than now.\n", s.Parent, has)
	}
	b.WriteString("Payments continue, with a short pause on the accounts that move. A split cannot be undone.")
	return b.String()
}

// preparedText is the result of --prepare.
func (r *growRun) preparedText(w io.Writer, n deploy.NewServers) {
	text := n.Instructions()
	if r.runByStart(n) {
		text = "The running \"raftbank start\" starts the new servers.\n"
	}
	next := fmt.Sprintf("grow %s", n.Split.Parent)
	if r.args.Out != "" {
		next += " --config " + cmdline.Word(n.Config)
	}
	state := "The bank is unchanged so far. To split"
	if r.open != nil {
		state = "This split is already planned, and happens when they have caught up. To follow it"
	}
	_, _ = fmt.Fprintf(w, "%s%s, run: %s\n", text, state, cmdline.Local.Explain(r.app.Command("%s", next)))
}

// tellInstructions says how to start the new servers, unless they are already listening or a
// running "raftbank start" will start them.
func (r *growRun) tellInstructions(ctx context.Context, n deploy.NewServers) {
	if !r.runByStart(n) && !deploy.Listening(ctx, n.Split) {
		r.app.Tellf("%sThis command waits for them. Use another terminal, or press Ctrl-C and run it again afterwards.", n.Instructions())
	}
}

// growProgress reports the stages of a split.
type growProgress struct {
	app     *app.App
	stage   api.GrowStage
	last    string // the latest status
	printed time.Time
	moved   bool // the split can no longer be cancelled
}

// progressEvery is the least time between two lines about the same stage, without a terminal.
const progressEvery = 5 * time.Second

func (p *growProgress) show(g client.Growth) {
	p.moved = p.moved || g.Stage == api.GrowHandover || g.Stage == api.GrowAnnouncing
	text := stageText(g)
	if text == p.last || g.Stage == api.GrowDone || g.AlreadyDone {
		return
	}
	p.last = text
	now := p.app.Now()
	if app.IsTerminal(p.app.Err) {
		p.app.Progress(text)
	} else if g.Stage != p.stage || now.Sub(p.printed) >= progressEvery {
		p.app.Notef("%s", text)
		p.stage, p.printed = g.Stage, now
	}
}

func fetchesCheckpoint(l api.LearnerStatus) bool { return l.Phase == serverapi.LearnerStreaming }

// stageText says how far a split is.
func stageText(g client.Growth) string {
	parent, child := shard.ID(g.Parent), shard.ID(g.Child)
	switch {
	case g.Waiting != "":
		return "waiting for " + g.Waiting
	case g.Stage == api.GrowPlanned:
		return "the split is planned"
	case g.Stage == api.GrowCopying && slices.ContainsFunc(g.Learners, fetchesCheckpoint):
		return fmt.Sprintf("the new servers are copying the data of %s: %d%%", parent, g.Percent)
	case g.Stage == api.GrowCopying:
		return fmt.Sprintf("the new servers are catching up with the log of %s: %d%%", parent, g.Percent)
	case g.Stage == api.GrowHandover:
		return fmt.Sprintf("%s is split; handing over to %s", parent, child)
	case g.Stage == api.GrowAnnouncing:
		return fmt.Sprintf("%s is serving; telling the other clusters", child)
	}
	return human.Words(string(g.Stage))
}

// grownText reports a finished split.
func (r *growRun) grownText(w io.Writer, v *report.Grow) {
	a, parent, child := r.app, shard.ID(v.Parent), shard.ID(v.Child)
	if v.AlreadyDone {
		_, _ = fmt.Fprintf(w, "%s was already split into %[1]s and %s. The bank is unchanged.\n", parent, child)
		a.Notef("To split %s once more, add: --into %s", parent, r.client.Topology().NextSplit(parent).Child)
		return
	}
	_, _ = fmt.Fprintf(w, "Split %s into %[1]s and %s in %s.\n", parent, child, human.Duration(time.Duration(v.ElapsedMs)*time.Millisecond))
	if v.ChildAccounts != nil {
		among := ""
		if v.First != "" {
			among = fmt.Sprintf(", including %s-%s", v.First, v.Last)
		}
		_, _ = fmt.Fprintf(w, "%s now has %s%s, and %s has %s.\n", child, human.Plural(int(*v.ChildAccounts), "account"), among, parent, human.Count(*v.ParentAccounts))
	}
}

// cancelledText reports the result of --cancel.
func cancelledText(w io.Writer, v *report.Grow, happened []shard.Split) {
	if v.Stage != api.GrowCancelled {
		_, _ = fmt.Fprintln(w, "No split is under way.")
		if n := len(happened); n > 0 {
			_, _ = fmt.Fprintf(w, "The split of %s into %[1]s and %s is done and cannot be undone. Keep the servers of %[2]s running.\n", happened[n-1].Parent, happened[n-1].Child)
		}
		return
	}
	var servers []int
	for _, s := range v.Servers {
		servers = append(servers, s.Server)
	}
	_, _ = fmt.Fprintf(w, "Cancelled the split of %s. No account has moved.\n", shard.ID(v.Parent))
	if v.Config != "" {
		_, _ = fmt.Fprintf(w, "Removed %s from %s.\n", shard.ID(v.Child), v.Config)
	}
	_, _ = fmt.Fprintf(w, "If you have started %s, stop them and delete their data directories, which may have a copy of the data of %s.\n",
		human.Servers(servers), shard.ID(v.Parent))
}
