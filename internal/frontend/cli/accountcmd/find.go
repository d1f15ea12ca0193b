package accountcmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/safetext"
)

// findFlags are the flags of find that must be converted before they go into the query.
type findFlags struct {
	account, from, to         string
	metadata                  []string
	holds, transfers, related bool
	amounts                   typedAmounts
}

// NewFindCmd builds the command find.
func NewFindCmd(a *app.App) *cobra.Command {
	var q client.SearchQuery
	var flags findFlags
	var cmd *cobra.Command
	cmd = a.NewCommand("find [WORDS]", "Find payments by reference, metadata, id, account, amount or time",
		"Lists the payments of all clusters that have every word in their reference, their metadata values or the id "+
			"that they were sent with, newest first. Only whole words match; case, accents and punctuation are ignored. "+
			"Words that are joined by punctuation, as in an e-mail address, must be adjacent and in order. "+
			"Without words or flags, it lists the newest payments of the bank.\n\n"+
			"Erased text is not found, and refused transfers only with --declined --transfers. Plain, CSV and xlsx output has all results unless --limit is set. "+
			"If there are more results, the command for the next page is printed on stderr.\n\n"+
			incompleteHelp,
		func(ctx context.Context, args []string) error {
			q.Text = strings.Join(args, " ")
			if a.ExportsAll(cmd) {
				q.Limit = allRows
			}
			flags.amounts = typedAmountsOf(cmd)
			flags.holds = flags.holds || q.Declined && !flags.transfers
			return runFind(ctx, a, cmd, q, &flags)
		})
	cmd.Args = cobra.ArbitraryArgs
	cmd.Example = "  raftbank find 4711\n  raftbank find --metadata order=4711 --related\n  raftbank find book --account mia:eur --from 2026-12-01 -o csv\n" +
		"  raftbank find --amount 12.50 --account mia:eur\n  raftbank find --net 38.83 --account shop:eur\n" +
		"  raftbank find --declined --account mia:eur\n  raftbank find --declined --transfers --account mia:eur"
	f := cmd.Flags()
	f.StringVar(&q.Reference, "reference", "", "only payments with these `WORDS` in their reference")
	f.StringArrayVar(&flags.metadata, "metadata", nil, "only payments with exactly this `KEY=VALUE` in their metadata; may be repeated")
	f.StringVar(&flags.account, "account", "", "only payments from or to this `ACCOUNT`")
	f.StringVar(&q.Owner, "owner", "", "only what this `OWNER` sees: the payments of its accounts")
	f.String("amount", "", "only payments of this `AMOUNT`, such as 12.50, in one part or in all; needs --account, --owner, --from or --effective-from")
	f.String("net", "", "only payments that raise or lower the balance of --account by this `AMOUNT`, as on its statement; with only --owner, the sum of that owner's balances")
	f.StringVar((*string)(&q.Currency), "currency", "", "currency `CODE` of --amount and --net; needed unless --account is a customer's, or --owner has only one currency")
	f.StringVar(&q.Actor, "actor", "", "only payments made by or via the token or user with this `NAME`")
	f.StringVar(&q.Hold, "hold", "", "only the captures of the hold with this `ID`")
	f.StringVar(&q.RefundOf, "refund-of", "", "only the refunds of the payment with this `ID`")
	f.StringVar(&flags.from, "from", "", "omit payments before `TIME`, such as 2026-12-01 or 2026-12-01T18:00:00Z")
	f.StringVar(&flags.to, "to", "", "omit payments from `TIME` on; a date includes the whole day")
	effectiveFlags(f, &q.EffectiveFrom, &q.EffectiveTo)
	f.BoolVar(&flags.holds, "holds", false, "find holds instead of payments")
	f.BoolVar(&flags.transfers, "transfers", false, "with --declined, find declined transfers instead of holds")
	f.BoolVar(&q.Declined, "declined", false, "find declined holds, or with --transfers declined transfers, with their reasons; --account and --owner then select the payer")
	f.BoolVar(&flags.related, "related", false, "add the refunds of each payment and the captures of each hold, in table or JSON output")
	f.IntVar(&q.Limit, "limit", client.DefaultSearchLimit, "show the newest `N` results (default: all in plain, CSV and xlsx output, otherwise 50)")
	cmd.Flag("limit").DefValue = "0" // hides the default, which the usage text explains
	f.StringVar(&q.Cursor, "cursor", "", "continue from the `CURSOR` printed with the previous page")
	allowPartialFlag(f, &q.AllowPartial)
	return hintBeforeFounding(a, cmd, datedSearch)
}

