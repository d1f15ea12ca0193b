package accountcmd

import (
	"context"
	"fmt"
	"io"
	"time"

	"raftbank/client"
	"raftbank/internal/client/balances"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// provisionalNote explains a result whose time is not final.
const provisionalNote = "provisional: that time has not passed on the cluster, or a payment from before it is unfinished, so the result can still change"

// balanceAt prints what an account had at a time.
func balanceAt(ctx context.Context, a *app.App, word, text string) error {
	v := report.BalanceThen{Account: word}
	at, err := a.ParseMoment(text)
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	shown := at
	if now := a.Now(); at.After(now) { // the balance is today's
		shown = now
	}
	v.At = shown.UTC().Format(time.RFC3339Nano)
	var account client.Account
	past, err := app.Ask(ctx, a, func(c app.Backend) (past balances.Past, err error) {
		if account, err = a.AccountOf(ctx, c, word); err != nil {
			return past, err
		}
		if past, err = app.AccountsOf(c).At(ctx, account, at); err != nil || account.OfBank() || past.Balances[0].Account != "" {
			return past, err
		}
		code, err := c.CurrencyOf(ctx, account)
		past.Balances[0].Currency = string(code)
		return past, err
	})
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	if account.OfBank() {
		return bankBalanceAt(a, word, past)
	}
	then := past.Balances[0]
	v.Currency, v.Balance, v.Available = then.Currency, then.Balance, then.Available
	v.MaxBalance = then.MaxBalance
	v.CreditLine, v.State, v.Held, v.Provisional = then.CreditLine, string(then.State), then.Held, then.Provisional
	return a.Answer(&v, &v.Error, nil, func(w io.Writer) {
		printBalanceAt(a, w, &v, shown)
		switch {
		case then.Account == "":
			a.Notef("%s had not been opened at that time", word)
		case v.Provisional:
			a.Notef(provisionalNote)
		}
	})
}

func printBalanceAt(a *app.App, w io.Writer, v *report.BalanceThen, at time.Time) {
	code := client.Currency(v.Currency)
	money := func(n string) string { return a.Decimals(n, code) }
	if a.Format != output.Table {
		if v.CreditLine == "" {
			a.Notef("the server does not know the credit line of that time yet, so available counts the current one")
		}
		a.Grid(w, "account at currency #balance #available #credit_line state #held provisional #max_balance", "",
			[][]string{{v.Account, v.At, v.Currency, money(v.Balance), money(v.Available), money(v.CreditLine), v.State, money(v.Held), fmt.Sprint(v.Provisional), money(v.MaxBalance)}})
		return
	}
	text := a.Money(v.Balance, code)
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
	_, _ = fmt.Fprintf(w, "  %s on %s: balance %s\n", v.Account, a.ClockText(at.UnixNano()), text)
}

// bankBalanceAt prints what a company account had in each currency.
func bankBalanceAt(a *app.App, word string, past balances.Past) error {
	infos := past.Balances
	v := report.Accounts{Accounts: append([]client.AccountInfo{}, infos...), Provisional: past.Provisional}
	return a.Answer(&v, &v.Error, nil, func(w io.Writer) {
		rows := [][]string{}
		for _, x := range infos {
			rows = append(rows, []string{word, x.Currency, a.Decimals(x.Balance, client.Currency(x.Currency))})
		}
		a.Grid(w, "account currency #balance", "", rows)
		if len(infos) == 0 {
			a.Notef("%s had not been used at that time, so its balance was 0", word)
		}
		if past.Provisional {
			a.Notef(provisionalNote)
		}
	})
}
