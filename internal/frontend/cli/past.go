package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// atUsage ends the help text of every --at flag.
const atUsage = " at `TIME`, such as 2026-12-31T18:00:00Z; a date means the end of that day in your time zone"

// parseMoment reads the value of --at: a time, or a date, which stands for the last instant of that
// local day. Error: usage.
func (a *App) parseMoment(text string) (time.Time, error) {
	at, err := a.parseEnd(text)
	if len(text) == len(time.DateOnly) {
		at = at.Add(-1)
	}
	if err == nil && at.IsZero() { // the client would take it for "now"
		at = at.Add(1)
	}
	return at, err
}

// provisionalNote explains a result whose time is not final.
const provisionalNote = "provisional: that time has not passed on the cluster, or a payment from before it is unfinished, so the result can still change"

// balanceAt prints what an account had at a time.
func balanceAt(ctx context.Context, a *App, word, text string) error {
	v := report.BalanceThen{Account: word}
	at, err := a.parseMoment(text)
	if err != nil {
		return a.answer(&v, &v.Error, err, nil)
	}
	shown := at
	if now := a.now(); at.After(now) { // the balance is today's
		shown = now
	}
	v.At = shown.UTC().Format(time.RFC3339Nano)
	var account client.Account
	past, err := ask(ctx, a, func(c backend) (past client.PastBalances, err error) {
		if account, err = a.accountOf(ctx, c, word); err != nil {
			return past, err
		}
		if past, err = accountsOf(c).At(ctx, account, at); err != nil || account.OfBank() || past.Balances[0].Account != "" {
			return past, err
		}
		code, err := c.CurrencyOf(ctx, account)
		past.Balances[0].Currency = string(code)
		return past, err
	})
	if err != nil {
		return a.answer(&v, &v.Error, err, nil)
	}
	if account.OfBank() {
		return bankBalanceAt(a, word, past)
	}
	then := past.Balances[0]
	v.Currency, v.Balance, v.Available = then.Currency, then.Balance, then.Available
	v.MaxBalance = then.MaxBalance
	v.CreditLine, v.State, v.Held, v.Provisional = then.CreditLine, string(then.State), then.Held, then.Provisional
	return a.answer(&v, &v.Error, nil, func(w io.Writer) {
		printBalanceAt(a, w, &v, shown)
		switch {
		case then.Account == "":
			a.notef("%s had not been opened at that time", word)
		case v.Provisional:
			a.notef(provisionalNote)
		}
	})
}

func printBalanceAt(a *App, w io.Writer, v *report.BalanceThen, at time.Time) {
	code := client.Currency(v.Currency)
	money := func(n string) string { return a.decimals(n, code) }
	if a.Format != output.Table {
		if v.CreditLine == "" {
			a.notef("the server does not know the credit line of that time yet, so available counts the current one")
		}
		a.grid(w, "account at currency #balance #available #credit_line state #held provisional #max_balance", "",
			[][]string{{v.Account, v.At, v.Currency, money(v.Balance), money(v.Available), money(v.CreditLine), v.State, money(v.Held), fmt.Sprint(v.Provisional), money(v.MaxBalance)}})
		return
	}
	text := a.money(v.Balance, code)
	if v.CreditLine != "" && v.CreditLine != "0" {
		text += fmt.Sprintf(", %s available with a credit line of %s", human.Thousands(money(v.Available)), human.Thousands(money(v.CreditLine)))
	}
	if v.MaxBalance != "" {
		text += ", maximum balance " + human.Thousands(money(v.MaxBalance))
	}
	if v.Held != "" && v.Held != "0" {
		text += fmt.Sprintf(", %s held", human.Thousands(money(v.Held)))
	}
	if v.State != "" && v.State != string(client.AccountOpen) {
		text += ", " + human.Words(v.State)
	}
	if v.Provisional {
		text += " (provisional)"
	}
	_, _ = fmt.Fprintf(w, "  %s on %s: balance %s\n", v.Account, a.clockText(at.UnixNano()), text)
}

// bankBalanceAt prints what a company account had in each currency.
func bankBalanceAt(a *App, word string, past client.PastBalances) error {
	infos := past.Balances
	v := report.Accounts{Accounts: append([]client.AccountInfo{}, infos...), Provisional: past.Provisional}
	return a.answer(&v, &v.Error, nil, func(w io.Writer) {
		rows := [][]string{}
		for _, x := range infos {
			rows = append(rows, []string{word, x.Currency, a.decimals(x.Balance, client.Currency(x.Currency))})
		}
		a.grid(w, "account currency #balance", "", rows)
		if len(infos) == 0 {
			a.notef("%s had not been used at that time, so its balance was 0", word)
		}
		if past.Provisional {
			a.notef(provisionalNote)
		}
	})
}

// auditAt prints the totals at a past time, and writes all balances to the file books, if it is set.
func auditAt(ctx context.Context, a *App, text string, wait time.Duration, books string) error {
	var failed struct {
		Error *client.Error `json:"error"`
	}
	var out *book
	at, err := a.parseMoment(text)
	switch {
	case err != nil:
	case wait <= 0:
		err = exit.Usagef("--wait must be positive: %s", wait)
	default:
		out, err = newBook(a, books)
	}
	if err != nil {
		return a.answer(&failed, &failed.Error, err, nil)
	}
	v, err := ask(ctx, a, func(c backend) (client.PastAudit, error) {
		v, err := c.AuditAt(ctx, at, client.AuditAtOptions{Wait: wait, Waiting: func(cluster, why string) { a.notef("waiting for %s: %s", cluster, why) }})
		if err == nil && out != nil {
			err = out.addAt(ctx, c, at)
		}
		return v, err
	})
	if err = cmp.Or(err, out.close(err == nil)); err != nil {
		return a.answer(&failed, &failed.Error, err, nil)
	}
	if books == "-" { // stdout has the accounts, so the totals go to stderr
		own := *a
		own.Out, a = a.Err, &own
	}
	return a.answer(&v, &v.Error, checkFailure(v.Error), func(w io.Writer) { pastAuditTable(a, w, &v) })
}

// inTransitShown limits how many transfers in transit are listed, except in JSON.
const inTransitShown = 20

// pastAuditTable prints a row for each cluster and currency, and the sums.
func pastAuditTable(a *App, w io.Writer, v *client.PastAudit) {
	var rows [][]string
	add := func(cluster string, totals []client.PastTotal) {
		for _, t := range totals {
			money := func(n string) string { return a.decimals(n, client.Currency(t.Currency)) }
			rows = append(rows, []string{cluster, t.Currency, fmt.Sprint(t.Accounts), money(t.Customers), money(t.Bank), money(t.InTransit)})
		}
	}
	for _, s := range v.Shards {
		add(s.Cluster, s.Totals)
	}
	add("all", v.Totals)
	a.grid(w, "cluster currency #accounts #customers #bank #in_transit", "", rows)
	for _, t := range v.InTransit[:min(len(v.InTransit), inTransitShown)] {
		a.notef("in transit: %s was posted on %s, and only later on %s", t.ID, strings.Join(t.Posted, ", "), strings.Join(t.NotPosted, ", "))
	}
	if more := len(v.InTransit) - inTransitShown; more > 0 {
		a.notef("and %d more; to list all of them, add -o json", more)
	}
	if a.Format != output.Table {
		return
	}
	when := v.At.Local().Format("2006-01-02 15:04:05.999999999 MST")
	if v.OK {
		a.style().Spread(w, "  at "+when+" every currency adds up to zero", "OK")
	} else {
		a.style().Spread(w, "  at "+when+" the books do not close", "VIOLATION")
	}
}
