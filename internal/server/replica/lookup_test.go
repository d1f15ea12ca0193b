package replica

import (
	"maps"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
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
		b.rows(10) // the log has advanced, so expensive queries get their small allowance
		for range maxExpensive + 30 {
			requests = append(requests, b.call(b.leader(1), b.copied(m)))
		}
		b.settle()
		return b, requests
	}
	b, plain := askOften(&wire.StatusRequest{IDs: fullLookup().IDs[1:]})
	if ok, busy := b.answered(plain); ok > 1 || busy == 0 {
		t.Fatalf("%d expensive queries were answered and %d refused", ok, busy)
	}
	b, lookups := askOften(fullLookup())
	if ok, busy := b.answered(lookups); ok < 20 || ok > 30 || busy != 0 {
		t.Errorf("%d lookups were answered in one tick and %d refused, want 25 and 0", ok, busy)
	}
	b.tick(6)
	if ok, _ := b.answered(lookups); ok != len(lookups) {
		t.Errorf("%d of %d lookups were answered after 6 ticks", ok, len(lookups))
	}
}

func TestFloodOfLookupsStarvesNobody(t *testing.T) {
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
	for i := range uint64(2000) {
		flood = append(flood, send(100+i%100, "greedy", fullLookup()))
	}
	b.settle()
	payment := send(2, "other", &wire.TransferRequest{Records: []ledger.Record{record(1, 1, 2, 1)}})
	lookups := []uint64{send(2, "other", fullLookup()), send(2, "other", fullLookup()), send(2, "other", fullLookup())}
	b.settle()
	if got := b.one(payment); len(got.Committed) != 1 {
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
