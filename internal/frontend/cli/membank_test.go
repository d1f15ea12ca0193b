package cli

import (
	"context"
	"fmt"
	"sync"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/lab/fixtures/memnet"
)

// testingT is a *testing.T or a *rapid.T.
type testingT interface {
	require.TestingT
	Context() context.Context
	Cleanup(func())
}

// memBank is a real client of memServers. It records the transfers that commands send through it.
type memBank struct {
	staysOpen
	gate func(client.Transfer) // called before a transfer is sent; may be nil

	mu       sync.Mutex // guards the fields below while a command runs
	sent     []client.Transfer
	results  map[client.ID]client.Result
	inFlight int
	peak     int // the highest value of inFlight
}

// newMemBank returns a new bank after the given scenarios. Accounts 1 to 3000 open with 10 each.
// If a scenario makes the client wait for a timeout, call it in a synctest bubble.
func newMemBank(t testingT, scenarios ...scenario) *memBank {
	t.Cleanup(memnet.AvoidRaceDetectorCrash()) // every reply is sent by a timer
	servers := newMemServers()
	for _, arrange := range scenarios {
		arrange(t, servers)
	}
	c := servers.openClient(t)
	t.Cleanup(func() { _ = c.Close() })
	return &memBank{staysOpen: staysOpen{c}, results: map[client.ID]client.Result{}}
}

func (b *memBank) Transfer(ctx context.Context, t client.Transfer) (client.Result, error) {
	b.mu.Lock()
	b.sent = append(b.sent, t)
	b.inFlight++
	b.peak = max(b.peak, b.inFlight)
	b.mu.Unlock()

	if b.gate != nil {
		b.gate(t)
	}
	result, err := b.backend.Transfer(ctx, t)

	b.mu.Lock()
	defer b.mu.Unlock()
	b.inFlight--
	b.results[t.ID] = result
	return result, err
}

func (b *memBank) balance(t testingT, a client.Account) string {
	balance, err := b.Balance(t.Context(), a)
	require.NoError(t, err)
	return balance.Balance
}

// credited returns what an account has received since its opening.
func (b *memBank) credited(t testingT, a client.Account) uint64 {
	balance, err := b.Balance(t.Context(), a)
	require.NoError(t, err)
	return balance.In.Lo - b.Topology().OpeningBalance
}

// noServer returns the client's error for a cluster of which no server answers.
func noServer(id int) *client.Error {
	first := 3*id - 2
	return &client.Error{Code: client.CodeUnavailable, Cause: client.CauseNoServer, Shard: id, Retryable: true,
		Message: fmt.Sprintf("no server of C%d answers (127.0.0.1:900%d, 900%d, 900%d)", id, first, first+1, first+2),
		Hint:    fmt.Sprintf("start a server with raftbank server %d, or a whole bank on this machine with raftbank start", first)}
}
