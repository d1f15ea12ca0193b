package accounts

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"raftbank/internal/core/shard"
)

var checkpointAccounts = flag.Int("checkpoint-accounts", 100_000, "accounts in TestCheckpointWorkIsBounded")

// countedData attaches the same data to each account, and counts how many accounts are encoded.
type countedData struct {
	data    []byte
	encoded int
}

func (*countedData) Prefetch(int, int) {}

func (d *countedData) AppendTo(b []byte, _ int) []byte {
	d.encoded++
	return append(b, d.data...)
}

func tableOfSize(accounts int) *Table {
	t := NewTable()
	t.AddFounding(shard.Range{First: 1, Last: shard.Account(accounts)}, 10, 1)
	return t
}

// TestCheckpointIsTheTableAtFreeze edits, adds and drops accounts between the steps of successive
// checkpoints. It reads the pages of a Take as late as a job may.
func TestCheckpointIsTheTableAtFreeze(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	table, data, stored := tableOfSize(1000), new(countedData), map[uint32][]byte{}
	opened := uint64(0)
	for round := range 120 {
		want := map[uint32][]byte{}
		for slot := range table.Len() {
			page := uint32(slot / PageSlots)
			want[page] = table.AppendSlot(want[page], slot)
		}
		last := -1
		store := func(pages []Page) {
			for _, p := range pages {
				if int(p.Number) <= last {
					t.Fatalf("round %d: page %d follows page %d", round, p.Number, last)
				}
				last = int(p.Number)
				stored[p.Number] = bytes.Clone(p.Data)
			}
		}
		c := table.Freeze(data)
		var taken []Page
		for step, done := 0, false; !done; step++ {
			for range rng.IntN(8) {
				table.Edit(rng.IntN(table.Len())).Post(false, Units(1))
			}
			if rng.IntN(8) == 0 {
				opened++
				table.Add(Account{}, Identity{Number: shard.InSeries(1, opened), Name: fmt.Sprint("n", opened)})
			}
			if round == 100 && step == 0 {
				table.Keep(shard.Range{First: 1, Last: 900}, func(shard.Account) bool { return true }, data)
			}
			done = c.Step(1 + rng.IntN(3))
			store(taken)
			taken = c.Take()
		}
		store(taken)
		maps.DeleteFunc(stored, func(page uint32, _ []byte) bool { return int(page) >= len(want) })
		if !maps.EqualFunc(stored, want, bytes.Equal) || len(c.copies) > 0 {
			t.Fatalf("round %d: the pages differ from the table at Freeze, or %d copies are left", round, len(c.copies))
		}
	}
}

func TestCheckpointWorkIsBounded(t *testing.T) {
	const stepPages = 32
	for name, bank := range map[string]struct{ accounts, attachedBytes, mostPerStep int }{
		"many accounts":     {*checkpointAccounts, 0, stepPages * PageSlots},
		"two million holds": {2000, 1000 * 88, PageSlots},
	} {
		t.Run(name, func(t *testing.T) {
			table := tableOfSize(bank.accounts)
			data := &countedData{data: make([]byte, bank.attachedBytes)}
			c := table.Freeze(data)
			table.Edit(1500)
			table.Edit(1500)
			if data.encoded != 1 {
				t.Fatalf("Freeze and two edits of one account encoded %d accounts", data.encoded)
			}
			for done := false; !done; c.Take() {
				before := data.encoded
				done = c.Step(stepPages)
				if n := data.encoded - before; n > bank.mostPerStep {
					t.Fatalf("a step encoded %d accounts, want at most %d", n, bank.mostPerStep)
				}
			}
			if data.encoded != table.Len() || table.dirtyPages != 1 {
				t.Errorf("encoded %d of %d accounts, and %d pages are dirty", data.encoded, table.Len(), table.dirtyPages)
			}
			stepBytes := bank.mostPerStep * (slotSize + bank.attachedBytes)
			if n := cap(c.buffer) + cap(c.lent); n > 4*stepBytes {
				t.Errorf("the buffers have %d bytes, for steps of %d", n, stepBytes)
			}
		})
	}
}

func TestCheckpointSkipsCleanPagesInSteps(t *testing.T) {
	const most = PlainPageBytes / skipBytes
	table := &Table{count: 10_000_000, pages: make([]pageMarks, 10_000_000/PageSlots)}
	c := table.Freeze(new(countedData))
	if c.Step(1) || c.next != most {
		t.Errorf("a step passed %d pages, want %d", c.next, most)
	}
}
