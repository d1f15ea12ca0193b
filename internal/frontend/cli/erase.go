package cli

import (
	"cmp"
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
	var statementOnly bool
	cmd := a.newCommand("erase [ID]...", "Permanently erase the text of transfers, holds and accounts",
		"This erases the reference, value date and metadata, and the text of your own id, which can be personal "+
			"data too. Statements then show the key instead of that id, and a search no longer matches parts of it. The "+
			"exact id still works for lookups and retries. Amounts and accounts are kept, and account names cannot be erased.\n\n"+
			"Specify either ids or --account. That erases the account's own metadata, the text of everything in its "+
			"statement, and the text of its refused transfers, which the other party's statement can show. To find those, "+
			"it reads all that the account's cluster has recorded since the account was opened, which takes long in a large "+
			"bank. A transfer that never reached that cluster must be erased by id.\n\n"+
			"The text remains in the Raft logs until they are truncated, which takes up to about 128 MiB of new "+
			"entries (512 MiB with a million accounts). It also remains in earlier backups for as long as you keep "+
			"them. A bank restored from a later backup does not contain it.",
		func(ctx context.Context, args []string) error { return a.erase(ctx, args, account, statementOnly) })
	cmd.Args = cobra.ArbitraryArgs
	cmd.Example = "  raftbank erase order-4711:1 booking-12\n  raftbank erase --account user-42:eur"
	cmd.Flags().StringVar(&account, "account", "", "erase the metadata of `ACCOUNT` and the text of its transfers and holds")
	cmd.Flags().BoolVar(&statementOnly, "statement-only", false, "with --account, do not search for refused transfers")
	return cmd
}

func (a *App) erase(ctx context.Context, words []string, account string, statementOnly bool) error {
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
	v.Erased, err = ask(ctx, a, func(c backend) (n int, err error) {
		if account != "" {
			number, err := find(ctx, c, account)
			if err != nil {
				return 0, err
			}
			var failed error // does not keep the transfers' text from being erased
			v.AccountMetadata, failed = c.EraseMetadata(ctx, number)
			n, err = eraseAccountText(ctx, c, number, statementOnly)
			return n, cmp.Or(failed, err)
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

// eraseAccountText erases the text of everything in an account's statement and, unless
// statementOnly is set, of the operations that its cluster refused. It returns their number.
func eraseAccountText(ctx context.Context, c backend, account client.Account, statementOnly bool) (n int, err error) {
	seen := map[client.ID]bool{}
	erase := func(keys []string) error {
		var ids []client.ID
		for _, key := range keys {
			if id, bad := client.ParseID(key); bad == nil && !seen[id] {
				seen[id] = true
				ids = append(ids, id)
			}
		}
		_, err := c.EraseText(ctx, ids...)
		if err == nil {
			n += len(ids)
		}
		return err
	}
	leader, rows := 0, client.DatastoreQuery{Account: account.String(), Limit: datastorePageRows}
	for o, more := (client.HistoryOptions{Limit: client.MaxHistoryLines}), true; more; more = o.Cursor != "" {
		page, err := c.History(ctx, account, o)
		if err != nil {
			return n, err
		}
		var keys []string
		for _, line := range page.Lines {
			if keys = append(keys, line.ID); line.Result == client.LineOpening {
				rows.From = line.Index
			}
		}
		if err := erase(keys); err != nil {
			return n, err
		}
		leader, o.Cursor = page.Server, page.Next
	}
	// Refusals are in no index, so the leader searches its history, which is known to be up to date.
	for more := !statementOnly; more; more = rows.Before != 0 {
		page, err := readPage(ctx, c, leader, rows)
		if err != nil {
			return n, exit.Errorf(client.CodeUnavailable, "the text of refused transfers may not be erased yet: %v", err).Hint("run the command again")
		}
		var keys []string
		for _, row := range page.Entries {
			if row.Outcome == "no" || row.Outcome == "aborted" {
				keys = append(keys, row.ID)
			}
		}
		if err := erase(keys); err != nil {
			return n, err
		}
		rows.Before = page.Next
	}
	return n, nil
}
