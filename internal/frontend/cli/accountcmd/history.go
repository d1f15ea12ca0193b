package accountcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// NewHistoryCmd builds the command history.
func NewHistoryCmd(a *app.App) *cobra.Command {
	var o client.HistoryOptions
	var from, to, code, knownAt string
	var cmd *cobra.Command
	cmd = a.NewCommand("history ACCOUNT", "Show an account's statement, newest first",
		"Each line shows the running balance. A transfer within one cluster is a single line with the result "+
			"\"posted\". A transfer between clusters is first \"reserved\" (outgoing) or \"announced\" (incoming), and then "+
			"\"posted\", or \"released\" if it was aborted. A hold appears as \"held\", and as \"hold_ended\" when the "+
			"remainder becomes available again. The account's first line is \"opening\".\n\n"+
			"The table format shows each finished transfer once, and the amounts of holds under result; the other formats include every line. In plain and "+
			"CSV output, money that has not moved is in the pending column, so the amount column adds up to the "+
			"balance.\n\n"+
			"With --from or --to, payments are selected and sorted by their commit times, and the opening balance plus "+
			"their amounts is the closing balance.\n\n"+
			"A transfer that this account's cluster refused does not appear in its statement. To see those, "+
			"run \"raftbank find --declined --transfers --account ACCOUNT\". Without --transfers, it lists declined holds.\n\n"+
			"If there are older lines, the command for the next page is printed on stderr. All pages show the "+
			"statement as it was when the first page was read.\n\n"+
			"With --effective-from, --effective-to or --known-at, payments are selected and sorted by the day on which they "+
			"count in the books, and only the lines that moved money are listed.\n\n"+
			"A company account such as @fees has one statement for each currency, which covers the whole bank and lists "+
			"the lines that moved money. Choose it with --currency if the account has several. With --cluster, the statement "+
			"has all lines of that cluster's share instead.",
		func(ctx context.Context, _ []string) (err error) {
			if o.From, o.To, err = a.ParsePeriod(from, to); err != nil {
				return err
			}
			if o.Effective, err = withKnownAt(a, o.Effective, knownAt); err != nil {
				return err
			}
			if a.ExportsAll(cmd) || (from != "" || o.Effective.From != "") && !cmd.Flags().Changed("limit") {
				o.Limit = allRows
			}
			o.Currency = client.Currency(code)
			return runHistory(ctx, a, cmd, o)
		})
	cmd.Example = "  raftbank history 17 --limit 100\n  raftbank history user-42:eur --from 2026-12-01 --to 2026-12-31 -o csv\n" +
		"  raftbank history \"@vat\" --effective-from 2026-11-01 --effective-to 2026-11-30"
	f := cmd.Flags()
	f.IntVar(&o.Limit, "limit", client.DefaultHistoryLines, "show the newest `N` lines (default: all with --from or --effective-from and in plain, CSV and xlsx output, otherwise 50)")
	cmd.Flag("limit").DefValue = "0" // hides the default, which the usage text explains
	f.StringVar(&o.Cursor, "cursor", "", "continue from the `CURSOR` printed with the previous page")
	f.BoolVar(&o.Stale, "stale", false, "read from any replica, and report how far behind it is")
	f.IntVar(&o.Server, "server", 0, "read from server `N`, and report how far behind it is")
	f.BoolVar(&o.Posted, "posted", false, "show only the posted lines and the opening, without holds and pending transfers")
	f.StringVar(&from, "from", "", "omit lines before `TIME`, such as 2026-12-01 or 2026-12-01T18:00:00Z")
	f.StringVar(&to, "to", "", "omit lines from `TIME` on; a date includes the whole day")
	effectiveFlags(f, &o.Effective.From, &o.Effective.To)
	knownAtFlag(f, &knownAt)
	f.IntVar(&o.Cluster, "cluster", 0, "for a company account, show only its share on cluster `N`")
	f.StringVar(&code, "currency", "", "for a company account, show its statement in currency `CODE`")
	return hintBeforeFounding(a, cmd, datedStatement)
}

// givenFlags formats those of the named flags that were set, such as " --limit 5 --stale", for the
// command that prints the next page.
func givenFlags(cmd *cobra.Command, names ...string) (given string) {
	for _, name := range names {
		if f := cmd.Flag(name); f != nil && f.Changed {
			given += " --" + name
			if f.NoOptDefVal == "" {
				given += " " + cmdline.Word(f.Value.String())
			}
		}
	}
	return given
}

