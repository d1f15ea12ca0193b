package cli

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/config"
	"raftbank/lab/deprecated/linear"
)

// defineOldLinear defines raftbank check linearizability.
func defineOldLinear(a *oldApp, f *pflag.FlagSet) func(context.Context) error {
	p := linear.Options{Notef: a.notef}
	f.DurationVar(&p.Duration, "duration", 10*time.Second, "how long to record")
	f.IntVar(&p.Clients, "clients", 8, "concurrent clients, each with one operation in flight")
	f.StringSliceVar(&p.Accounts, "accounts", nil, "accounts to use (default: see --hot)")
	f.IntVar(&p.Hot, "hot", 6, "number of accounts to use, the last ones of each cluster")
	f.IntVar(&p.Cross, "cross", 50, "percentage of transfers between clusters")
	f.StringVar(&p.Record, "record", "", "save the history in `FILE`, one JSON value per line")
	f.StringVar(&p.History, "history", "", "check the history saved in `FILE`, without a bank")
	f.StringVar(&p.Visualize, "visualize", "", "write the failed history, or else the longest, to `FILE` as an HTML page")
	return func(ctx context.Context) (err error) {
		if p.Topology, _, err = config.Load(a.config); err != nil {
			return usageError("%v", err)
		}
		token := []byte(os.Getenv("RAFTBANK_TOKEN"))
		if a.tokenFile != "" {
			if token, err = os.ReadFile(a.tokenFile); err != nil {
				return usageError("--token-file: %v", err)
			}
		}
		p.Open = func() (*client.Client, error) {
			return client.OpenWith(clienthook.Topology(p.Topology), "", client.Options{Token: string(token)})
		}
		v, err := linear.Run(ctx, p)
		if v == nil || len(v.Accounts) == 0 && !a.json() {
			return err
		}
		v.Error = clientError(err)
		return a.answer(v, err, func() { a.linearTable(v) })
	}
}

// linearTable prints one row per account, and the evidence of a violation on stderr.
func (a *oldApp) linearTable(v *linear.Report) {
	verdict := func(ok *bool, yes, no string) string {
		switch {
		case ok == nil:
			return "not comparable"
		case *ok:
			return yes
		}
		return no
	}
	var rows [][]string
	for _, c := range v.Accounts {
		rows = append(rows, []string{c.Account, c.Cluster, fmt.Sprint(c.Histories), fmt.Sprint(c.Reads),
			fmt.Sprint(c.Transfers), fmt.Sprint(c.Open), fmt.Sprint(c.Left), verdict(c.OK, "yes", "no")})
	}
	a.grid([]string{">account", "cluster", ">histories", ">reads", ">transfers", ">open", ">left_out", "linearizable"}, rows)
	a.summary("histories %d in %s: %s, %s   %s", v.Histories, plural(v.Rounds, "round"),
		plural(v.Reads, "read"), plural(v.Transfers, "transfer"), verdict(v.OK, "OK", "VIOLATION"))
	for _, m := range v.NotMoved {
		a.notef("not moved back: account %s has %s more than before", m.Account, m.Amount)
	}
	f := v.Violation
	if f == nil {
		return
	}
	_, _ = fmt.Fprintf(a.Err, "account %s, round %d, began with in %s out %s:\n", f.Account, f.Round, f.In, f.Out)
	for _, text := range f.Evidence {
		_, _ = fmt.Fprintf(a.Err, "  %s\n", text)
	}
	_, _ = fmt.Fprintln(a.Err, "  the operations around it, in microseconds since the recording began:")
	for _, op := range f.Excerpt {
		end, what := "(no answer)", fmt.Sprintf("transfer adds in %s out %s  %s", op.In, op.Out, op.ID)
		if op.ReturnUs != nil {
			end = fmt.Sprint(*op.ReturnUs)
		}
		if op.Kind == linear.KindRead {
			what = fmt.Sprintf("read saw in %s out %s", op.In, op.Out)
		}
		_, _ = fmt.Fprintf(a.Err, "  %10d to %-12s client %-2d %s\n", op.CallUs, end, op.Client, what)
	}
}
