package clustercmd

import (
	"fmt"

	"raftbank/api"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// foundingText returns the range of a cluster's founding accounts.
func foundingText(c opsapi.ShardStatus) string {
	if c.First == "0" {
		return "none"
	}
	return c.First + "-" + c.Last
}

// splitNotes describes the splits that have happened, and the one that is under way.
func splitNotes(a *app.App, v opsapi.Status) (notes []string) {
	var origins []string
	for _, c := range v.Shards {
		if c.Parent != 0 {
			origins = append(origins, fmt.Sprintf("%s from %s", c.Cluster, shard.ID(c.Parent)))
		}
	}
	if len(origins) > 0 {
		notes = append(notes, fmt.Sprintf("Placement version %d: the bank has split off %s.", v.Placement, human.List(origins)))
	}
	if v.Split == nil {
		return notes
	}
	parent, child := shard.ID(v.Split.Parent), shard.ID(v.Split.Child)
	switch v.Split.Stage {
	case serverapi.SplitPlanned:
		return append(notes, fmt.Sprintf("A plan to split %s off %s is open, but %s is not working on it. To continue or cancel it, run: %s",
			child, parent, parent, a.Command("grow")))
	case serverapi.SplitCancelled:
		return append(notes, fmt.Sprintf("The split of %s was cancelled. It is removing the servers of %s.", parent, child))
	case serverapi.SplitHandover:
		return append(notes, fmt.Sprintf("%s is handing accounts over to %s. They are available once %s has a leader.", parent, child, child))
	}
	notes = append(notes, fmt.Sprintf("%s is being split. The servers of %s are copying its data:", parent, child))
	for _, l := range v.Split.Learners {
		notes = append(notes, fmt.Sprintf("  server %d (%s): %s", l.Server, l.Addr, learnerText(l)))
	}
	return notes
}

// learnerRows returns the rows of statusRows for the servers of a cluster that does not exist yet.
func learnerRows(v opsapi.Status) (rows [][]string) {
	if v.Split == nil || v.Split.Stage != serverapi.SplitCopying {
		return nil
	}
	for _, l := range v.Split.Learners {
		rows = append(rows, []string{shard.ID(v.Split.Child).String(), "", fmt.Sprint(l.Server), l.Addr, "learner", "", "", "", "", learnerText(l)})
	}
	return rows
}

// learnerText says how far a learner is.
func learnerText(l api.LearnerStatus) string {
	switch {
	case l.Note != "":
		return l.Note
	case l.Phase == serverapi.LearnerWaiting:
		return "not connected"
	case l.Phase == serverapi.LearnerStreaming:
		return fmt.Sprintf("%d%% of the checkpoint", l.Percent)
	case l.Phase == serverapi.LearnerFollowing:
		return fmt.Sprintf("%d%% of the log, %s entries behind", l.Percent, human.Count(l.Behind))
	case l.Phase == "":
		return "not known while the parent has no leader"
	}
	return "caught up"
}
