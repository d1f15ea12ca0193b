package accountcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// NewBalanceCmd builds the command balance.
func NewBalanceCmd(a *app.App) *cobra.Command {
	var at, knownAt string
	var period client.Period
	cmd := a.NewCommand("balance ACCOUNT", "Show an account's balance and each replica's view of it",
		"ACCOUNT is a name or a number. The balance comes from a strong (linearizable) read, and is followed by "+
			"what each replica of the account's cluster has applied. It waits up to a second for the followers, and explains any difference.\n\n"+
			"If a majority of the cluster is unreachable, a strong read is impossible. The command then shows the "+
			"balance on the most up-to-date replica, marks it as stale, and exits with code 4.\n\n"+
			"For a company account such as @fees, it shows the sum over all clusters for each currency. This sum "+
			"is not a consistent snapshot while transfers are running; use \"raftbank audit --accounts FILE\" for that.\n\n"+
			"With --at, it shows the balance, credit line and state of that time, counting the payments that were committed "+
			"by then. The result never changes, unless it is marked as provisional: the time has not passed yet, or a "+
			"payment from before it is unfinished.\n\n"+
			"With --effective-date, it shows the balance in the books at the end of that day, counting each payment on its "+
			"effective date. That balance can change until the day is closed; --known-at shows it as it stood earlier.",
		func(ctx context.Context, args []string) error {
			switch dated := period.To != "" || knownAt != ""; {
			case dated && at != "":
				return exit.Usagef("--at goes by commit time, and cannot be combined with --effective-date or --known-at")
			case dated:
				return booksCommands{a}.balance(ctx, args[0], period, knownAt)
			case at != "":
				return balanceAt(ctx, a, args[0], at)
			}
			return runBalance(ctx, a, args[0])
		})
	cmd.Flags().StringVar(&at, "at", "", "show the balance"+app.AtUsage)
	cmd.Flags().StringVar(&period.To, "effective-date", "", "show the balance in the books at the end of `DATE`")
	knownAtFlag(cmd.Flags(), &knownAt)
	cmd.Example = "  raftbank balance user-42:eur\n  raftbank balance user-42:eur --at 2026-12-31\n  raftbank balance \"@vat\" --effective-date 2026-11-30"
	return hintBeforeFounding(a, cmd, datedBalance)
}

// bankBalance prints the balance of a company account in each currency.
func bankBalance(ctx context.Context, a *app.App, word string) error {
	var v report.Accounts
	list, err := app.Ask(ctx, a, func(c app.Backend) ([]client.AccountInfo, error) {
		account, err := app.FindAccount(ctx, c, word)
		if err != nil {
			return nil, err
		}
		now, err := app.AccountsOf(c).Get(ctx, account)
		return now.Currencies, err
	})
	v.Accounts = list
	if err != nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	return a.Answer(&v, &v.Error, nil, func(w io.Writer) {
		rows := [][]string{}
		for _, x := range list {
			rows = append(rows, []string{word, x.Currency, a.Decimals(x.Balance, client.Currency(x.Currency))})
		}
		a.Grid(w, "account currency #balance", "", rows)
		a.Notef("this sum over all clusters is not a consistent snapshot; for exact balances, run: %s", a.Command("audit --accounts FILE"))
	})
}

// runBalance prints an account's balance as each replica of its cluster has it.
func runBalance(ctx context.Context, a *app.App, word string) error {
	if strings.HasPrefix(word, "@") {
		return bankBalance(ctx, a, word)
	}
	v, err := app.Ask(ctx, a, func(c app.Backend) (opsapi.Balance, error) {
		account, err := a.AccountOf(ctx, c, word)
		if err != nil {
			return opsapi.Balance{Account: word}, err
		}
		return c.Replicas(ctx, account)
	})
	if v.Account == "" {
		v.Account = word
	}
	if err == nil && !v.Strong {
		err = staleBalance(&v)
	}
	if e := exit.From(err); e != nil && e.Code != exit.Unavailable || v.Replicas == nil {
		return a.Answer(&v, &v.Error, err, nil)
	}
	difference := explainReplicas(v)
	if difference != "" && a.Format != output.Table {
		a.Notef("%s", difference)
	}
	return a.Answer(&v, &v.Error, err, func(w io.Writer) {
		balanceTable(a, w, v)
		if difference != "" && a.Format == output.Table {
			_, _ = fmt.Fprintln(w, "  "+difference)
		}
	})
}

