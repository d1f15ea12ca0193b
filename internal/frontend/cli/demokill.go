package cli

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
)

// demoKilled is the cluster whose leader the demo kills.
const demoKilled = shard.ID(1)

// The load that runs while the demo kills a leader.
const (
	loadPause  = 4 * time.Millisecond // between two transfers of a worker
	loadKeeps  = 10                   // the first accounts of a cluster are left to the acts and the user
	loadBefore = 400                  // acknowledgements before the kill
)

// acknowledged is an answered transfer.
type acknowledged struct {
	transfer client.Transfer
	killed   bool // it touches the cluster whose leader is killed
	outcome  client.Outcome
	began    time.Time
	at       time.Time // of the answer
}

// load runs transfers in a closed loop and remembers every answer.
type load struct {
	d       *demo
	stop    context.CancelFunc
	workers sync.WaitGroup

	mu   sync.Mutex // guards acks
	acks []acknowledged
}

// startLoad starts workers: two inside each cluster, and one from it to the next.
func (d *demo) startLoad(ctx context.Context) *load {
	ctx, stop := context.WithCancel(ctx)
	l := &load{d: d, stop: stop}
	clusters := d.app.Topology.Clusters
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
		return client.Account(uint64(r.First) + loadKeeps + rand.Uint64N(r.Len()-loadKeeps))
	}
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(loadPause):
		}
		t := client.Transfer{ID: client.NewID(), From: pick(from.Range), To: pick(to.Range), Amount: client.Units(1)}
		if t.From == t.To {
			continue
		}
		// A transfer that has begun gets its answer, also when the load ends.
		r, err := l.d.bank.client.Transfer(context.WithoutCancel(ctx), t)
		if errors.Is(err, client.ErrClosed) {
			return
		}
		l.d.app.Recorder.Observe(r)
		if r.Outcome == client.Committed || r.Outcome == client.Aborted {
			now := time.Now()
			l.mu.Lock()
			l.acks = append(l.acks, acknowledged{t, from.Shard == demoKilled || to.Shard == demoKilled, r.Outcome, now.Add(-r.Latency), now})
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

// await looks at the answers until enough says that they will do.
func (l *load) await(ctx context.Context, what string, enough func([]acknowledged) bool) error {
	return l.d.bank.await(ctx, func(context.Context) error {
		if !enough(l.seen()) {
			return fmt.Errorf("%s: not within %s", what, demoBound)
		}
		return nil
	})
}

// killLeader kills a leader under load, waits for the next one, restarts the dead server, and
// asks for every acknowledged transfer again.
func (d *demo) killLeader(ctx context.Context) error {
	l := d.startLoad(ctx)
	defer func() { l.stop(); l.workers.Wait() }()
	err := l.await(ctx, "transfers run", func(acks []acknowledged) bool { return len(acks) >= loadBefore })
	if err != nil {
		return err
	}
	cluster := d.bank.topology.Cluster(demoKilled)
	before, err := d.bank.awaitLeader(ctx, cluster)
	if err != nil {
		return err
	}
	if err := d.bank.sup.kill(before.Server); err != nil {
		return err
	}
	killed := time.Now()
	say := func(format string, args ...any) {
		d.printf("  %.2f s  %s\n", time.Since(killed).Seconds(), fmt.Sprintf(format, args...))
	}
	say("server %d, leader of %s in term %d, killed", before.Server, demoKilled, before.Term)
	next, err := d.bank.awaitLeader(ctx, cluster)
	if err != nil {
		return err
	}
	say("server %d leads %s in term %d", next.Server, demoKilled, next.Term)
	others := 0 // answered by the other clusters meanwhile
	err = l.await(ctx, demoKilled.String()+" acknowledges transfers", func(acks []acknowledged) bool {
		others = 0
		for _, a := range acks {
			if a.killed && a.began.After(killed) { // one that began before may bring the last words of the dead leader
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
	say("%s acknowledges transfers again. The other clusters answered %s in the meantime", demoKilled, count(others))
	if err := d.bank.sup.start(before.Server); err != nil {
		return err
	}
	back, err := d.bank.awaitLeader(ctx, cluster)
	if err != nil {
		return err
	}
	say("server %d restarted and caught up to entry %s", before.Server, count(back.Commit))
	l.stop()
	l.workers.Wait()
	return d.verifyAcks(ctx, l.seen())
}

// verifyAcks asks for every acknowledged transfer again.
func (d *demo) verifyAcks(ctx context.Context, acks []acknowledged) error {
	transfers := make([]client.Transfer, len(acks))
	for i, a := range acks {
		transfers[i] = a.transfer
	}
	known, err := d.bank.client.LookUp(ctx, transfers)
	if err != nil {
		return fmt.Errorf("look up acknowledged transfers: %w", err)
	}
	d.Acknowledged = len(acks)
	for i, a := range acks {
		if known[i].Result.Outcome != a.outcome {
			d.Lost++
		}
	}
	d.printf("  looked up all %s acknowledged transfers: lost %d\n", count(len(acks)), d.Lost)
	if d.Lost > 0 {
		d.fail("%d acknowledged transfers of %d are lost or differ", d.Lost, len(acks))
	}
	return nil
}
