package accountcmd

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/frontend/report"
)

const (
	spareEventColumns = "total refund_of id" // what a narrow table may drop or shorten
	positionNote      = "to continue, add: --after %s"
)

// NewEventsCmd builds the command events.
func NewEventsCmd(a *app.App) *cobra.Command {
	var q client.EventQuery
	var types []string
	var limit int
	var follow bool
	var cmd *cobra.Command
	cmd = a.NewCommand("events", "List what has happened since a position in the event feed",
		"Events are listed oldest first within each cluster. The command ends when it has caught up, and prints the position "+
			"to continue from on stderr. Positions are the same as those of GET /v1/events. "+
			"If a cluster does not respond, the command exits with code 4, and that cluster's events follow the position.\n\n"+
			"With --follow, it then keeps printing new events, also after a failover or an outage. Ctrl-C prints the position and exits "+
			"with code 0. Add --after now to skip the past. With -o jsonl, each line is a page of events, and the last line has the "+
			"position. A program that reads from a pipe must store the position of the last event that it has handled, "+
			"because it may stop before it has read all that was printed.\n\n"+
			"A restored bank accepts the old bank's positions up to the backup. For a later one, the command exits with code 3 and "+
			"prints the position at which to resume. Committed events are duplicates if the token's owner and the transfer's key "+
			"are equal, and other events if the owner and the event's id are.\n\n"+
			"By default only committed transfers are listed. The other types are hold_placed, hold_extended, hold_ended, "+
			"hold_adjusted, account_opened, account_changed and text_erased.",
		func(ctx context.Context, _ []string) error {
			for _, t := range types {
				q.Types = append(q.Types, client.EventType(t))
			}
			limited := cmd.Flags().Changed("limit")
			switch {
			case follow && limited:
				return exit.Usagef("--follow cannot be used with --limit").Hint("to skip the past, use --after now")
			case follow:
				return followEvents(ctx, a, q)
			case a.Format != output.Table && !limited:
				limit = math.MaxInt
			}
			return listEvents(ctx, a, q, limit)
		})
	cmd.Flags().StringVar(&q.After, "after", "", "start after `POSITION`, or at the end of the feed with \"now\" (default: at the first event)")
	cmd.Flags().StringSliceVar(&types, "types", nil, "list the events of these comma-separated `TYPES` (default: committed)")
	cmd.Flags().BoolVar(&q.AllowUnnamed, "allow-unnamed", false, "show an account by number if its cluster is down, instead of stopping before its event")
	cmd.Flags().IntVar(&limit, "limit", 100, "list at most `N` events (default: 100 in table format, otherwise all)")
	cmd.Flag("limit").DefValue = "0" // hides the default, which the usage text explains
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new events until interrupted")
	cmd.Example = "  raftbank events --types hold_placed,hold_ended\n  raftbank events --follow --after now"
	return cmd
}

// listEvents prints events until it has limit of them or has caught up.
func listEvents(ctx context.Context, a *app.App, q client.EventQuery, limit int) error {
	if limit <= 0 {
		return exit.Usagef("--limit must be positive: %d", limit)
	}
	v := report.Events{Events: []report.Event{}, Next: q.After}
	return a.Export(ctx, &v, &v.Error, func(c app.Backend, e *app.Export) error {
		unnamed := false
		var obstacles client.Obstacles
		for more := true; more && e.Err == nil; q.After = v.Next {
			q.Bulk = limit > client.MaxEventPageSize
			page, err := bank.New(c, nil).AwaitEvents(ctx, app.Operator, bank.EventQuery{EventQuery: q, AsStored: a.Format.IsJSON()})
			if errors.Is(err, client.ErrOtherBank) {
				v.Resume = page.Resume
				return otherBank(page.Resume)
			} else if err != nil {
				return err
			}
			if !e.Begun {
				e.BeginWith(&v, "events", eventColumns(a).String(), spareEventColumns)
			}
			if len(page.Events) > limit {
				page.Events, page.Next = page.Events[:limit], page.Events[limit-1].After
			}
			printEvents(a, e, page.Events)
			v.Next, v.Silent, limit = page.Next, page.Silent, limit-len(page.Events)
			v.Waiting = page.Waiting
			obstacles = page.Obstacles
			unnamed = unnamed || slices.ContainsFunc(page.Events, func(x bank.Event) bool { return x.Unnamed != nil })
			more = limit > 0 && page.More
		}
		e.EndTable()
		if !a.Format.IsJSON() && e.Err == nil {
			if v.Silent != nil {
				a.Tellf("%s; those events follow the position below", describeSilence(v.Silent, obstacles))
			}
			for _, wait := range v.Waiting {
				a.Tellf("%s", wait)
			}
			if unnamed {
				a.Tellf("some accounts appear by number, because their cluster did not answer")
			}
			a.Notef(positionNote, v.Next)
		}
		return app.CoverageError(client.Coverage{Silent: v.Silent, Obstacles: obstacles})
	})
}

// otherBank returns the user's error for client.ErrOtherBank. resume is the position from which the
// feed can continue after a loss, or "" if there is none.
func otherBank(resume string) error {
	if resume == "" {
		return exit.Errorf(client.CodeRefused, "%v", client.ErrOtherBank).Hint("omit --after to start from this bank's first event")
	}
	return exit.Errorf(client.CodeRefused, "some events before the position were lost, because this bank was restored from an older backup or a log was damaged").
		Hint("to continue without missing an event, use: --after %s", resume)
}

func eventColumns(a *app.App) lists.Columns {
	if a.Format == output.Table {
		return strings.Fields("time effective_date type from to #amount currency detail id #total refund_of actor")
	}
	return lists.Events.Command
}

func printEvents(a *app.App, e *app.Export, events []bank.Event) {
	if a.Format.IsJSON() {
		for i := range events {
			e.Item(report.EventOf(events[i].Stored))
		}
		return
	}
	columns := eventColumns(a)
	for i := range events {
		for _, row := range eventRows(a, &events[i]) {
			e.Row(columns.Cells(row))
		}
	}
}

// eventRows returns the rows of an event, in a format other than JSON.
func eventRows(a *app.App, event *bank.Event) []lists.Row {
	rows := a.ListFormat().Event(event)
	if a.Format != output.Table {
		return rows
	}
	for _, row := range rows {
		row["time"] = a.TimeText(event.Time.Local())
		row["detail"] = output.WithMarks(row["detail"], event.Transfer.Overdraw, event.Transfer.Forced)
		if h := event.Hold; h != nil && h.EndedBy != "" && h.Rest != "0" {
			row["detail"] += ", " + a.Decimals(h.Rest, client.Currency(h.Currency)) + " freed"
		}
	}
	return rows
}
