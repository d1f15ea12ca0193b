package ledger

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// This file bounds the work of calls that the event loop makes, whatever the size of the bank.

func openLarge(accounts shard.Account) *machine {
	table, _ := shard.NewMap([]shard.Assignment{{Shard: 1, Range: shard.Range{First: 1, Last: accounts}}})
	return openIn(table, 1, 1000)
}

func holdOn(a shard.Account, id uint64) Record {
	return Transfer{ID: testID(id), Kind: KindHold, Debit: a, Credit: shard.Fees, Amount: Units(1), UserData: 100}.Record()
}

func TestEntryLeavesFewAccountsToHash(t *testing.T) {
	m := openLarge(70_000)
	require.LessOrEqual(t, reflect.ValueOf(m.accounts).FieldByName("stale").Len(), 1<<16)
	hash := m.Hash()
	for slot := range m.accounts.Len() {
		m.accounts.Edit(slot)
	}
	require.Equal(t, hash, m.Hash(), "hashing in portions gives another hash")
}

func TestHoldIndexGrowsInSteps(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	x, hashes := newHoldIndex(), map[holdRef]uint32{}
	inOld := func() (n int) {
		for _, s := range x.old {
			n += int(flag(s.at != 0))
		}
		return n
	}
	for at := holdRef(1); at <= 1000; at++ {
		// Each put moves only a few holds out of the old table.
		before, size := inOld(), len(x.slots)
		hashes[at] = rng.Uint32() | 3 // long chains, which wrap around
		x.put(hashes[at], at)
		if len(x.slots) > size {
			before = x.used - 1
		}
		moved := before - inOld()
		require.LessOrEqual(t, moved, holdMoves, "holds moved by put %d", at)

		// Meanwhile, a removed hold is gone, and all others are found.
		if gone := 1 + holdRef(rng.IntN(int(at))); at%3 == 0 && hashes[gone] != 0 {
			x.remove(hashes[gone], gone)
			require.Zero(t, x.find(hashes[gone], func(h holdRef) bool { return h == gone }), "hold %d was not removed", gone)
			delete(hashes, gone)
		}
		for want, hash := range hashes {
			if x.find(hash, func(h holdRef) bool { return h == want }) != want { // too hot for require
				t.Fatalf("hold %d is lost after %d puts", want, at)
			}
		}
	}
}

func TestOldestVoteIsFoundAtOnce(t *testing.T) {
	m := open(1, 100)
	for id := range uint64(50) {
		m.prepare(transfer{id: id + 1, from: 1, to: 11, amount: 1}.record())
	}
	for id := range uint64(40) {
		m.finish(transfer{id: 40 - id, from: 1, to: 11, amount: 1}.record(), false, ShardFact{Shard: 2, Fact: FactAborted})
	}

	// The search begins after the 40 finished votes.
	got := m.FirstPrepared(3)
	require.Equal(t, 40, m.prepared.first)
	require.Len(t, got, 3)
	require.Equal(t, testID(41), got[0])
}

func TestListsStopAtTheirLimits(t *testing.T) {
	// The shard has more accounts and holds than any of the calls below may visit.
	m := openLarge(2 * maxSkippedSlots)
	for i := range MaxAccountsScanned + 10 {
		m.do(changeCommand(Opening{Name: fmt.Sprint("u", i)}.Change()))
	}
	for id := range uint64(20) {
		m.transfer(holdOn(1, id+1))
	}
	m.do(Command{Kind: CmdAllocate, Numbers: []uint32{0}}, Command{Kind: CmdBarrier, Numbers: []uint32{1}})
	filtered := 0
	m.Filter("", "", 1, func(*Account) bool {
		filtered++
		return false
	})
	_, closing, _ := m.Closing(1, ClosingPlace{BankOnly: true}, 5)
	for _, c := range []struct {
		what      string
		got, want int
	}{
		{"accounts filtered", filtered, MaxAccountsScanned + 1},
		{"accounts skipped by a closing", closing.Slot, maxSkippedSlots},
		{"holds expired", len(m.DueHolds(200e9, 5)), 5},
		{"holds of a payer", len(m.HoldsOf(1, math.MaxUint64, 5)), 5},
		{"holds for a payee", len(m.HoldsFor(shard.Fees, math.MaxUint64, 5)), 5},
	} {
		require.Equal(t, c.want, c.got, c.what)
	}
}

// BenchmarkPauses measures the steps that are not divided over turns, and a whole count, for a
// million accounts or holds (docs/internals/benchmarks.md).
func BenchmarkPauses(b *testing.B) {
	const n = 1_000_000
	fastest := map[string]time.Duration{}
	measure := func(unit string, step func()) {
		began := time.Now()
		step()
		if took := time.Since(began); fastest[unit] == 0 || took < fastest[unit] {
			fastest[unit] = took
		}
	}
	split := shard.Split{Parent: 1, Child: 2, Servers: []shard.Server{{ID: 4, Addr: "a:1"}}}
	for b.Loop() {
		var m *machine
		measure("found-ms", func() { m = openLarge(n) })
		_, walk := m.BeginCount()
		measure("count-ms", func() { walk.Step(n + 1) })
		measure("split-ms", func() { m.logSplit(split) })

		m = openLarge(10)
		for i := range n {
			m.do(changeCommand(Opening{Name: fmt.Sprint("u", i)}.Change()))
		}
		measure("split-named-ms", func() { m.logSplit(split) })

		m = openLarge(n / 500)
		for id := range uint64(n) {
			m.transfer(holdOn(shard.Account(1+id/500), id+1))
		}
		measure("upgrade-holds-ms", m.scheduleEmptyHolds)
		measure("grow-holds-ms", func() { m.holds.due = growIfFull(m.holds.due[:n:n]) })
		measure("split-holds-ms", func() { m.logSplit(split) })
	}
	for unit, took := range fastest {
		b.ReportMetric(took.Seconds()*1000, unit)
	}
}