// runHistory prints the statement of the account that cmd names.
func runHistory(ctx context.Context, a *app.App, cmd *cobra.Command, o client.HistoryOptions) error {
	word := cmd.Flags().Arg(0)
	v := client.History{Account: word}
	var err error
	switch {
	case o.Limit <= 0:
		err = exit.Usagef("--limit must be positive: %d", o.Limit)
	case o.Server != 0:
		err = a.KnownServer(ctx, o.Server)
	}
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	return a.Export(ctx, &v, &v.Error, func(c app.Backend, e *app.Export) error {
		s := &statement{Export: e, word: word, head: &v, period: commitPeriod{from: o.From, to: o.To}}
		err := exportStatement(ctx, a, c, s, o)
		if errors.Is(err, client.ErrCurrencyNeeded) {
			return exit.Usagef("%s with --currency", exit.From(err).Err.Message)
		}
		if end := exit.From(err); end != nil && end.Code == exit.Unavailable && !e.Begun && !o.Stale && o.Server == 0 && end.Err.Hint == "" && o.Effective == (client.Period{}) {
			words := cmdline.Word(word)
			if app.IsCompanyName(word) {
				words += " --cluster " + fmt.Sprint(cmp.Or(o.Cluster, end.Err.Shard, 1))
			}
			return end.Hint("to read possibly stale data from a replica, run: raftbank history %s --stale", words)
		}
		e.EndTable()
		if a.Format == output.Table && v.OpeningBalance != "" && e.Err == nil {
			code := client.Currency(v.Currency)
			a.Notef("opening balance %s, closing balance %s", a.Money(v.OpeningBalance, code), a.Money(v.ClosingBalance, code))
		}
		if err == nil && e.Err == nil {
			s.period.hintAtEffectiveDates(a, cmd, datedStatement, s.rows == 0)
		}
		if v.Provisional && !o.To.IsZero() && !a.Format.IsJSON() {
			a.Notef(provisionalNote)
		}
		if e.Begun && v.Next != "" && !a.Format.IsJSON() && e.Err == nil {
			flags := givenFlags(cmd, "from", "to", "effective-from", "effective-to", "cluster", "currency", "server", "stale", "limit", "output")
			a.Notef("older lines: %s", a.Command("history %s --cursor %s%s", cmdline.Word(word), v.Next, flags))
		}
		return err
	})
}

// statement is a statement that is being printed.
type statement struct {
	*app.Export
	word   string          // the account, as the user typed it
	head   *client.History // the first page without its lines, and with the latest cursor
	rows   int             // how many were printed; the table has fewer rows than the statement has lines
	period commitPeriod    // with the effective dates of the posted lines
	// shown has the ids in the table format, which shows each transfer once. It has two generations,
	// so that it stays small; the lines of one transfer are close together.
	shown [2]map[string]bool
}

// shownIDsMax is the size of one generation of statement.shown.
const shownIDsMax = 100_000

// exportStatement reads and prints pages until it has o.Limit rows.
func exportStatement(ctx context.Context, a *app.App, c app.Backend, s *statement, o client.HistoryOptions) error {
	account, err := a.AccountOf(ctx, c, s.word)
	if err != nil {
		return err
	}
	if !account.OfBank() && (o.Cluster != 0 || o.Currency != "") {
		return exit.Usagef("%s is a customer account: --cluster and --currency apply only to company accounts", s.word)
	}
	for wanted := o.Limit; ; o.Cursor = s.head.Next {
		o.Limit = min(wanted-s.rows, client.MaxHistoryLines)
		page, err := app.AccountsOf(c).Statement(ctx, account, o)
		if !s.Begun {
			*s.head = page.Head
			s.head.Account = cmp.Or(page.Head.Account, s.word)
		}
		if err != nil {
			return err
		}
		if !s.Begun {
			s.printHeader()
		}
		for i := range page.Entries {
			entry := &page.Entries[i]
			entry.Counterparty = cmp.Or(lists.Counterparties(page.Name, entry.Parts), entry.Counterparty)
			s.add(entry)
		}
		s.advance(&page)
		if page.Head.Error != nil { // the page broke off
			return page.Head.Error
		}
		if page.Next == "" || s.Err != nil {
			return nil
		}
		if s.rows >= wanted {
			s.skipRepeated(ctx, c, account, o)
			return nil
		}
	}
}

// advance records that a page has been read.
func (s *statement) advance(page *bank.Statement) {
	s.head.Next = page.Next
	s.head.OpeningBalance, s.head.ClosingBalance = page.OpeningBalance, page.ClosingBalance
}

