package demo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/frontend/cli/scenes"
	"raftbank/internal/text/human"
)

// killedCluster is the cluster whose leader the demo kills.
const killedCluster = shard.ID(1)

// The load that runs while the demo kills a leader.
const (
	loadPause        = 4 * time.Millisecond // between two transfers of a worker
	reservedAccounts = 10                   // the first accounts of a cluster are left for the other acts and the user
	acksBeforeKill   = 400                  // acknowledgements before the kill
	// A slow disk could need a minute for those. After maxWarmUp, minAcksBeforeKill are enough.
	maxWarmUp         = 3 * time.Second
	minAcksBeforeKill = 20
)

// acknowledged is an answered transfer.
type acknowledged struct {
	transfer client.Transfer
	killed   bool // it touches the cluster whose leader is killed
	outcome  client.Outcome
	began    time.Time
	at       time.Time // when the answer arrived
}

// load runs transfers in a closed loop and remembers every answer.
type load struct {
	d       *Demo
	stop    context.CancelFunc
	workers sync.WaitGroup

	mu   sync.Mutex // guards acks
	acks []acknowledged
}

// startLoad starts three workers for each founding cluster. Two transfer between the cluster's own
// founding accounts, and the third pays the founding accounts of the next cluster. Splits do not
// change which accounts the workers use.
func (d *Demo) startLoad(ctx context.Context) *load {
	ctx, stop := context.WithCancel(ctx)
	l := &load{d: d, stop: stop}
	clusters := d.Bank.Topology().Founding().Clusters
	for i, c := range clusters {
		for _, to := range []shard.Cluster{c, c, clusters[(i+1)%len(clusters)]} {
			l.workers.Go(func() { l.work(ctx, c, to) })
		}
	}
	return l
}

// work transfers one unit at a time between random accounts of two clusters.
func (l *load) work(ctx context.Context, from, to shard.Cluster) {
	pick := func(r shard.Range) client.Account {
		return client.Account(uint64(r.First) + reservedAccounts + rand.Uint64N(r.Len()-reservedAccounts))
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(loadPause):
		}
		t := client.Transfer{From: pick(from.Range), To: pick(to.Range), Amount: client.Units(1)}
		if t.From == t.To {
			continue
		}
		// A transfer that has begun gets its answer, also when the load ends.
		r, err := l.d.Client.Transfer(context.WithoutCancel(ctx), t)
		if errors.Is(err, client.ErrClosed) {
			return
		}
		t.ID = r.Transfer.ID
		l.d.Observe(r)
		l.d.History.Ignore(t.ID.String())
		if r.Outcome == client.Committed || r.Outcome == client.Aborted {
			now := time.Now()
			l.mu.Lock()
			l.acks = append(l.acks, acknowledged{t, from.Shard == killedCluster || to.Shard == killedCluster, r.Outcome, now.Add(-r.Latency), now})
			l.mu.Unlock()
		}
	}
}

// seen returns the answers so far.
func (l *load) seen() []acknowledged {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.acks)
}

// await waits until enough returns true for the answers so far.
func (l *load) await(ctx context.Context, what string, enough func([]acknowledged) bool) error {
	return l.d.Bank.Await(ctx, func(context.Context) error {
		if !enough(l.seen()) {
			return fmt.Errorf("%s: not within %s", what, sandbox.Timeout)
		}
		return nil
	})
}

// warmUp waits until enough transfers have been answered for a loss to show.
func (l *load) warmUp(ctx context.Context) error {
	began := time.Now()
	return l.d.Bank.AwaitProgress(ctx, time.Second, func(context.Context) (uint64, error) {
		acks := len(l.seen())
		if acks >= acksBeforeKill || acks >= minAcksBeforeKill && time.Since(began) > maxWarmUp {
			return 0, nil
		}
		return uint64(acks), fmt.Errorf("no transfer was answered for %s", sandbox.Timeout)
	})
}

// killLeader kills a leader under load, waits for the next one, restarts the killed server, and
// checks that no acknowledged transfer was lost.
func (d *Demo) killLeader(ctx context.Context) error {
	l := d.startLoad(ctx)
	defer func() { l.stop(); l.workers.Wait() }()
	if err := l.warmUp(ctx); err != nil {
		return err
	}
	cluster := d.Bank.Topology().Cluster(killedCluster)
	before, err := d.Bank.AwaitLeader(ctx, cluster)
	if err != nil {
		return err
	}
	defer d.History.Begin(scenes.Action{Title: "Kill and restart a leader under load"})("")
	if err := d.Bank.Inject(ctx, "Kill", before.Server); err != nil {
		return err
	}
	killed := time.Now()
	say := func(format string, args ...any) {
		d.printf("  %.2f s  %s\n", time.Since(killed).Seconds(), fmt.Sprintf(format, args...))
	}
	say("server %d, leader of %s in term %d, killed", before.Server, killedCluster, before.Term)
	next, err := d.Bank.AwaitLeader(ctx, cluster)
	if err != nil {
		return err
	}
	say("server %d leads %s in term %d", next.Server, killedCluster, next.Term)
	others := 0 // transfers that the other clusters answered in the meantime
	err = l.await(ctx, killedCluster.String()+" acknowledges transfers", func(acks []acknowledged) bool {
		others = 0
		for _, a := range acks {
			if a.killed && a.began.After(killed) { // an earlier one may have been answered by the old leader
				d.FailoverMs = a.at.Sub(killed).Milliseconds()
				return true
			}
			if !a.killed && a.at.After(killed) {
				others++
			}
		}
		return false
	})
	if err != nil {
		return err
	}
	say("%s answers again. Meanwhile, the other clusters answered %s", killedCluster, human.Count(others))
	if err := d.Bank.Inject(ctx, "Restart", before.Server); err != nil {
		return err
	}
	back, err := d.Bank.AwaitLeader(ctx, cluster)
	if err != nil {
		return err
	}
	say("server %d restarted and caught up to entry %s", before.Server, human.Count(back.Commit))
	l.stop()
	l.workers.Wait()
	return d.verifyAcks(ctx, l.seen())
}

// countLost looks up acknowledged transfers, and counts those that now have another outcome.
func (d *Demo) countLost(ctx context.Context, acks []acknowledged) (lost int, err error) {
	transfers := make([]client.Transfer, len(acks))
	for i, a := range acks {
		transfers[i] = a.transfer
	}
	known, err := d.Client.LookUp(ctx, transfers)
	if err != nil {
		return 0, fmt.Errorf("look up acknowledged transfers: %w", err)
	}
	for i, a := range acks {
		if known[i].Result.Outcome != a.outcome {
			lost++
		}
	}
	return lost, nil
}

// verifyAcks adds the acknowledged and the lost transfers to the report.
func (d *Demo) verifyAcks(ctx context.Context, acks []acknowledged) (err error) {
	if d.Lost, err = d.countLost(ctx, acks); err != nil {
		return err
	}
	d.Acknowledged = len(acks)
	d.printf("  looked up all %s acknowledged transfers: lost %d\n", human.Count(len(acks)), d.Lost)
	if d.Lost > 0 {
		d.fail("%d acknowledged transfers of %d are lost or differ", d.Lost, len(acks))
	}
	return nil
}