// completeSearch adds the flags to a query, except for the account and the amounts. Error: usage.
func completeSearch(a *app.App, q *client.SearchQuery, f *findFlags) (err error) {
	if q.Limit <= 0 {
		return exit.Usagef("--limit must be positive: %d", q.Limit)
	}
	if f.holds && f.transfers {
		return exit.Usagef("--holds cannot be combined with --transfers: they are separate lists")
	}
	if f.related && a.Format != output.Table && !a.Format.IsJSON() {
		return exit.Usagef("--related needs -o table or -o json; to export captures or refunds, use --hold or --refund-of")
	}
	if err := checkPartial(a, q.AllowPartial); err != nil {
		return err
	}
	if q.Metadata, err = metadataFilter(f.metadata); err != nil {
		return err
	}
	q.From, q.To, err = a.ParsePeriod(f.from, f.to)
	return err
}

// runFind prints the results of a search.
func runFind(ctx context.Context, a *app.App, cmd *cobra.Command, q client.SearchQuery, flags *findFlags) error {
	v := report.Found{Results: []report.FoundItem{}}
	if err := completeSearch(a, &q, flags); err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	return a.Export(ctx, &v, &v.Error, func(c app.Backend, e *app.Export) (err error) {
		if flags.account != "" {
			if q.Account, err = a.AccountOf(ctx, c, flags.account); err != nil {
				return err
			}
		}
		if err = flags.amounts.addTo(ctx, a, c, &q); err != nil {
			return err
		}
		wanted, printed, columns := q.Limit, 0, foundColumns(a, flags.holds, q.Declined)
		allowPartial := q.AllowPartial
		period := commitPeriod{from: q.From, to: q.To}
		for ; !e.Begun || v.Next != "" && printed < wanted && e.Err == nil; q.Cursor = v.Next {
			q.Limit = min(wanted-printed, client.MaxSearchLimit)
			page, err := findPage(ctx, a, c, q, flags)
			if err != nil && page.Incomplete() == nil {
				return err
			}
			q.AllowPartial = q.AllowPartial || err != nil // the later pages need not wait again
			if !e.Begun {
				e.BeginWith(&v, "results", columns.String(), "")
			}
			for i := range page.Items {
				printFound(a, e, columns, &page.Items[i])
				period.add(page.Items[i].EffectiveDate)
			}
			v.Next, printed = page.Next, printed+len(page.Items)
			v.Coverage = bank.MergeCoverage(v.Coverage, page.Coverage)
		}
		e.EndTable()
		if printed == 0 {
			warnOfUnknownOwner(ctx, a, c, q.Owner)
		}
		err = partialError(a, v.Coverage, allowPartial)
		switch {
		case a.Format.IsJSON() || e.Err != nil:
		case v.Next != "":
			again := givenFlags(cmd, "holds", "transfers", "declined", "related", "limit", "allow-partial", "output")
			a.Notef("older results: %s", a.Command("find --cursor %s%s", v.Next, again))
		case printed == 0 && v.Incomplete() == nil:
			a.Notef("nothing matches")
			if hint := amountHint(&q, flags.holds); hint != "" {
				a.Notef("%s", hint)
			}
		}
		if q.Declined && flags.holds && a.Format == output.Table && e.Err == nil {
			a.Notef("this lists only holds; to list declined transfers, use --declined --transfers")
		}
		if v.Incomplete() != nil || e.Err != nil {
			return err
		}
		if !flags.holds && !q.Declined && q.EffectiveFrom == "" && q.EffectiveTo == "" {
			period.hintAtEffectiveDates(a, cmd, datedSearch, printed == 0)
		}
		suggestRelated(ctx, a, c, q, flags, printed > 0)
		return nil
	})
}

// warnOfUnknownOwner explains an empty result if --owner names an owner without accounts.
func warnOfUnknownOwner(ctx context.Context, a *app.App, c app.Backend, owner string) {
	if owner == "" {
		return
	}
	if accounts, next, err := app.AccountsOf(c).List(ctx, client.AccountQuery{Owner: owner, Limit: 1}); err == nil && len(accounts) == 0 && next == "" {
		a.Tellf("warning: the owner %s has no accounts. To see all accounts, run: raftbank account list", owner)
	}
}

