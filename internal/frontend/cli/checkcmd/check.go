package checkcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math/big"
	"time"

	"github.com/spf13/cobra"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// NewCheckCmd builds the command check.
func NewCheckCmd(a *app.App) *cobra.Command {
	const there = "raftbank check conservation"
	check := &cobra.Command{
		Use:   "check",
		Short: "Check the consistency of the whole bank",
		Args:  cobra.ArbitraryArgs,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return exit.Usagef("unknown check %q", args[0]).Hint(there)
			}
			return exit.Usagef("missing the name of the check").Hint(there)
		},
	}
	check.AddCommand(a.NewCommand("conservation", "Check that replicas agree and that no money was lost",
		"The check compares the state hashes of the replicas and verifies that, in each currency, the balances of customers and of the "+
			"company accounts add up to zero. The sums are exact only while no transfers run, so it waits up to 10 seconds for the "+
			"bank to be idle. Use raftbank audit to check the sums under load.\n\n"+
			"Exit codes: 0 the check passed, 4 the bank was not idle or a cluster has no majority, 7 a violation was found.",
		func(ctx context.Context, _ []string) error { return runCheck(ctx, a) }))
	check.AddCommand(newCheckIDsCmd(a), newCheckStorageCmd(a))
	return check
}

// NewAuditCmd builds the command audit.
func NewAuditCmd(a *app.App) *cobra.Command {
	var books, at string
	var wait time.Duration
	cmd := a.NewCommand("audit", "Add up all balances at one instant, while transfers run",
		"An audit takes a consistent snapshot (a cut) of all clusters and verifies that the balances in each currency add up to zero. "+
			"Transfers keep running, but their replies are delayed by about one round trip. Money that was moving between clusters "+
			"at the cut is included in the total and also shown separately.\n\n"+
			"With --at, the audit adds up the bank as it was at a past time, and delays nothing. It first waits until that time is "+
			"final on every cluster, and names the cluster that it is waiting for. The result then never changes.\n\n"+
			"Exit codes: 0 the totals are correct, 4 no snapshot could be taken or the time did not become final, 7 a total is wrong.",
		func(ctx context.Context, _ []string) error {
			if at != "" {
				return auditAt(ctx, a, at, wait, books)
			}
			return runAudit(ctx, a, books)
		})
	cmd.Example = "  raftbank audit\n  raftbank audit --at 2026-12-31 --accounts closing.csv"
	cmd.Flags().StringVar(&at, "at", "", "close the books"+app.AtUsage)
	cmd.Flags().DurationVar(&wait, "wait", api.DefaultAuditWait, "with --at, give up after waiting `DURATION` for a cluster")
	cmd.Flags().StringVar(&books, "accounts", "", "write every account's balance at the cut to a new `FILE`: a workbook if its name ends in .xlsx, otherwise CSV; with -, write CSV to stdout and the totals to stderr")
	return cmd
}

// bankTotal is the summary that check and audit print in the table format: a line for each cluster,
// then the sum and the verdict.
type bankTotal struct {
	ok              *bool // nil: not comparable; note says why
	note            string
	total, expected string
	rows            [][3]string // cluster, total, remark
	moving          string      // a sentence about the money in transit
	currency        string      // the currency of total and expected
}

// totalText prints t. It shows the expected total only after a violation, so that a healthy bank
// does not seem to have lost money.
func totalText(a *app.App, w io.Writer, t bankTotal) {
	word, verdict := t.note, ""
	switch {
	case t.ok == nil:
		t.total = "" // a partial sum would look like a loss
	case *t.ok:
		word, verdict = "none lost, none added. "+t.moving, "OK"
	default:
		word, verdict = "expected "+human.Thousands(a.Decimals(t.expected, client.Currency(t.currency))), "VIOLATION"
	}
	var rows [][]string
	for _, row := range append(t.rows, [3]string{"all", a.Decimals(t.total, client.Currency(t.currency)), word}) {
		rows = append(rows, row[:])
	}
	lines := a.Style().Lines(". #. .", rows)
	for _, line := range lines[:len(lines)-1] {
		_, _ = fmt.Fprintln(w, line)
	}
	a.Style().Spread(w, lines[len(lines)-1], verdict)
}

