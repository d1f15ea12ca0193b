package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// decided prepares a payment of 4 to account 3, and returns its FINISH.
func (b *bank) decided() *wire.FinishRequest {
	rec := transfer{id: 1, from: 1003, to: 3, amount: 4}.record()
	return &wire.FinishRequest{Blocks: append(b.prepare(2, rec).Blocks, b.prepare(1, rec).Blocks...)}
}

func TestFinishWaitsForAWriteATickOrAQuery(t *testing.T) {
	send := func(m wire.Message) func(*bank) {
		return func(b *bank) { b.call(b.leader(1), m) }
	}
	for name, test := range map[string]struct {
		then    func(*bank)
		entries uint64 // how many the leader proposes
		balance string // of account 3 afterwards
	}{
		"lookup": {send(&wire.StatusRequest{IDs: []ledger.TransferID{id(9)}, Lookup: true}), 0, "10 in 4"},
		"write":  {send(transferOf(transfer{id: 2, from: 3, to: 4, amount: 14}.record())), 1, "0"},
		"query":  {send(&wire.BalanceRequest{Accounts: []shard.Account{3}}), 1, "14"},
		"audit":  {send(&wire.AuditRequest{Step: wire.AuditConfirm, Number: 1}), 1, "14"},
		"tick":   {func(b *bank) { b.tick(1) }, 1, "14"},
		"close":  {func(b *bank) { b.replicas[b.leader(1)].CloseConn(1) }, 1, "14"},
	} {
		b := newBank(t).boot()
		s := b.leader(1)

		// A FINISH arrives for a credit of 4 to account 3.
		b.call(s, b.decided())
		counters := b.replicas[s].Group.Counters
		before := counters["proposals"]
		b.settle()
		test.then(b)
		b.settle()

		// Every event but the lookup makes the leader propose it.
		n, got := counters["proposals"]-before, b.balanceAt(s, 3)
		require.Equal(t, test.entries, n, name)
		require.Equal(t, test.balance, got, name)
	}
}

func TestFinishIsProposedAtOnceIfAnAnswerWaits(t *testing.T) {
	for name, m := range map[string]wire.Message{
		"read":    &wire.BalanceRequest{Accounts: []shard.Account{3}, Strong: true},
		"refusal": transferOf(transfer{id: 2, from: 3, to: 4, amount: 15}.record()),
	} {
		b := newBank(t).boot()
		b.decided()
		n := b.call(b.leader(1), m)
		b.settle()
		require.Len(t, b.replies[n], 1, "the %s waits for a tick", name)
	}
}

// distantBank returns a bank whose first leader has measured a long round trip.
func distantBank(t *testing.T) (*bank, *Replica) {
	b := newBank(t).boot()
	s := b.leader(1)
	b.drop = func(l envelope) bool {
		if l.to == s {
			b.clockNs += 15e6
		}
		return false
	}
	b.tick(110)
	b.drop = nil
	return b, b.replicas[s]
}

func TestEntriesInFlightAreSpacedAndBounded(t *testing.T) {
	b, leader := distantBank(t)
	s := leader.options.Server
	b.cut[s] = true
	var calls []uint64

	// No entry can commit. Payments that arrive together get a few entries, and spaced ones get
	// more, up to the limit.
	for _, step := range []struct {
		apartNs int64
		want    int
	}{{0, burstEntries}, {spacingNs, maxEntries}} {
		for range 2 * maxEntries {
			b.clockNs += step.apartNs
			leader.SetClock(b.clockNs+int64(leader.Group.Now()), 0)
			calls = append(calls, b.call(s, transferOf(transfer{id: byte(len(calls) + 1), from: 3, to: 4, amount: 1}.record())))
			b.settle()
		}
		require.Equal(t, step.want, len(leader.queue.proposed), "payments %d ns apart", step.apartNs)
	}

	// When the followers are back, the payments are applied in order.
	b.cut[s] = false
	b.tick(3)
	for i, n := range calls {
		committed := len(b.onlyReply(n).Committed) == 1
		require.Equal(t, i < 10, committed, "payment %d from a balance of 10: %s", i+1, resultText(b.onlyReply(n)))
	}
	b.wantConsistent()
}

func TestEveryEntryInFlightIsLostWithLeadership(t *testing.T) {
	b, leader := distantBank(t)
	s := leader.options.Server
	b.cut[s] = true
	var calls []uint64
	for i := range byte(burstEntries) {
		calls = append(calls, b.call(s, transferOf(transfer{id: i + 1, from: 3, to: 4, amount: 1}.record())))
		b.settle()
	}
	b.tick(30)
	for _, n := range calls {
		require.Equal(t, wire.StatusLost, b.onlyReply(n).Status, "a payment that may still commit")
	}
}

func TestProposalRefusedDuringAHandoverFreesItsMemory(t *testing.T) {
	b, leader := bankWithMemory(t, 1<<20)
	leader.Group.TransferLeadership()
	r := b.ask(leader.options.Server, &wire.ChangeRequest{Changes: openings(leader, 1)})
	require.Equal(t, wire.StatusNotLeader, r.Status)
	require.Zero(t, leader.queue.growth)
}

// A client sends the FINISH of its last payment behind its next query.
func TestStrongQueryReleasesAFinishThatArrivesInTheSameTurn(t *testing.T) {
	b := newBank(t).boot()
	finish := b.decided()
	n := b.call(b.leader(1), query.Accounts.With(query.AccountsArgs{Accounts: []shard.Account{3}}).Message(wire.Header{}, true))
	b.call(b.leader(1), finish)
	b.settle()
	page := decodeBody[serverapi.Accounts](t, b.onlyReply(n))
	require.Equal(t, "14", page.Accounts[0].Balance)
}
