package checkcmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// NewInDoubtCmd builds the command in-doubt.
func NewInDoubtCmd(a *app.App) *cobra.Command {
	return a.NewCommand("in-doubt", "List prepared cross-shard transfers that are unfinished",
		"Each cluster's leader reports its own prepared transfers. You do not normally need to act on them: they "+
			"finish automatically within seconds, provided that every cluster involved has a majority of its servers "+
			"running.",
		func(ctx context.Context, _ []string) error {
			v, err := app.Ask(ctx, a, func(c app.Backend) (opsapi.InDoubt, error) {
				v, err := c.InDoubt(ctx)
				for i := range v.Transfers {
					numbersToNames(ctx, c, &v.Transfers[i].From, &v.Transfers[i].To)
				}
				return v, err
			})
			if err == nil && v.Error != nil {
				err = v.Error
			}
			if app.IsRejected(v.Error) {
				return a.AnswerList(&v, &v.Error, err, nil)
			}
			total := 0
			for _, sh := range v.Shards {
				total += sh.Total
			}
			if err == nil && total > len(v.Transfers) && a.Format.IsSpreadsheet() {
				err = exit.Errorf(client.CodeUnavailable, "the servers list only %d of %d transfers in doubt", len(v.Transfers), total).Hint("to see those, use -o table or -o json")
			}
			return a.AnswerList(&v, &v.Error, err, func(w io.Writer) { inDoubtTable(a, w, v) })
		})
}

func inDoubtTable(a *app.App, w io.Writer, v opsapi.InDoubt) {
	confirmed := tellUnconfirmed(a, v)
	if len(v.Transfers) == 0 && a.Format == output.Table {
		if v.Error == nil && confirmed {
			_, _ = fmt.Fprintln(w, "  no transfers are in doubt")
		}
		return
	}
	var rows [][]string
	for _, t := range v.Transfers {
		var shards []string
		for _, p := range t.Participants {
			shards = append(shards, fmt.Sprintf("C%d", p))
		}
		rows = append(rows, []string{t.ID, t.Cluster, t.From, t.To, a.Decimals(t.Amount, client.Currency(t.Currency)), fmt.Sprint(t.Index), fmt.Sprint(t.AgeMs), strings.Join(shards, ",")})
	}
	a.Grid(w, "id cluster >from >to #amount #index #age_ms participants", "index id", rows)
}

// tellUnconfirmed prints a note for each cluster whose list is missing, possibly stale or
// truncated. It reports whether every cluster's leader confirmed its list.
func tellUnconfirmed(a *app.App, v opsapi.InDoubt) (confirmed bool) {
	confirmed = true
	rows := map[int]int{}
	for _, t := range v.Transfers {
		rows[t.Shard]++
	}
	for _, sh := range v.Shards {
		switch {
		case sh.Server == nil:
			a.Notef("%s: no server answers, so its in-doubt transfers are unknown", sh.Cluster)
			confirmed = false
		case sh.Leader == nil:
			a.Notef("%s: no leader confirmed this list; it is from server %d and may be stale", sh.Cluster, *sh.Server)
			confirmed = false
		}
		if more := sh.Total - rows[sh.Shard]; more > 0 {
			a.Notef("%s: %s not listed", sh.Cluster, human.Plural(more, "more transfer"))
		}
	}
	return confirmed
}

// numbersToNames replaces account numbers with their names in place. Other texts are unchanged.
func numbersToNames(ctx context.Context, c app.Backend, texts ...*string) {
	accounts := make([]client.Account, len(texts))
	for i, text := range texts {
		accounts[i], _ = client.ParseAccount(*text)
	}
	names := c.Names(ctx, slices.DeleteFunc(slices.Clone(accounts), func(a client.Account) bool { return a == 0 })...)
	for i, a := range accounts {
		if a != 0 {
			*texts[i] = names[a]
		}
	}
}