// explainReplicas says why some replicas differ from the strong read. It returns "" if none does.
func explainReplicas(v opsapi.Balance) string {
	var behind, ahead []int
	for _, r := range v.Replicas {
		same := r.Balance == v.Balance && r.Available == v.Available && r.PendingIn == v.PendingIn && r.PendingOut == v.PendingOut
		switch {
		case !v.Strong || !r.Up || same:
		case r.Behind > 0:
			behind = append(behind, r.Server)
		default:
			ahead = append(ahead, r.Server)
		}
	}
	switch {
	case len(ahead) > 0:
		return "the account changed between the strong read and the reads of the replicas"
	case len(behind) > 0:
		return "the strong read includes log entries not yet applied by " + human.Servers(behind)
	}
	return ""
}

// staleBalance explains why the strong read of a balance has failed. The cause can be another cluster.
func staleBalance(v *opsapi.Balance) error {
	answering := 0
	for _, r := range v.Replicas {
		if r.Up {
			answering++
		}
	}
	why, cluster := "a majority of "+v.Cluster+" is unreachable", v.Shard
	if v.Error != nil && 2*answering > len(v.Replicas) {
		why, cluster = v.Error.Message, v.Error.Shard
	}
	e := exit.Temporaryf("%s: the balance is from the most up-to-date replica and may be stale", why)
	if cluster != v.Shard {
		e = exit.Temporaryf("this is the settled balance, which is not final, because %s", why)
	}
	e.Err.Shard, e.Err.Phase = cluster, "read"
	return e.Hint("to see which servers are down, run: raftbank status")
}

// balanceTable prints the result of the read, and a row for each replica. Except in the table
// format, the result is the first row, with the role "strong" or "stale".
func balanceTable(a *app.App, w io.Writer, v opsapi.Balance) {
	how := "strong"
	if !v.Strong {
		how = "stale"
	}
	var rows [][]string
	money := func(n string) string { return a.Decimals(n, client.Currency(v.Currency)) }
	name := cmp.Or(v.Name, v.Account)
	if a.Format != output.Table {
		rows = append(rows, []string{name, v.Cluster, "", how, "", "", "", money(v.Balance), money(v.Available), money(v.PendingIn), money(v.PendingOut)})
	} else if v.Balance == "" {
		_, _ = fmt.Fprintf(w, "  account %s on %s: no answer\n", name, v.Cluster)
	} else {
		text := balanceText(money(v.Balance), money(v.Available), money(v.PendingIn), !v.Strong)
		if !v.Shortfall.IsZero() {
			text += ", a shortfall of " + human.Thousands(money(v.Shortfall.String()))
		}
		if v.Held != "0" && v.Held != "" {
			text += fmt.Sprintf(", %s held", human.Thousands(money(v.Held)))
		}
		_, _ = fmt.Fprintf(w, "  account %s on %s: %s\n", name, v.Cluster, text)
	}
	for _, r := range v.Replicas {
		row := []string{name, v.Cluster, fmt.Sprint(r.Server), "down", "", "", "", "", "", "", ""}
		if r.Up {
			row = append(row[:3], r.Role, fmt.Sprint(r.Term), fmt.Sprint(r.Applied), fmt.Sprint(r.Behind), money(r.Balance), money(r.Available), money(r.PendingIn), money(r.PendingOut))
		}
		if a.Format == output.Table {
			row[0], row[1] = "", "" // the heading has the account and cluster
		}
		rows = append(rows, row)
	}
	a.Grid(w, "account cluster >server role #term #applied #behind #balance #available #pending_in #pending_out", "applied term behind", rows)
}

// balanceText summarises an account, such as "balance 10, 7 available, 2 pending in". It omits the
// available amount if that equals the balance, and a pending amount of zero.
func balanceText(balance, available, pendingIn string, stale bool) string {
	text := "balance " + human.Thousands(balance)
	if available != balance {
		text += fmt.Sprintf(", %s available", human.Thousands(available))
	}
	if strings.Trim(pendingIn, "0.") != "" {
		text += fmt.Sprintf(", %s pending in", human.Thousands(pendingIn))
	}
	if stale {
		text += " (stale: read from one replica)"
	}
	return text
}
