package accountcmd

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// NewEraseCmd builds the command erase.
func NewEraseCmd(a *app.App) *cobra.Command {
	var accounts []string
	var statementOnly bool
	cmd := a.NewCommand("erase [ID]...", "Permanently erase the text of transfers, holds and accounts",
		"This erases the reference, value date and metadata, and the text of your own id, which can be personal "+
			"data too. Statements then show the key instead of that id, and a search no longer matches parts of it. The "+
			"exact id still works for lookups and retries. Amounts and accounts are kept, and account names cannot be erased.\n\n"+
			"Specify either ids or --account. An id includes the refunds and reversals of a payment, and the captures of a hold "+
			"with their refunds. --account includes the account's metadata, and every transfer and hold that names the account, with "+
			"their captures and refunds. Refused attempts are included too, and so are the forced captures of a hold that never arrived. "+
			"For an account, the clusters read their whole history, which takes long in a large bank. Repeat --account "+
			"to search for many accounts at once. If the command fails or "+
			"is interrupted, run it again.\n\n"+
			"While all servers are up, the text leaves their files within an hour. It remains in backups. To remove it there, take a new "+
			"backup, and then run \"raftbank backup prune\". If you restore a backup from before the erasure, erase the text again.",
		func(ctx context.Context, args []string) error { return erase(ctx, a, args, accounts, statementOnly) })
	cmd.Args = cobra.ArbitraryArgs
	cmd.Example = "  raftbank erase order-4711:1 booking-12\n  raftbank erase --account user-42:eur --account user-57:eur"
	cmd.Flags().StringArrayVar(&accounts, "account", nil, "erase the metadata of `ACCOUNT` and the text of its transfers and holds; may be repeated")
	cmd.Flags().BoolVar(&statementOnly, "statement-only", false, "with --account, erase only the metadata and what the statement shows: not the holds in its favour, nor most refused transfers")
	return cmd
}

func erase(ctx context.Context, a *app.App, words, accounts []string, statementOnly bool) error {
	if slices.Equal(accounts, []string{""}) { // an empty value means that the flag is not set
		accounts = nil
	}
	if (len(words) == 0) == (len(accounts) == 0) {
		return exit.Usagef("specify either the ids to erase or --account ACCOUNT")
	}
	ids := make([][2]client.ID, len(words)) // each word as a transfer's id and as a hold's
	for i, word := range words {
		for j, kind := range []string{"transfer", "hold"} {
			var err error
			if ids[i][j], err = a.KnownID(kind, word); err != nil {
				return err
			}
		}
	}
	var v report.Erased
	names := map[client.Account]string{}
	done, err := app.Ask(ctx, a, func(c app.Backend) (client.Erased, error) {
		q := client.Erasure{StatementOnly: statementOnly}
		for _, pair := range ids {
			q.IDs = append(q.IDs, slices.Compact([]client.ID{pair[0], pair[1]})...)
		}
		for _, name := range accounts {
			account, err := app.FindAccount(ctx, c, name)
			if err != nil {
				return client.Erased{}, err
			}
			q.Accounts = append(q.Accounts, account)
			names[account] = name
		}
		return app.AccountsOf(c).Erase(ctx, q)
	})
	v.Related, v.AccountMetadata = done.Related, done.AccountMetadata
	complete := err == nil
	counted := complete || done.Operations > 0 // a later step may have failed
	if len(accounts) > 0 {
		v.Erased = done.Operations
	} else if counted {
		for i, pair := range ids {
			if !slices.Contains(done.Unknown, pair[0]) || !slices.Contains(done.Unknown, pair[1]) {
				v.Erased++
			} else if complete {
				err = exit.Errorf(client.CodeRefused, "there is no transfer or hold %s", words[i])
			}
		}
	}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) {
		if a.Format != output.Table {
			if counted {
				a.Grid(w, "#erased #related", "", [][]string{{fmt.Sprint(v.Erased), fmt.Sprint(v.Related)}})
			}
			return
		}
		if v.Erased > 0 || err == nil {
			_, _ = fmt.Fprintf(w, "erased the text of %s\n", human.Plural(v.Erased, "operation"))
		}
		if v.Related > 0 {
			_, _ = fmt.Fprintf(w, "erased the text of %s (captures and refunds)\n", human.Plural(v.Related, "related operation"))
		}
		for _, account := range done.WithMetadata {
			_, _ = fmt.Fprintf(w, "erased the metadata of %s\n", names[account])
		}
	})
}
