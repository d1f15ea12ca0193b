package checkcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
)

// auditAt prints the totals at a past time, and writes all balances to the file books, if it is set.
func auditAt(ctx context.Context, a *app.App, text string, wait time.Duration, books string) error {
	var failed struct {
		Error *client.Error `json:"error"`
	}
	var out *book
	at, err := a.ParseMoment(text)
	switch {
	case err != nil:
	case wait <= 0:
		err = exit.Usagef("--wait must be positive: %s", wait)
	default:
		out, err = newBook(a, books)
	}
	if err != nil {
		return a.Answer(&failed, &failed.Error, err, nil)
	}
	v, err := app.Ask(ctx, a, func(c app.Backend) (client.PastAudit, error) {
		v, err := c.AuditAt(ctx, at, client.AuditAtOptions{Wait: wait, Waiting: func(cluster, why string) { a.Notef("waiting for %s: %s", cluster, why) }})
		if err == nil && out != nil {
			err = out.addAt(ctx, c, at)
		}
		return v, err
	})
	if err = cmp.Or(err, out.close(err == nil)); err != nil {
		return a.Answer(&failed, &failed.Error, err, nil)
	}
	if books == "-" { // stdout has the accounts, so the totals go to stderr
		own := *a
		own.Out, a = a.Err, &own
	}
	return a.Answer(&v, &v.Error, checkFailure(v.Error), func(w io.Writer) { pastAuditTable(a, w, &v) })
}

// inTransitShown limits how many transfers in transit are listed, except in JSON.
const inTransitShown = 20

// pastAuditTable prints a row for each cluster and currency, and the sums.
func pastAuditTable(a *app.App, w io.Writer, v *client.PastAudit) {
	var rows [][]string
	add := func(cluster string, totals []api.PastTotal) {
		for _, t := range totals {
			money := func(n string) string { return a.Decimals(n, client.Currency(t.Currency)) }
			rows = append(rows, []string{cluster, t.Currency, fmt.Sprint(t.Accounts), money(t.Customers), money(t.Bank), money(t.InTransit)})
		}
	}
	for _, s := range v.Shards {
		add(s.Cluster, s.Totals)
	}
	add("all", v.Totals)
	a.Grid(w, "cluster currency #accounts #customers #bank #in_transit", "", rows)
	for _, t := range v.InTransit[:min(len(v.InTransit), inTransitShown)] {
		a.Notef("in transit: %s was posted on %s, and only later on %s", t.ID, strings.Join(t.Posted, ", "), strings.Join(t.NotPosted, ", "))
	}
	if more := len(v.InTransit) - inTransitShown; more > 0 {
		a.Notef("and %d more; to list all of them, add -o json", more)
	}
	if a.Format != output.Table {
		return
	}
	when := v.At.Local().Format("2006-01-02 15:04:05.999999999 MST")
	if v.OK {
		a.Style().Spread(w, "  at "+when+" every currency adds up to zero", "OK")
	} else {
		a.Style().Spread(w, "  at "+when+" the books do not close", "VIOLATION")
	}
}
