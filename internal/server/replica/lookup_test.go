package replica

import (
	"maps"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// fullLookup returns the largest lookup, of ids that no test uses.
func fullLookup() *wire.StatusRequest {
	ids := make([]ledger.TransferID, wire.MaxLookedUp)
	for i := range ids {
		ids[i] = ledger.TransferID{7, byte(i >> 8), byte(i)}
	}
	return &wire.StatusRequest{IDs: ids, Lookup: true}
}

func TestLookupLeavesUnknownIDsOut(t *testing.T) {
	b := newBank(t).boot()
	lead, paid := b.leader(1), transfer{id: 1, from: 1, to: 2, amount: 1}.record()
	b.ask(lead, transferOf(paid))
	b.ask(lead, &wire.CancelRequest{IDs: []ledger.TransferID{id(2)}})

	// Only the payment and the tombstone have results.
	ids := []ledger.TransferID{id(9), id(1), id(8), id(2)}
	reply := b.ask(lead, &wire.StatusRequest{IDs: ids, Lookup: true})
	found := maps.Collect(reply.LookedUp(len(ids)))
	require.Len(t, reply.Results, 2)
	require.NotNil(t, found[1])
	require.NotNil(t, found[3])
	require.True(t, found[1].Payment().Same(ledger.Operation{paid}))
	require.Equal(t, ledger.Committed, found[1].State)
	require.Nil(t, found[3].Payment())

	// A lookup of unknown ids succeeds without results.
	reply = b.ask(lead, fullLookup())
	require.Equal(t, wire.StatusOK, reply.Status)
	require.Empty(t, reply.Results)

	// Client.LookUp sends the zero id for a transfer that has none, and counts the results.
	reply = b.ask(lead, &wire.StatusRequest{IDs: append([]ledger.TransferID{{}}, ids...)})
	require.Len(t, reply.Results, 1+len(ids))
}

// In one tick, a server answers far more lookups than expensive queries of the same size. It refuses
// none of them, but they have a limit too.
func TestLookupsHaveTheirOwnAllowance(t *testing.T) {
	askOften := func(m *wire.StatusRequest) (b *bank, requests []uint64) {
		b = newBank(t).boot()
		b.makeBusy()
		for range maxExpensive + 30 {
			requests = append(requests, b.call(b.leader(1), b.copied(m)))
		}
		b.settle()
		return b, requests
	}

	// Of the expensive queries, a tick answers at most three, and some are refused.
	b, plain := askOften(&wire.StatusRequest{IDs: fullLookup().IDs})
	ok, busy := b.answered(plain)
	require.LessOrEqual(t, ok, 3)
	require.NotZero(t, busy)

	// Of as many lookups, it answers about 37, and none is refused.
	b, lookups := askOften(fullLookup())
	ok, busy = b.answered(lookups)
	require.GreaterOrEqual(t, ok, 32)
	require.LessOrEqual(t, ok, 42)
	require.Zero(t, busy)

	// The rest follow within six ticks.
	b.tick(6)
	ok, _ = b.answered(lookups)
	require.Equal(t, len(lookups), ok)
}

func TestFloodOfLookupsDoesNotStarveOthers(t *testing.T) {
	t.Run("ids", func(t *testing.T) { testFlood(t, 2000, func() wire.Message { return fullLookup() }) })
	t.Run("names", func(t *testing.T) { testFlood(t, 1000, func() wire.Message { return fullNameLookup() }) })
}

// testFlood sends n lookups with one token, and then a payment and its lookups with another.
func testFlood(t *testing.T, n uint64, lookup func() wire.Message) {
	b := newBank(t).boot()
	lead := b.leader(1)
	r := b.replicas[lead]
	send := func(conn uint64, token string, m wire.Message) uint64 {
		b.nextCall++
		h := wire.HeaderOf(m)
		h.Request, h.Shard, h.Placement = b.nextCall, 1, 1
		r.Identify(conn, token)
		r.StepClient(conn, m)
		return h.Request
	}
	var flood []uint64
	for i := range n {
		flood = append(flood, send(100+i%100, "greedy", lookup()))
	}
	b.settle()

	// The other token's payment commits at once, and its lookups are answered in the next tick.
	payment := send(2, "other", transferOf(transfer{id: 1, from: 1, to: 2, amount: 1}.record()))
	lookups := []uint64{send(2, "other", lookup()), send(2, "other", lookup()), send(2, "other", lookup())}
	b.settle()
	require.Len(t, b.onlyReply(payment).Committed, 1, "a payment during the flood")
	b.tick(1)
	ok, _ := b.answered(lookups)
	require.Equal(t, len(lookups), ok)

	// Part of the flood is refused, and part still waits.
	ok, busy := b.answered(flood)
	require.NotZero(t, busy)
	require.NotEqual(t, len(flood), ok+busy)
}

// makeBusy reduces the spare time of the first shard's leader to the minimum for a few seconds.
func (b *bank) makeBusy() {
	b.replicas[b.leader(1)].queries.load.entries.add(10_000)
	b.tick(1)
}

// answered counts the requests that were answered with OK, and with BUSY.
func (b *bank) answered(requests []uint64) (ok, busy int) {
	for _, n := range requests {
		for _, reply := range b.replies[n] {
			switch reply.Status {
			case wire.StatusOK:
				ok++
			case wire.StatusBusy:
				busy++
			}
		}
	}
	return ok, busy
}

// fullNameLookup returns a lookup of 1,000 names.
func fullNameLookup() *wire.QueryRequest {
	args := query.AccountsArgs{Options: query.AccountOptions{Identity: true}}
	for i := range 1000 {
		args.Names = append(args.Names, "customer-"+strconv.Itoa(i))
	}
	return query.Accounts.With(args).Message(wire.Header{}, true)
}

func TestNameLookupsGrowWithPayments(t *testing.T) {
	for _, x := range []struct{ payments, want int }{{1, 5}, {4000, 13}, {16_000, 25}} {
		b := newBank(t).boot()
		lead := b.leader(1)
		b.makeBusy()

		// Queue more lookups than a tick can answer, and then send the payments.
		var lookups []uint64
		for range 40 {
			lookups = append(lookups, b.call(lead, fullNameLookup()))
		}
		m := &wire.TransferRequest{}
		for i := range x.payments {
			r := transfer{id: 0, from: 1, to: 2, amount: 1}.record()
			r[0], r[1], r[2] = 3, byte(i>>8), byte(i)
			m.Records = append(m.Records, r)
		}
		for part := range slices.Chunk(m.Records, wire.MaxBatch) {
			b.call(lead, &wire.TransferRequest{Records: part})
		}
		b.settle()

		// The more payments there were, the more lookups the next tick answers.
		before, _ := b.answered(lookups)
		b.tick(1)
		after, busy := b.answered(lookups)
		require.Equal(t, x.want, after-before, "after %d payments", x.payments)
		require.Zero(t, busy, "after %d payments", x.payments)
	}
}

func TestNameLookupReturnsOnlyIdentities(t *testing.T) {
	b := newBank(t).boot()
	opening := ledger.Opening{Name: "customer-7", Currency: shard.CurrencyOf("EUR")}.Change()
	home, _ := b.replicas[b.leader(1)].smap.Shard(shard.InSeries(shard.SeriesOf("customer-7"), 1))
	number := b.ask(b.leader(home), &wire.ChangeRequest{Changes: []ledger.Change{opening}}).Results[0].Account
	want := `{"accounts":[{"account":"` + number.String() + `","name":"customer-7","currency":"EUR"}]}`
	require.Equal(t, want, string(b.ask(b.leader(home), fullNameLookup()).Body))
}
