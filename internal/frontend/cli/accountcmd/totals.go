package accountcmd

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/zonename"
)

// NewTotalsCmd builds the command totals.
func NewTotalsCmd(a *app.App) *cobra.Command {
	var q client.TotalsQuery
	var zone string
	cmd := a.NewCommand("totals", "Show the payment volume, fees, top-ups and payouts by day",
		"The volume is what customers paid to other customers, minus refunds. Fees are what customers paid to @fees, minus what it returned to them, top-ups came from "+
			"@world, and payouts went to it. Exchanges do not count. With --owner, the volume is what that owner received, "+
			"and the fees are what it paid. The table then calls the column paid \"received\".\n\n"+
			"The command also shows what customers paid to and received from company accounts, by their present types. "+
			"Those amounts include @world and @fees.\n\n"+
			"Days without any of these are left out. "+incompleteHelp,
		func(ctx context.Context, _ []string) error { return runTotals(ctx, a, q, zone) })
	cmd.Example = "  raftbank totals\n  raftbank totals --from 2026-12-01 --to 2026-12-31 --owner bookshop -o csv"
	f := cmd.Flags()
	f.StringVar(&q.From, "from", "", "the first `DATE`, such as 2026-12-01 (default: the last date)")
	f.StringVar(&q.To, "to", "", "the last `DATE` (default: today)")
	f.StringVar(&zone, "time-zone", "", "days begin at midnight in this `ZONE`, such as Europe/Berlin (default: the local one)")
	f.StringVar((*string)(&q.Interval), "interval", string(client.ByDay), "the `LENGTH` of a period: day, hour or 15m")
	f.StringVar(&q.Owner, "owner", "", "add up only the accounts of this `OWNER`")
	allowPartialFlag(f, &q.AllowPartial)
	return hintBeforeFounding(a, cmd, datedTotals)
}

func runTotals(ctx context.Context, a *app.App, q client.TotalsQuery, zone string) (err error) {
	v := report.Totals{Totals: []client.PeriodTotal{}}
	if err := checkPartial(a, q.AllowPartial); err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	q.Location = time.Local
	if zone != "" {
		if q.Location, err = zonename.Load(zone); err != nil {
			return a.Answer(&v, &v.Error, exit.Usagef("--time-zone: unknown time zone %q; use an IANA name such as Europe/Berlin", zone), nil)
		}
	} else if err = app.CheckLocalZone(a.Getenv("TZ"), time.Local); err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	got, err := app.Ask(ctx, a, func(c app.Backend) (client.PaymentTotals, error) {
		got, err := bank.New(c, nil).Totals(ctx, app.Operator, q)
		if err == nil && len(got.Totals) == 0 {
			warnOfUnknownOwner(ctx, a, c, q.Owner)
		}
		return got, err
	})
	if err != nil && got.Incomplete() == nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	v.Totals, v.Coverage = append(v.Totals, got.Totals...), got.Coverage
	err = partialError(a, v.Coverage, q.AllowPartial)
	return a.AnswerList(&v, &v.Error, err, func(w io.Writer) {
		booksCommands{a}.printer().Totals(w, v.Totals, &q)
		otherAssets := func(t client.PeriodTotal) bool {
			return cmp.Or(t.FromCompany.Asset, "0") != t.TopUps || cmp.Or(t.ToCompany.Asset, "0") != t.Payouts
		}
		if a.Format == output.Table && slices.ContainsFunc(v.Totals, otherAssets) {
			a.Notef("top-ups and payouts count only @world here; the console counts all asset accounts, as the rows \"asset\" do")
		}
	})
}
