package checkcmd

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
	"raftbank/internal/text/safetext"
)

func newCheckIDsCmd(a *app.App) *cobra.Command {
	return a.NewCommand("ids", "List the ids under which more than one payment has committed",
		"An id can have paid twice on different clusters under an earlier release, or through a client with --skip-id-check. "+
			"No money is lost or created by that, so the list is a warning. The check reads the whole history while payments "+
			"continue, which takes long on a large bank.\n\n"+
			"Exit codes: 0 the check is complete, whether or not it lists ids, 4 a cluster did not answer.",
		func(ctx context.Context, _ []string) error {
			v, err := app.Ask(ctx, a, func(c app.Backend) (opsapi.IDCheck, error) { return c.CheckIDs(ctx) })
			if err != nil {
				return a.Answer(&v, &v.Error, err, nil)
			}
			if v.More && a.Format.IsSpreadsheet() {
				err = exit.Errorf(client.CodeUnavailable, "the list is incomplete").Hint("to see its first ids, use -o table or -o json")
			}
			return a.AnswerList(&v, &v.Error, err, func(w io.Writer) { reusedIDsTable(a, w, v) })
		})
}

// reusedIDsTable prints one row per id, and the warning.
func reusedIDsTable(a *app.App, w io.Writer, v opsapi.IDCheck) {
	if len(v.Reused) == 0 && a.Format == output.Table {
		_, _ = fmt.Fprintf(w, "  no id has paid more than once (payments checked: %s)\n", human.Count(v.Payments))
		return
	}
	var rows [][]string
	for _, r := range v.Reused {
		rows = append(rows, []string{r.ID.String(), fmt.Sprint(r.Payments), strings.Join(r.Clusters, ","), safetext.Escape(r.SentID)})
	}
	a.Grid(w, "id #payments clusters sent_id", "", rows)
	if len(rows) > 0 {
		a.Tellf("warning: %s paid more than once. To see the payments under an id, run: raftbank get-transfer ID", human.Plural(len(rows), "id"))
	}
	if v.More {
		a.Tellf("warning: the check stopped at its limit, and there are more such ids")
	}
}
