package demo

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// acksAroundSplit is how many transfers the load makes before a split, and again after it.
const acksAroundSplit = 200

// Grow splits a cluster while transfers run, and then counts the money. args is empty, which means
// C1, or names the cluster. It describes what happened, also after an error.
func (d *Demo) Grow(ctx context.Context, args []string) (_ string, err error) {
	parent := shard.ID(1)
	if len(args) > 1 {
		return "", exit.Usagef("in the demo, Grow takes only a cluster").Hint("for example: Grow C1")
	} else if len(args) == 1 {
		if parent, err = deploy.ParseCluster(args[0]); err != nil {
			return "", err
		}
	}
	if !d.growing.TryLock() {
		return "", exit.Errorf(client.CodeRefused, "another Grow is still running")
	}
	defer d.growing.Unlock()
	s, err := d.Bank.AddCluster(ctx, parent)
	if err != nil {
		return "", err
	}
	lines := []string{"started the servers of " + s.Child.String() + " to split " + deploy.Describe(s)}
	err = d.splitUnderLoad(ctx, s, func(format string, args ...any) { lines = append(lines, "  "+fmt.Sprintf(format, args...)) })
	return strings.Join(lines, "\n"), err
}

func (d *Demo) splitUnderLoad(ctx context.Context, s shard.Split, say func(string, ...any)) error {
	l := d.startLoad(ctx)
	defer func() { l.stop(); l.workers.Wait() }()
	flow := func() error {
		want := len(l.seen()) + acksAroundSplit
		return l.await(ctx, "transfers run", func(acks []acknowledged) bool { return len(acks) >= want })
	}
	if err := flow(); err != nil {
		return err
	}
	began := time.Now()
	if err := d.Bank.Split(ctx, s); err != nil {
		return err
	}
	t := d.Bank.Topology()
	say("split after %s: %s keeps the accounts %s, and %s has %s; the opened accounts are divided too",
		human.Duration(time.Since(began)), s.Parent, t.Cluster(s.Parent).Range, s.Child, t.Cluster(s.Child).Range)
	if err := flow(); err != nil {
		return err
	}
	l.stop()
	l.workers.Wait()
	acks := l.seen()
	lost, err := d.countLost(ctx, acks)
	if err != nil {
		return err
	}
	slowest := slices.MaxFunc(acks, func(a, b acknowledged) int { return int(a.took() - b.took()) })
	say("%s transfers ran meanwhile, and the slowest took %s; looked up all of them: lost %d", human.Count(len(acks)), human.Duration(slowest.took()), lost)
	if lost > 0 {
		return exit.Errorf(client.CodeViolation, "%d acknowledged transfers of %d are lost or differ", lost, len(acks))
	}
	return d.countMoney(ctx, say)
}

func (a acknowledged) took() time.Duration { return a.at.Sub(a.began) }

// countMoney audits the bank.
func (d *Demo) countMoney(ctx context.Context, say func(string, ...any)) error {
	v, err := d.Client.Audit(ctx)
	switch {
	case err != nil:
		return err
	case v.OK == nil:
		return v.Error
	case !*v.OK:
		return exit.Errorf(client.CodeViolation, "after the split, the balances do not add up: run Audit for the details")
	}
	say("counted the money on %d clusters: customers hold %s of %s, and every currency adds up; none lost, none added",
		len(v.Shards), human.Thousands(v.Total), human.Thousands(v.Expected))
	return nil
}
