package sandbox

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/server/trace"
	"raftbank/internal/text/human"
)

// Followers that lose their leader time out after 500 ms to 1 s (raftgroup.ElectionTicks), and begin with
// a pre-vote. Raft grants that even to a rival, and messages arrive in order. So if each follower has
// granted the other's pre-vote before its own is granted, both become candidates and vote for themselves.
// A delay that outlasts both timeouts makes that very likely, unless their logs differ or one stalls.
const (
	splitDelayMs  = 1000
	splitAttempts = 8
)

// election is an attempt at a split vote between the followers of a leader.
type election struct {
	cluster   *shard.Cluster
	leader    int
	followers []int
	term      uint64 // in which the vote was split, or 0
}

// SplitVote implements Faults. It needs the servers' records, so the bank must have an Observer.
func (b *Bank) SplitVote(ctx context.Context, id shard.ID) (string, error) {
	c := b.Topology().Cluster(id)
	if c == nil {
		return "", b.unknown(id)
	}
	for attempt := 1; attempt <= splitAttempts; attempt++ {
		e, err := b.prepareElection(ctx, c)
		if err == nil {
			err = b.holdElection(ctx, e)
		}
		if ctx.Err() != nil {
			return "", errors.New("SplitVote was interrupted, and has removed its faults")
		}
		if err != nil {
			return "", err
		}
		if e.term != 0 {
			did := fmt.Sprintf("split the vote of %s at attempt %d: servers %s campaigned in term %d, and neither won\n"+
				"reconnected server %d, the old leader", id, attempt, human.Numbers(e.followers), e.term, e.leader)
			return b.awaitRecovery(ctx, did, *c)
		}
	}
	return "", exit.Errorf(client.CodeRefused, "each of %d elections in %s had a winner", splitAttempts, id).Hint("try again while no transfers are running")
}

// prepareElection waits until a cluster has a leader, and followers that have caught up.
func (b *Bank) prepareElection(ctx context.Context, c *shard.Cluster) (*election, error) {
	for _, s := range c.Servers {
		if len(b.reachable(c, int(s.ID))) < len(c.Servers) {
			return nil, exit.Errorf(client.CodeRefused, "a split vote needs all servers of %s running and connected", c.Shard).
				Hint("first undo the other faults: Restart %s, Resume %s or Heal", c.Shard, c.Shard)
		}
	}
	leader, err := b.AwaitLeader(ctx, c)
	followers := slices.DeleteFunc(b.reachable(c, leader.Server), func(n int) bool { return n == leader.Server })
	return &election{cluster: c, leader: leader.Server, followers: followers}, err
}

// holdElection injects the faults, and removes them once the followers have a leader again, or after an
// error. The old leader stays cut off until then, because its vote could decide the split term.
func (b *Bank) holdElection(ctx context.Context, e *election) (err error) {
	undo := context.WithoutCancel(ctx)
	defer func() {
		err = errors.Join(err, b.observed(undo, fmt.Sprintf("server %d is reconnected", e.leader),
			fmt.Sprintf("Server %d is reconnected.", e.leader), func() error { return b.disturb(undo, e, false, false) }))
	}()
	beginNs := time.Now().UnixNano()
	sentence := fmt.Sprintf("Server %d, the leader, is cut off. The messages of servers %s are delayed by %d ms or more, "+
		"so that each can become a candidate before it hears that the other is one.", e.leader, human.Numbers(e.followers), splitDelayMs)
	err = b.observed(ctx, fmt.Sprintf("server %d is cut off, the rest slowed", e.leader), sentence, func() error { return b.disturb(ctx, e, true, true) })
	if err != nil {
		return err
	}
	if err := b.awaitVotes(ctx, e, beginNs); err != nil {
		return err
	}
	err = b.observed(ctx, "the delay is removed", "New messages are no longer delayed.", func() error { return b.disturb(ctx, e, true, false) })
	if err != nil {
		return err
	}
	_, err = b.AwaitLeader(ctx, e.cluster)
	return err
}

// disturb sets whether the leader is cut off from its followers, and whether their messages are delayed.
// It keeps any other partition.
func (b *Bank) disturb(ctx context.Context, e *election, cut, delay bool) error {
	b.mu.Lock()
	if b.blocked == nil {
		b.blocked = map[int][]int{}
	}
	for _, follower := range e.followers {
		b.delayed[follower] = delay
		for from, to := range map[int]int{e.leader: follower, follower: e.leader} {
			b.blocked[from] = slices.DeleteFunc(b.blocked[from], func(n int) bool { return n == to })
			if cut {
				b.blocked[from] = append(b.blocked[from], to)
			}
		}
	}
	b.mu.Unlock()
	var failed error
	for _, n := range append([]int{e.leader}, e.followers...) { // the leader first, so that both get the same last entry
		if b.running(n) {
			failed = errors.Join(failed, b.sendBlocks(ctx, n))
		}
	}
	return failed
}

// awaitVotes reads the followers' records from a time on, until they have refused each other their
// votes in one term, or one of them leads.
func (b *Bank) awaitVotes(ctx context.Context, e *election, beginNs int64) error {
	cursors := map[int]trace.Cursor{}
	refusers := map[uint64]int{} // by term
	return b.Await(ctx, func(ctx context.Context) error {
		for _, n := range e.followers {
			page, err := b.ReadTrace(ctx, n, cursors[n])
			if err != nil {
				return err
			}
			cursors[n] = page.Cursor
			for _, event := range page.Events {
				refuses := event.Kind == trace.Sent && event.Message == trace.RequestVote && event.Refusal != ""
				switch rival := refusers[event.State.WholeTerm]; {
				case event.TimeNs < beginNs:
				case event.State.Role == "leader":
					return nil
				case refuses && rival == event.Peer:
					e.term = event.State.Term
					return nil
				case refuses:
					refusers[event.State.WholeTerm] = n
				}
			}
		}
		return fmt.Errorf("servers %s have held no election", human.Numbers(e.followers))
	})
}
