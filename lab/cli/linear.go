package cli

import (
	"context"
	"flag"
	"fmt"
	"os"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/loadtest"
	"raftbank/lab/linear"
	"raftbank/lab/recorder"
)

func linearCommand() command {
	return command{name: "linearizability", about: "Check that a running bank is linearizable",
		more: "Several clients transfer money between the first few accounts of each cluster\n" +
			"and read their balances. For each account, the command then searches for one\n" +
			"order of the operations that explains all replies. No other client may use these\n" +
			"accounts during the run. It refuses a bank in real use, as raftbank bench does.\n\n" +
			"Exit codes: 0 linearizable, 4 no transfer committed, 7 a violation was found.",
		define: func(a *App, f *flag.FlagSet) func(context.Context, []string) error {
			file := f.String("config", "", "configuration `FILE` of the bank (default: 3 clusters of 3 servers on ports 9001-9009)")
			length := f.Duration("duration", 10*time.Second, "how long to record")
			clients := f.Int("clients", 8, "number of concurrent clients")
			page := f.String("visualize", "", "write a history that is not linearizable to `FILE` as an HTML page")
			return func(ctx context.Context, _ []string) error {
				topology, _, err := config.Load(*file)
				if err != nil {
					return usageError("%v", err)
				}
				if *clients < 1 || *length <= 0 {
					return usageError("invalid --clients %d or --duration %s: both must be positive", *clients, *length)
				}
				if err := refuseRealBank(ctx, topology); err != nil {
					return err
				}
				return a.linearizability(ctx, topology, *clients, *length, *page)
			}
		}}
}

// refuseRealBank returns a usage error if a running bank seems to keep real books.
func refuseRealBank(ctx context.Context, t *shard.Topology) error {
	bank, err := loadtest.OpenBank(t, "", loadtest.Options{}, 0)
	if err != nil {
		return err
	}
	defer bank.Close()
	sign, err := bank.RealUse(ctx)
	if err != nil {
		return failure(exitUnavailable, "%v", err).hint("Check the bank with: raftbank status")
	}
	if sign != "" {
		return usageError("this bank has %s, so it may keep real books: start a new bank for the check", sign)
	}
	return nil
}

func (a *App) linearizability(ctx context.Context, t *shard.Topology, n int, length time.Duration, page string) error {
	clients := make([]*client.Client, n)
	for i := range clients {
		var err error
		if clients[i], err = client.Open(clienthook.Topology(t), ""); err != nil {
			return err
		}
	}
	r := recorder.New(t, clients, length, func(account shard.Account) (linear.Sums, error) {
		b, err := clients[0].Balance(ctx, client.Account(account))
		return recorder.Sums(b), err
	})
	defer r.Close()
	r.Run(uint64(time.Now().UnixNano()))
	select {
	case <-time.After(length):
	case <-ctx.Done():
	}
	r.Stop()
	v := r.Check()
	_, _ = fmt.Fprintf(a.Out, "%d accounts: %d reads, %d without an answer, %d transfers, %d sent again; %v\n",
		v.Accounts, v.Reads, v.Unanswered, v.Transfers, v.Again, v.Outcomes)
	for _, text := range v.Wrong {
		_, _ = fmt.Fprintln(a.Out, "VIOLATION:", text)
	}
	if v.Bad != nil && page != "" {
		f, err := os.Create(page)
		if err != nil {
			return err
		}
		defer f.Close()
		if err := v.Bad.Visualize(f); err != nil {
			return err
		}
	}
	switch {
	case len(v.Wrong) > 0:
		return failure(exitViolation, "%s", plural(len(v.Wrong), "violation")).hint("Keep all data directories unchanged for investigation")
	case v.Outcomes[string(client.Committed)] == 0:
		return failure(exitUnavailable, "no transfer committed, so the check is inconclusive").hint("Check the bank with: raftbank status")
	}
	return nil
}
