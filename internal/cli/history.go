package cli

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
)

func newHistoryCmd(a *App) *cobra.Command {
	var o client.HistoryOptions
	var from, to, code string
	var cmd *cobra.Command
	cmd = a.newCommand("history ACCOUNT", "Show an account's statement, newest first",
		"Each line shows the running balance. A transfer within one cluster is a single line with the result "+
			"\"posted\". A transfer between clusters is first \"reserved\" (outgoing) or \"announced\" (incoming), and then "+
			"\"posted\", or \"released\" if it was aborted. A hold appears as \"held\", and as \"hold_ended\" when the "+
			"remainder becomes available again. The account's first line is \"opening\".\n\n"+
			"The table format shows each finished transfer once; the other formats include every line. In plain and "+
			"CSV output, money that has not moved is in the pending column, so the amount column adds up to the "+
			"balance.\n\n"+
			"Refused transfers do not appear in a statement. To see them, run \"raftbank datastore --account ACCOUNT\".\n\n"+
			"If there are older lines, the command for the next page is printed on stderr. All pages show the "+
			"statement as it was when the first page was read.\n\n"+
			"A bank-owned account such as @fees has a separate statement for each cluster and currency. Select one "+
			"with --cluster and --currency.",
		func(ctx context.Context, args []string) (err error) {
			if from != "" {
				o.From, err = parseStart(from)
			}
			if to != "" && err == nil {
				o.To, err = parseEnd(to)
			}
			if err != nil {
				return err
			}
			if from != "" && !cmd.Flags().Changed("limit") {
				o.Limit = wholePeriod
			}
			o.Currency = client.Currency(code)
			return a.runHistory(ctx, args[0], o, givenFlags(cmd, "from", "to", "cluster", "currency", "server", "stale", "limit", "output"))
		})
	cmd.Example = "  raftbank history 17 --limit 100\n  raftbank history user-42:eur --from 2026-12-01 --to 2026-12-31 -o csv"
	f := cmd.Flags()
	f.IntVar(&o.Limit, "limit", client.DefaultHistoryLines, "show the newest `N` lines; with --from, all lines unless this flag is set")
	f.StringVar(&o.Cursor, "cursor", "", "continue from the `CURSOR` printed with the previous page")
	f.BoolVar(&o.Stale, "stale", false, "read from any replica, and report how far behind it is")
	f.IntVar(&o.Server, "server", 0, "read from server `N`, and report how far behind it is")
	f.StringVar(&from, "from", "", "omit lines before `TIME`, such as 2026-12-01 or 2026-12-01T18:00:00Z")
	f.StringVar(&to, "to", "", "omit lines after `TIME`; a date includes the whole day")
	f.IntVar(&o.Cluster, "cluster", 0, "for a bank-owned account, show its share on cluster `N`")
	f.StringVar(&code, "currency", "", "for a bank-owned account, show its share in currency `CODE`")
	return cmd
}

// givenFlags returns those flags that a command was given, for the one that goes on.
func givenFlags(cmd *cobra.Command, names ...string) (given string) {
	for _, name := range names {
		if f := cmd.Flag(name); f != nil && f.Changed {
			given += " --" + name
			if f.NoOptDefVal == "" {
				given += " " + shellWord(f.Value.String())
			}
		}
	}
	return given
}

// wholePeriod is the limit of a statement that is to have all lines of its time.
const wholePeriod = math.MaxInt

// runHistory prints a page of an account's statement.
func (a *App) runHistory(ctx context.Context, word string, o client.HistoryOptions, period string) error {
	var v client.History
	var err error
	v.Account = word
	switch {
	case o.Limit <= 0:
		err = usageError("--limit must be positive: %d", o.Limit)
	case o.Server != 0:
		err = knownServer(a.Topology, o.Server)
	}
	if err == nil {
		v, err = ask(ctx, a, func(c bank) (client.History, error) { return a.statement(ctx, c, word, o) })
	}
	if err != nil {
		e := asExit(err)
		if e.code == exitUnavailable && !o.Stale && o.Server == 0 && e.err.Hint == "" {
			e = e.hint("to read possibly stale data from a replica, run: raftbank history %s --stale", word)
		}
		return a.answer(&v, &v.Error, e, nil)
	}
	if v.Error != nil { // it broke off
		err = v.Error
	}
	return a.answer(&v, &v.Error, err, func(w io.Writer) { a.historyTable(w, v, word, period) })
}

