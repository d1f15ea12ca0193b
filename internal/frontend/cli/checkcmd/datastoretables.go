package checkcmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/text/human"
)

const indexFootnote = `
  The index is that of the Raft log entry. It skips entries that add no row,
  such as a new leader's first, and repeats if one entry has several rows.
`

// exportServerTables prints a table for each server, all in one layout. After each cluster it says
// whether the cluster's servers agree. servers has each server's newest page of rows.
func exportServerTables(ctx context.Context, e *app.Export, c app.Backend, servers []client.ServerDatastore, q client.DatastoreQuery) (err error) {
	e.Begin()
	for i := range servers {
		e.AlignWith = append(e.AlignWith, entryCells(ctx, e, c, &servers[i], servers[i].Entries)...)
	}
	first := 0 // index of the current cluster's first server
	for i, s := range servers {
		if i > 0 && (i == first || len(servers[i-1].Entries) > 0) {
			e.Write([]byte("\n"))
		}
		err = cmp.Or(err, exportServerRows(ctx, e, c, s, q))
		if i+1 < len(servers) && servers[i+1].Shard == s.Shard {
			continue
		}
		if verdict := agreement(servers[first : i+1]); verdict != "" {
			e.Write(fmt.Appendf(nil, "\n  %s: %s\n", s.Cluster, verdict))
		}
		first = i + 1
	}
	if slices.ContainsFunc(servers, irregularIndexes) {
		e.Write([]byte(indexFootnote))
	}
	return err
}

// irregularIndexes reports whether the indexes of a server's rows skip or repeat a number.
func irregularIndexes(s client.ServerDatastore) bool {
	for i := 1; i < len(s.Entries); i++ {
		if s.Entries[i].Index != s.Entries[i-1].Index+1 {
			return true
		}
	}
	return false
}

// agreement compares the newest rows of a cluster's servers. It returns "" for a single server, and
// if none has answered.
func agreement(cluster []client.ServerDatastore) string {
	var current, behind, silent []int
	end := endOfRows(slices.MaxFunc(cluster, func(a, b client.ServerDatastore) int { return cmp.Compare(endOfRows(a), endOfRows(b)) }))
	seen := map[uint64]string{} // by row
	for _, s := range cluster {
		for _, x := range s.Entries {
			content := fmt.Sprintln(x.Index, x.Term, x.Kind, x.ID, x.From, x.To, x.Amount, x.Currency, x.Outcome, x.Reason)
			if other, known := seen[x.Row]; known && other != content {
				return fmt.Sprintf("the servers DISAGREE at index %d. Run: raftbank check conservation", x.Index)
			}
			seen[x.Row] = content
		}
		switch {
		case !s.Up:
			silent = append(silent, s.Server)
		case endOfRows(s) < end:
			behind = append(behind, s.Server)
		default:
			current = append(current, s.Server)
		}
	}
	if len(cluster) == 1 || len(current) == 0 {
		return ""
	}
	text := human.Servers(current) + " agree"
	if len(current) == 1 {
		text = "no rows conflict"
	}
	if len(behind) > 0 {
		text += "; the newest rows have not reached " + human.Servers(behind) + " yet"
	}
	if len(silent) > 0 {
		text += "; " + human.Servers(silent) + " did not answer"
	}
	return text
}

// endOfRows returns the position after a server's newest row.
func endOfRows(s client.ServerDatastore) uint64 {
	if len(s.Entries) == 0 {
		return 0
	}
	return s.Entries[len(s.Entries)-1].Row + 1
}