// checkFailure returns the error of a check or an audit, or nil. It prefixes the message of a
// violation with "VIOLATION".
func checkFailure(e *client.Error) error {
	if e == nil {
		return nil
	}
	if e.Code == client.CodeViolation {
		e.Message = "VIOLATION: " + e.Message
	}
	return e
}

// runCheck prints the conservation check.
func runCheck(ctx context.Context, a *app.App) error {
	v, err := app.Ask(ctx, a, func(c app.Backend) (opsapi.Check, error) { return c.CheckConservation(ctx) })
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	if app.IsRejected(v.Error) {
		return a.Answer(&v, &v.Error, v.Error, nil)
	}
	return a.Answer(&v, &v.Error, checkFailure(v.Error), func(w io.Writer) { checkTable(a, w, v) })
}

// checkTable prints one row per cluster in the table format, and otherwise one per replica.
func checkTable(a *app.App, w io.Writer, v opsapi.Check) {
	t := bankTotal{ok: v.OK, total: v.Total, expected: v.Expected, note: v.Note, moving: "No money is in transit."}
	t.lead(a.Topology, v.Totals)
	var rows [][]string
	for _, sh := range v.Shards {
		up := 0
		for _, s := range sh.Servers {
			row := []string{sh.Cluster, fmt.Sprint(s.Server), "down", "", "", "", "", "", ""}
			if s.Up {
				up++
				own := totalIn(a, s.Totals, t.currency)
				row = append(row[:2], "follower", fmt.Sprint(s.Applied), fmt.Sprint(s.Prepared), own.Customers, own.Bank, s.Hash.State, output.Verdict(sh.HashesOK, "yes", "no"))
				if s.Leader {
					row[2] = "leader"
				}
			}
			rows = append(rows, row)
		}
		text := output.Verdict(sh.HashesOK, replicaCountText(up)+" agree", "replicas DIFFER")
		if up == 1 && len(sh.Servers) == 1 {
			text = "one replica"
		}
		if sh.Note != "" {
			text += ". " + sh.Note
		}
		t.rows = append(t.rows, [3]string{sh.Cluster, totalIn(a, sh.Totals, t.currency).Customers, text})
	}
	if a.Format == output.Table {
		totalText(a, w, t)
		otherTotals(a, w, v.Totals, t.currency)
		if len(v.Shards) > 1 { // one cluster accepts an id only once
			a.Notef("to look for ids that have paid more than once, run: raftbank check ids")
		}
		return
	}
	a.Grid(w, "cluster >server role #applied #prepared #customers #bank hash equal", "", rows)
	for _, sh := range v.Shards {
		if sh.Note != "" {
			a.Notef("%s: %s", sh.Cluster, sh.Note)
		}
	}
}

// lead chooses the currency of the table's totals, which is normally the currency of the founding
// accounts. If the bank has no founding accounts, and their currency is unnamed and unused, lead
// chooses the first currency in totals.
func (t *bankTotal) lead(bank *shard.Topology, totals []api.Total) {
	t.currency = bank.Currency.String()
	if bank.Empty() && t.currency == "" && len(totals) > 0 && totals[0].Currency != "" {
		first := totals[0]
		t.currency, t.total, t.expected = first.Currency, first.Customers, difference("0", first.Bank)
	}
}

// difference returns a - b. A number that is missing counts as zero.
func difference(a, b string) string {
	var x, y big.Int
	x.SetString(cmp.Or(a, "0"), 10)
	y.SetString(cmp.Or(b, "0"), 10)
	return x.Sub(&x, &y).String()
}

// totalIn returns the total in one currency, with decimal amounts.
func totalIn(a *app.App, totals []api.Total, currency string) api.Total {
	for _, t := range totals {
		if t.Currency == currency {
			t.Customers, t.Bank = a.Decimals(t.Customers, client.Currency(currency)), a.Decimals(t.Bank, client.Currency(currency))
			return t
		}
	}
	return api.Total{}
}

// otherTotals prints what customers hold in the currencies that the table omits. It also names the
// table's currency, leading, unless that is the currency of the founding accounts.
func otherTotals(a *app.App, w io.Writer, totals []api.Total, leading string) {
	if leading != a.Topology.Currency.String() {
		_, _ = fmt.Fprintf(w, "  these amounts are in %s\n", leading)
	}
	for _, t := range totals {
		if t.Currency != leading {
			_, _ = fmt.Fprintf(w, "  customers also hold %s, which the company accounts owe\n", a.Money(t.Customers, client.Currency(t.Currency)))
		}
	}
}

