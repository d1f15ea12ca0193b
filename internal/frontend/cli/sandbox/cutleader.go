package sandbox

import (
	"context"
	"fmt"
	"strings"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/human"
)

// Transfer sends the transfer X Y AMT between founding accounts, and describes its outcome.
func (b *Bank) Transfer(ctx context.Context, args []string) (string, error) {
	t, err := b.parseTransfer(ctx, args)
	if err != nil {
		return "", err
	}
	return b.send(ctx, t)
}

func (b *Bank) send(ctx context.Context, t client.Transfer) (string, error) {
	r, err := b.Client.Transfer(ctx, t)
	if r.Outcome == "" {
		return "", err
	}
	text := strings.ToUpper(string(r.Outcome)) + "  " + human.Transfer(t.From.String(), t.To.String(), t.Amount.String())
	if err != nil {
		text += fmt.Sprintf(" (%v)", err)
	}
	return text, nil
}

// CutLeader implements Faults. A leader notices a partition within a second, so a user could not
// type the two commands in time.
func (b *Bank) CutLeader(ctx context.Context, args []string) (string, error) {
	t, err := b.parseTransfer(ctx, args)
	if err != nil {
		return "", err
	}
	read, err := b.Client.Balance(ctx, t.From) // the client then knows the leader
	if err != nil {
		return "", err
	}
	leader := read.Server
	label := fmt.Sprintf("server %d is cut off", leader)
	sentence := fmt.Sprintf("Server %d is cut off from the other servers. It still believes that it leads, and clients still reach it.", leader)
	err = b.observed(ctx, label, sentence, func() error { return b.isolate(ctx, leader) })
	if err != nil {
		return "", err
	}
	outcome, err := b.send(ctx, t)
	if err != nil {
		return "", err
	}
	_, c, _ := b.Topology().Server(shard.ServerID(leader))
	return fmt.Sprintf("cut off server %d, the leader of %s, until you reconnect it (Heal)\n  %s", leader, c.Shard, outcome), nil
}

// isolate cuts off server n, in addition to any partition. It is enough to tell that server, because
// it drops messages in both directions.
func (b *Bank) isolate(ctx context.Context, n int) error {
	b.mu.Lock()
	blocked := map[int][]int{}
	for _, s := range b.Topology().Servers() {
		if other := int(s.ID); other != n {
			blocked[n] = append(blocked[n], other)
			blocked[other] = append([]int{n}, b.blocked[other]...)
		}
	}
	b.blocked = blocked
	b.mu.Unlock()
	return b.sendBlocks(ctx, n)
}