// suggestRelated says how to see the rest of an order after a search by its text. Captures and refunds
// have their own text, and holds are a list of their own.
func suggestRelated(ctx context.Context, a *app.App, c app.Backend, q client.SearchQuery, flags *findFlags, found bool) {
	if a.Format != output.Table || q.Text == "" && q.Reference == "" && len(q.Metadata) == 0 || q.Hold != "" || q.RefundOf != "" {
		return
	}
	if found && !flags.related && !q.Declined {
		a.Notef("to see captures and refunds too, add --related")
	}
	q.Limit, q.Cursor = 1, ""
	q.AllowPartial = true // a hint is not worth a wait
	if !flags.holds && !q.Declined {
		if page, err := bank.New(c, nil).SearchHolds(ctx, app.Operator, bank.Search{SearchQuery: q}); err == nil && len(page.Items) > 0 {
			a.Notef("a hold matches; to see it with its captures, add --holds --related")
		}
	}
	if !found && !flags.holds && !q.Declined {
		q.Declined = true
		if page, err := bank.New(c, nil).Search(ctx, app.Operator, bank.Search{SearchQuery: q}); err == nil && len(page.Items) > 0 {
			a.Notef("a declined transfer matches; to see it, add --declined --transfers")
		}
	}
}

// searchResult is a payment or a hold.
type searchResult struct {
	report.FoundItem
	rows []lists.Row // for an export
}

// findPage reads a page of payments or holds.
func findPage(ctx context.Context, a *app.App, c app.Backend, q client.SearchQuery, flags *findFlags) (bank.Found[searchResult], error) {
	b, format, search := bank.New(c, nil), a.ListFormat(), bank.Search{SearchQuery: q, Related: flags.related}
	if flags.holds {
		page, err := b.SearchHolds(ctx, app.Operator, search)
		return convertPage(page, func(h *bank.Hold) searchResult {
			return searchResult{report.FoundHold(h), []lists.Row{format.Hold(h)}}
		}), err
	}
	page, err := b.Search(ctx, app.Operator, search)
	if errors.Is(err, client.ErrPaymentAmbiguous) {
		err = exit.Errorf(client.CodeRefused, "%v with --account ACCOUNT", err)
	}
	return convertPage(page, func(p *bank.Payment) searchResult {
		return searchResult{report.FoundPayment(p), format.PaymentParts(p)}
	}), err
}

func convertPage[T any](page bank.Found[T], convert func(*T) searchResult) bank.Found[searchResult] {
	out := bank.Found[searchResult]{Next: page.Next, Coverage: page.Coverage}
	for i := range page.Items {
		out.Items = append(out.Items, convert(&page.Items[i]))
	}
	return out
}

func foundColumns(a *app.App, holds, declined bool) lists.Columns {
	switch {
	case a.Format == output.Table:
		return strings.Fields("time effective_date from to #amount .currency status reference id actor")
	case declined && holds:
		return lists.DeclinedHolds.Command
	case declined:
		return lists.DeclinedTransfers.Command
	case holds:
		return lists.FoundHolds.Command
	}
	return lists.Payments.Command
}

// printFound prints one row for each part of a result.
func printFound(a *app.App, e *app.Export, columns lists.Columns, f *searchResult) {
	switch {
	case a.Format.IsJSON():
		e.Item(&f.FoundItem)
	case a.Format == output.Table:
		foundLines(a, e, &f.FoundItem)
	default:
		for _, row := range f.rows {
			e.Row(columns.Cells(row))
		}
	}
}

// foundLines prints a result in the table format, followed by its captures and refunds.
func foundLines(a *app.App, e *app.Export, f *report.FoundItem) {
	for i, p := range f.Parts {
		at, amount := "", a.Decimals(cmp.Or(f.Requested, p.Amount), client.Currency(p.Currency))
		switch {
		case i > 0:
			e.Row([]string{"", "", p.From, p.To, amount, p.Currency, "", "", "", ""})
		default:
			if !f.Time.IsZero() {
				at = f.Time.Local().Format(time.DateTime)
			}
			status := cmp.Or(f.EndedBy, f.Status)
			if f.Reason != "" {
				status += ": " + string(f.Reason)
			}
			if f.ReasonAccount != "" {
				status += " (" + f.ReasonAccount + ")"
			}
			if status == string(client.Committed) { // the usual case needs no word
				status = ""
				if f.RefundOf != "" {
					status = "refund"
				} else if f.Hold != "" {
					status = "capture"
				}
			}
			e.Row([]string{at, f.EffectiveDate, p.From, p.To, amount, p.Currency, output.WithMarks(status, f.Overdraw, f.Forced), safetext.Escape(f.Reference), f.ID, f.Actor.String()})
		}
	}
	if len(f.Parts) > 1 {
		for _, m := range f.Total {
			e.Row([]string{"", "", "", "total", a.Decimals(m.Amount.String(), m.Currency), string(m.Currency), "", "", "", ""})
		}
	}
	for _, related := range slices.Concat(f.Captures, f.Refunds) {
		foundLines(a, e, &related)
	}
	if f.MoreCaptures != "" {
		a.Notef("older captures: %s", a.Command("find --cursor %s --related", f.MoreCaptures))
	}
}
