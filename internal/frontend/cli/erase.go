package cli

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

func newEraseCmd(a *App) *cobra.Command {
	var account string
	cmd := a.newCommand("erase [ID]...", "Permanently erase the text of transfers, holds and accounts",
		"This erases the reference, value date and metadata. Amounts, accounts and ids are kept, and account "+
			"names cannot be erased.\n\n"+
			"Specify either ids or --account, which also erases the account's own metadata. A transfer that was refused immediately appears in no statement, so "+
			"--account does not cover it: erase it by id.\n\n"+
			"The text remains in the Raft logs until they are truncated, which takes up to about 128 MiB of new "+
			"entries (512 MiB with a million accounts). It also remains in earlier backups for as long as you keep "+
			"them. A bank restored from a later backup does not contain it.",
		func(ctx context.Context, args []string) error { return a.erase(ctx, args, account) })
	cmd.Args = cobra.ArbitraryArgs
	cmd.Example = "  raftbank erase order-4711:1 booking-12\n  raftbank erase --account user-42:eur"
	cmd.Flags().StringVar(&account, "account", "", "erase the metadata of `ACCOUNT` and the text of every operation in its statement")
	return cmd
}

func (a *App) erase(ctx context.Context, words []string, account string) error {
	if (len(words) == 0) == (account == "") {
		return exit.Usagef("specify either the ids to erase or --account ACCOUNT")
	}
	ids := make([][2]client.ID, len(words)) // a text names a transfer, or a hold
	for i, word := range words {
		for j, kind := range []string{"transfer", "hold"} {
			var err error
			if ids[i][j], err = a.knownID(kind, word); err != nil {
				return err
			}
		}
	}
	var v report.Erased
	var err error
	v.Erased, err = ask(ctx, a, func(c bank) (n int, err error) {
		if account != "" {
			number, err := find(ctx, c, account)
			if err == nil {
				v.AccountMetadata, err = c.EraseMetadata(ctx, number)
			}
			if err != nil {
				return 0, err
			}
			return eraseStatement(ctx, c, number)
		}
		var all []client.ID
		for _, pair := range ids {
			all = append(all, slices.Compact(pair[:])...)
		}
		unknown, err := c.EraseText(ctx, all...)
		if err != nil {
			return 0, err
		}
		for i, pair := range ids {
			if slices.Contains(unknown, pair[0]) && slices.Contains(unknown, pair[1]) {
				err = exit.Errorf(client.CodeRefused, "there is no transfer or hold %s", words[i])
				continue
			}
			n++
		}
		return n, err
	})
	return a.answer(&v, &v.Error, err, func(w io.Writer) {
		if a.Format != output.Table {
			a.grid(w, "#erased", "", [][]string{{fmt.Sprint(v.Erased)}})
		} else if v.Erased > 0 || err == nil {
			_, _ = fmt.Fprintf(w, "erased the text of %s\n", human.Plural(v.Erased, "operation"))
		}
		if a.Format == output.Table && v.AccountMetadata {
			_, _ = fmt.Fprintf(w, "erased the metadata of %s\n", account)
		}
	})
}

// eraseStatement erases the text of all that stands in an account's statement.
func eraseStatement(ctx context.Context, c bank, account client.Account) (n int, err error) {
	seen := map[client.ID]bool{}
	for o := (client.HistoryOptions{Limit: client.MaxHistoryLines}); err == nil; {
		page, failed := c.History(ctx, account, o)
		if failed != nil {
			return n, failed
		}
		var ids []client.ID
		for i := range page.Lines {
			if id, bad := client.ParseID(page.Lines[i].ID); bad == nil && !seen[id] {
				seen[id] = true
				ids = append(ids, id)
			}
		}
		if _, err = c.EraseText(ctx, ids...); err == nil {
			n += len(ids)
		}
		if o.Cursor = page.Next; o.Cursor == "" {
			break
		}
	}
	return n, err
}