// replicaCountText formats a number of replicas, such as "three replicas".
func replicaCountText(n int) string {
	if words := []string{"no replicas", "one replica", "two replicas", "three replicas", "four replicas", "five replicas"}; n < len(words) {
		return words[n]
	}
	return human.Plural(n, "replica")
}

// runAudit prints the total at one cut.
func runAudit(ctx context.Context, a *app.App, books string) error {
	out, err := newBook(a, books)
	if err != nil {
		return err
	}
	v, err := app.Ask(ctx, a, func(c app.Backend) (client.Audit, error) {
		v, err := c.Audit(ctx)
		if err == nil && v.OK != nil && out != nil {
			err = c.Closing(ctx, v.Epoch, out.add)
		}
		return v, err
	})
	err = cmp.Or(err, out.close(err == nil && v.OK != nil))
	if err == nil {
		err = checkFailure(v.Error)
	}
	if v.OK == nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	if books == "-" { // stdout has the accounts, so the totals go to stderr
		own := *a
		own.Out, a = a.Err, &own
	}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) { auditTable(a, w, v) })
}

// accountsIn returns how many customer accounts the clusters have in a currency. It returns "" if a
// cluster has several currencies and its server is too old to count them separately.
func accountsIn(currency string, shards ...api.ShardAudit) string {
	var n uint64
	for _, s := range shards {
		switch {
		case s.AccountsByCurrency != nil:
			n += s.AccountsByCurrency[currency]
		case len(s.Totals) > 1:
			return ""
		case len(s.Totals) == 1 && s.Totals[0].Currency == currency:
			n += s.Accounts
		}
	}
	return fmt.Sprint(n)
}

// auditTable prints one row per cluster and their sum.
func auditTable(a *app.App, w io.Writer, v client.Audit) {
	t := bankTotal{ok: v.OK, total: v.Total, expected: v.Expected, moving: "No money was in transit."}
	t.lead(a.Topology, v.Totals)
	moving := v.InFlight
	if t.currency != a.Topology.Currency.String() {
		moving = difference(v.Totals[0].In, v.Totals[0].Out)
	}
	if moving != "0" && moving != "" {
		t.moving = human.Thousands(a.Decimals(moving, client.Currency(t.currency))) + " was in transit."
	}
	var rows [][]string
	for _, s := range v.Shards {
		for _, t := range s.Totals {
			money := func(n string) string { return a.Decimals(n, client.Currency(t.Currency)) }
			rows = append(rows, []string{s.Cluster, t.Currency, accountsIn(t.Currency, s), money(t.Customers), money(t.Bank), money(t.In), money(t.Out), fmt.Sprint(s.Unfinished), fmt.Sprint(s.CutIndex)})
		}
		t.rows = append(t.rows, [3]string{s.Cluster, totalIn(a, s.Totals, t.currency).Customers, "cut at entry " + human.Count(s.CutIndex)})
	}
	if a.Format == output.Table {
		totalText(a, w, t)
		otherTotals(a, w, v.Totals, t.currency)
		took := (time.Duration(v.DurationUs) * time.Microsecond).Round(100 * time.Microsecond)
		_, _ = fmt.Fprintf(w, "  cut %d, taken in %s and %s\n", v.Epoch, took, human.Plural(v.Retries+1, "attempt"))
		return
	}
	for _, t := range v.Totals {
		money := func(n string) string { return a.Decimals(n, client.Currency(t.Currency)) }
		rows = append(rows, []string{"all", t.Currency, accountsIn(t.Currency, v.Shards...), money(t.Customers), money(t.Bank), money(t.In), money(t.Out), fmt.Sprint(v.Unfinished), ""})
	}
	a.Grid(w, "cluster currency #accounts #customers #bank #in #out #unfinished #cut", "", rows)
}

// foundingAdvice is AwaitedFounders for the bank's current status.
func foundingAdvice(ctx context.Context, c app.Backend) string {
	ctx, cancel := context.WithTimeout(ctx, app.WaitLook)
	defer cancel()
	s, _ := c.Status(ctx) // without a status, there is no advice
	return app.AwaitedFounders(s)
}
