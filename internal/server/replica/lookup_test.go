package replica

import (
	"maps"
	"slices"
	"strconv"
	"testing"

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
	return wire.NewLookup(wire.Header{}, ids)
}

func TestLookupLeavesUnknownIDsOut(t *testing.T) {
	b := newBank(t).boot()
	lead, paid := b.leader(1), record(1, 1, 2, 1)
	b.ask(lead, &wire.TransferRequest{Records: []ledger.Record{paid}})
	b.ask(lead, &wire.CancelRequest{IDs: []ledger.TransferID{id(2)}})
	ids := []ledger.TransferID{id(9), id(1), id(8), id(2)}
	reply := b.ask(lead, wire.NewLookup(wire.Header{}, ids))
	found := maps.Collect(reply.LookedUp(len(ids)))
	if len(reply.Results) != 2 || found[1] == nil || found[3] == nil {
		t.Fatalf("want results for the payment and the tombstone: %+v", reply.Results)
	}
	if !found[1].Payment().Same(ledger.Operation{paid}) || found[1].State != ledger.Committed || found[3].Payment() != nil {
		t.Errorf("payment %+v, tombstone %+v", found[1], found[3])
	}
	if reply := b.ask(lead, fullLookup()); reply.Status != wire.StatusOK || len(reply.Results) != 0 {
		t.Errorf("unknown ids only: status %d, %d results", reply.Status, len(reply.Results))
	}
	// Client.LookUp sends the zero id for a transfer that has none, and counts the results.
	if reply := b.ask(lead, &wire.StatusRequest{IDs: append([]ledger.TransferID{{}}, ids...)}); len(reply.Results) != 1+len(ids) {
		t.Errorf("a STATUS that begins with the zero id has %d results, want %d", len(reply.Results), 1+len(ids))
	}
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
	b, plain := askOften(&wire.StatusRequest{IDs: fullLookup().IDs[1:]})
	if ok, busy := b.answered(plain); ok > 3 || busy == 0 {
		t.Fatalf("%d expensive queries were answered and %d refused", ok, busy)
	}
	b, lookups := askOften(fullLookup())
	if ok, busy := b.answered(lookups); ok < 32 || ok > 42 || busy != 0 {
		t.Errorf("%d lookups were answered in one tick and %d refused, want 37 and 0", ok, busy)
	}
	b.tick(6)
	if ok, _ := b.answered(lookups); ok != len(lookups) {
		t.Errorf("%d of %d lookups were answered after 6 ticks", ok, len(lookups))
	}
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
	payment := send(2, "other", &wire.TransferRequest{Records: []ledger.Record{record(1, 1, 2, 1)}})
	lookups := []uint64{send(2, "other", lookup()), send(2, "other", lookup()), send(2, "other", lookup())}
	b.settle()
	if got := b.onlyReply(payment); len(got.Committed) != 1 {
		t.Errorf("a payment during the flood: %+v", got)
	}
	b.tick(1)
	if ok, _ := b.answered(lookups); ok != len(lookups) {
		t.Errorf("%d of another token's %d lookups were answered in the next tick", ok, len(lookups))
	}
	if ok, busy := b.answered(flood); busy == 0 || ok+busy == len(flood) {
		t.Errorf("of the flood, %d lookups were answered and %d refused; some must be refused, and some still wait", ok, busy)
	}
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
	m := &wire.QueryRequest{Kind: query.Accounts.Number, Strong: true, Account: wire.AccountOptions{Identity: true}.Encode()}
	for i := range 1000 {
		m.Names = append(m.Names, "customer-"+strconv.Itoa(i))
	}
	return m
}

func TestNameLookupsGrowWithPayments(t *testing.T) {
	for _, x := range []struct{ payments, want int }{{1, 5}, {4000, 13}, {16_000, 25}} {
		b := newBank(t).boot()
		lead := b.leader(1)
		b.makeBusy()
		var lookups []uint64
		for range 40 {
			lookups = append(lookups, b.call(lead, fullNameLookup()))
		}
		m := &wire.TransferRequest{}
		for i := range x.payments {
			r := record(0, 1, 2, 1)
			r[0], r[1], r[2] = 3, byte(i>>8), byte(i)
			m.Records = append(m.Records, r)
		}
		for part := range slices.Chunk(m.Records, wire.MaxBatch) {
			b.call(lead, &wire.TransferRequest{Records: part})
		}
		b.settle()
		before, _ := b.answered(lookups)
		b.tick(1)
		if after, busy := b.answered(lookups); after-before != x.want || busy != 0 {
			t.Errorf("after %d payments, a tick answered %d lookups and refused %d, want %d and 0", x.payments, after-before, busy, x.want)
		}
	}
}

func TestNameLookupReturnsOnlyIdentities(t *testing.T) {
	b := newBank(t).boot()
	opening := ledger.Opening{Name: "customer-7", Currency: shard.CurrencyOf("EUR")}.Change()
	home, _ := b.replicas[b.leader(1)].smap.Shard(shard.InSeries(shard.SeriesOf("customer-7"), 1))
	number := b.ask(b.leader(home), &wire.ChangeRequest{Changes: []ledger.Change{opening}}).Results[0].Account
	want := `{"accounts":[{"account":"` + number.String() + `","name":"customer-7","currency":"EUR"}]}`
	if got := string(b.ask(b.leader(home), fullNameLookup()).Body); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