// skipRepeated moves the cursor of a full table past the next lines, as long as their transfers are in
// the table. The next page would otherwise begin by showing a finished transfer as reserved. The table
// is already complete, so a failure only leaves the cursor where it is.
func (s *statement) skipRepeated(ctx context.Context, c app.Backend, account client.Account, o client.HistoryOptions) {
	o.Limit = 1
	for s.App.Format == output.Table && s.head.Next != "" {
		o.Cursor = s.head.Next
		page, err := app.AccountsOf(c).Statement(ctx, account, o)
		if err != nil || len(page.Entries) != 1 || !s.repeats(&page.Entries[0]) {
			return
		}
		s.advance(&page)
	}
}

// add prints a line, unless the table already has its transfer.
func (s *statement) add(l *bank.Entry) {
	if s.repeats(l) {
		return
	}
	s.printLine(l)
	s.rows++
	if l.Result == client.LinePosted {
		s.period.add(l.EffectiveDate)
	}
}

// FreshText says which server answered a stale read, and how far behind it was.
func FreshText(f api.Freshness) string {
	return fmt.Sprintf("stale read from server %d (%s) at index %d, %d behind the most up-to-date of %s that answered",
		f.Server, f.Role, f.Applied, f.Behind, human.Plural(f.Heard, "replica"))
}

func (s *statement) printHeader() {
	names := lists.Statement.Command.String()
	if s.App.Format == output.Table {
		names = "time effective_date with #amount #balance result reference id actor"
	}
	s.BeginWith(s.head, "lines", names, "id")
	if !s.head.Strong && !s.App.Format.IsJSON() {
		s.App.Notef("%s", FreshText(s.head.Freshness))
	}
}

func (s *statement) printLine(l *bank.Entry) {
	a := s.App
	if a.Format.IsJSON() {
		stored := l.HistoryLine
		stored.ID, stored.Counterparty = l.Key, l.Counterparty
		s.Item(struct {
			*client.HistoryLine
			CommittedAt time.Time `json:"committed_at,omitzero"`
			UUID        string    `json:"uuid,omitempty"` // the key as a UUID, unless a text id is stored
		}{&stored, l.CommittedAt, l.UUID})
		return
	}
	if a.Format != output.Table {
		s.Row(lists.Statement.Command.Cells(a.ListFormat().Entry(l, s.head.Currency)))
		return
	}
	money := func(n string) string { return a.Decimals(n, client.Currency(s.head.Currency)) }
	amount := money(l.Amount)
	holdChange := holdLineText(l, strings.TrimPrefix(amount, "-"))
	if holdChange == "" {
		s.markShown(l.Key)
	}
	with, result := l.Counterparty, l.Result
	switch l.Result {
	case client.LineOpening:
		with, result, amount = "opening", "", ""
	case client.LineHeld, client.LineHoldAdjusted, client.LineHoldLowered, client.LineHoldEnded:
		amount, result = "", holdChange
	case client.LinePosted:
		result = ""
		if l.RefundOf != "" {
			result = "refund"
		}
	case client.LineReleased:
		result = human.Words(l.Reason) + ", nothing moved"
	}
	s.Row([]string{a.ClockText(cmp.Or(l.HistoryLine.CommitNs, l.HistoryLine.TimeNs)), l.EffectiveDate, with, amount, money(l.Balance), output.WithMarks(result, l.Overdraw, l.Forced), l.Reference, l.ID, l.Actor.String()})
}

// repeats reports whether a line is an earlier step of a transfer that the table has.
func (s *statement) repeats(l *bank.Entry) bool {
	changesHold := holdLineText(l, "") != ""
	return !changesHold && l.Key != "" && (s.shown[0][l.Key] || s.shown[1][l.Key])
}

// markShown records that the table has a transfer.
func (s *statement) markShown(key string) {
	if len(s.shown[0])%shownIDsMax == 0 {
		s.shown[0], s.shown[1] = map[string]bool{}, s.shown[0]
	}
	s.shown[0][key] = true
}

// holdLineText says what a line did to a hold, given its amount without a sign, or returns "" for
// any other line. In the column of payments, that amount would look like money that has moved.
func holdLineText(l *bank.Entry, amount string) string {
	switch l.Result {
	case client.LineHeld:
		return "held " + amount
	case client.LineHoldAdjusted:
		if strings.HasPrefix(l.Amount, "-") {
			return "hold increased by " + amount
		}
		return "hold decreased by " + amount
	case client.LineHoldLowered:
		return "hold lowered by " + amount
	case client.LineHoldEnded:
		if l.Amount == "0" {
			return "hold ended"
		}
		return "hold ended, " + amount + " freed"
	}
	return ""
}

// allRows is the limit of a list that is to be complete.
const allRows = math.MaxInt
