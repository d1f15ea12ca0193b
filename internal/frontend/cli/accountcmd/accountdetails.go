package accountcmd

import (
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/safetext"
)

// metadataFlag returns the value of a --metadata flag, or nil if it was not given.
func metadataFlag(pairs map[string]string) *client.Metadata {
	if pairs == nil {
		return nil
	}
	return new(client.Metadata(pairs))
}

// printMetadata prints one line per pair, sorted by key.
func printMetadata(w io.Writer, metadata map[string]string) {
	for _, key := range slices.Sorted(maps.Keys(metadata)) {
		_, _ = fmt.Fprintf(w, "  %s=%s\n", safetext.Escape(key), safetext.Escape(metadata[key]))
	}
}

func newAccountChangesCmd(a *app.App) *cobra.Command {
	var q client.ChangesQuery
	var cmd *cobra.Command
	cmd = a.NewCommand("changes ACCOUNT", "List when an account's limits, state or metadata changed",
		"Each line is one version of the account, newest first. Version 0 is the opening. Earlier metadata is not kept.",
		func(ctx context.Context, args []string) error {
			if a.Format != output.Table && !cmd.Flags().Changed("limit") {
				q.Limit = math.MaxInt
			}
			return listAccountChanges(ctx, a, args[0], q, givenFlags(cmd, "limit", "output"))
		})
	cmd.Flags().StringVar(&q.After, "after", "", "list only the versions before `VERSION`")
	cmd.Flags().IntVar(&q.Limit, "limit", 100, "list at most `N` changes (default: 100 in table format, otherwise all)")
	cmd.Flag("limit").DefValue = "0" // hides the default, which the usage text explains
	cmd.Example = "  raftbank account changes user-42:eur"
	return cmd
}

// listAccountChanges prints an account's versions. given are the flags for the next page's command.
func listAccountChanges(ctx context.Context, a *app.App, word string, q client.ChangesQuery, given string) error {
	if q.Limit <= 0 {
		return exit.Usagef("--limit must be positive: %d", q.Limit)
	}
	columns := lists.Changes.Command
	if a.Format == output.Table {
		columns = strings.Fields("time #version state #credit_line changed currency #max_balance actor")
	}
	v := report.AccountChanges{Account: word, Changes: []client.AccountChange{}}
	return a.Export(ctx, &v, &v.Error, func(c app.Backend, e *app.Export) error {
		account, err := app.FindAccount(ctx, c, word)
		if err != nil {
			return err
		}
		currency, err := c.CurrencyOf(ctx, account)
		if err != nil {
			return err
		}
		v.Account = account.String()
		for more := true; more && e.Err == nil; more = v.Next != "" && q.Limit > 0 {
			page, next, err := app.AccountsOf(c).Changes(ctx, account, q)
			if err != nil {
				return err
			}
			if !e.Begun {
				e.BeginWith(&v, "changes", columns.String(), "max_balance")
			}
			for _, x := range page {
				if a.Format.IsJSON() {
					e.Item(&x)
				} else {
					e.TimedRow(columns, a.ListFormat().Change(&x, currency), x.Time)
				}
			}
			v.Next, q.After, q.Limit = next, next, q.Limit-len(page)
		}
		e.EndTable()
		if v.Next != "" && !a.Format.IsJSON() && e.Err == nil {
			a.Notef("next page: %s", a.Command("account changes %s%s --after %s", cmdline.Word(word), given, v.Next))
		}
		return nil
	})
}