// statement reads as many lines as were asked for, and puts names in place of numbers.
func (a *App) statement(ctx context.Context, c bank, word string, o client.HistoryOptions) (client.History, error) {
	account, err := a.accountOf(ctx, c, word)
	if err != nil {
		return client.History{Account: word}, err
	}
	if !account.OfBank() && (o.Cluster != 0 || o.Currency != "") {
		return client.History{Account: word}, usageError("%s is a customer account: --cluster and --currency apply only to bank-owned accounts", word)
	}
	limit := o.Limit
	o.Limit = min(limit, client.MaxHistoryLines)
	v, err := c.History(ctx, account, o)
	for err == nil && v.Error == nil && v.Next != "" && len(v.Lines) < limit { // there is more than a page, or it looks for old lines
		o.Cursor, o.Limit = v.Next, min(limit-len(v.Lines), client.MaxHistoryLines)
		var more client.History
		more, err = c.History(ctx, account, o)
		more.Lines = append(v.Lines, more.Lines...)
		v = more
	}
	var others []client.Account
	for i := range v.Lines {
		others = append(others, counterparties(account, &v.Lines[i])...)
	}
	names := c.Names(ctx, others...)
	for i := range v.Lines {
		var all []string
		for _, other := range counterparties(account, &v.Lines[i]) {
			all = append(all, names[other])
		}
		v.Lines[i].Counterparty = strings.Join(all, " + ")
	}
	return v, err
}

// counterparties returns who paid an account in one transfer, and whom it paid.
func counterparties(account client.Account, l *client.HistoryLine) (others []client.Account) {
	if other, err := client.ParseAccount(l.Counterparty); err == nil && len(l.Parts) == 0 { // an opening has none
		return []client.Account{other}
	}
	for _, p := range l.Parts {
		other := p.From
		if other == account {
			other = p.To
		}
		if (p.From == account || p.To == account) && !slices.Contains(others, other) {
			others = append(others, other)
		}
	}
	return others
}

// freshText says who answered a read that was not strong, and how new the answer is.
func freshText(f client.Freshness) string {
	return fmt.Sprintf("stale read from server %d (%s) at index %d, %d behind the most up-to-date of %s that answered",
		f.Server, f.Role, f.Applied, f.Behind, plural(f.Heard, "replica"))
}

func (a *App) historyTable(w io.Writer, v client.History, word, period string) {
	if !v.Strong {
		a.notef("%s", freshText(v.Freshness))
	}
	var rows [][]string
	money := func(n string) string { return a.decimals(n, client.Currency(v.Currency)) }
	if a.Format != FormatTable {
		for _, l := range v.Lines {
			note := client.ParseNote(l.Text)
			amount, pending := money(l.Amount), ""
			if l.Result != client.LinePosted && l.Result != client.LineOpening {
				amount, pending = "", amount
			}
			rows = append(rows, []string{stampText(l.TimeNs), note.SentID("", l.ID), l.Counterparty, amount, pending, l.Result, l.Reason, money(l.Balance), money(l.Available), note.Reference, note.Date})
		}
		a.grid(w, "time id >counterparty #amount #pending result reason #balance #available reference value_date", "", rows)
	} else {
		ended := map[string]bool{} // transfers whose end stands above
		for _, l := range v.Lines {
			if ended[l.ID] && l.ID != "" {
				continue
			}
			ended[l.ID] = true
			note := client.ParseNote(l.Text)
			with, result, amount := l.Counterparty, l.Result, money(l.Amount)
			switch l.Result {
			case client.LineOpening:
				with, result, amount = "opening", "", ""
			case client.LineHeld, client.LineHoldEnded:
				result = spaced(l.Result)
			case client.LinePosted:
				result = ""
			case client.LineReleased:
				result = spaced(l.Reason) + ", nothing moved"
			}
			rows = append(rows, []string{a.clockText(l.TimeNs), with, amount, money(l.Balance), result, note.Reference, note.SentID("", l.ID)})
		}
		a.grid(w, "time with #amount #balance result reference id", "id", rows)
	}
	if v.Next != "" {
		a.notef("older lines: %s", a.command("history %s --cursor %s%s", word, v.Next, period))
	}
}
