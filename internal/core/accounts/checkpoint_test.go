package accounts

import (
	"bytes"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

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
		// Encode the table as it is before Freeze.
		want := map[uint32][]byte{}
		for slot := range table.Len() {
			page := uint32(slot / PageSlots)
			want[page] = table.AppendSlot(want[page], slot)
		}
		last := -1
		store := func(pages []Page) {
			for _, p := range pages {
				require.Greater(t, int(p.Number), last, "round %d", round)
				last = int(p.Number)
				stored[p.Number] = bytes.Clone(p.Data)
			}
		}

		// Take the checkpoint in steps, while the table changes.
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

		// The stored pages show none of those changes, and no copy is left over.
		maps.DeleteFunc(stored, func(page uint32, _ []byte) bool { return int(page) >= len(want) })
		require.Equal(t, want, stored, "round %d", round)
		require.Empty(t, c.copies, "round %d", round)
	}
}

func TestCheckpointWorkIsBounded(t *testing.T) {
	const stepPages = 32
	for name, bank := range map[string]struct{ accounts, attachedBytes, mostPerStep int }{
		"many accounts":     {accounts: *checkpointAccounts, mostPerStep: stepPages * PageSlots},
		"two million holds": {accounts: 2000, attachedBytes: 1000 * 88, mostPerStep: PageSlots},
	} {
		t.Run(name, func(t *testing.T) {
			table := tableOfSize(bank.accounts)
			data := &countedData{data: make([]byte, bank.attachedBytes)}

			// Freeze encodes nothing, and only the first edit of an account encodes it.
			c := table.Freeze(data)
			table.Edit(1500)
			table.Edit(1500)
			require.Equal(t, 1, data.encoded)

			// Each step encodes a bounded number, and each account is encoded once.
			for done := false; !done; c.Take() {
				before := data.encoded
				done = c.Step(stepPages)
				n := data.encoded - before
				require.LessOrEqual(t, n, bank.mostPerStep)
			}
			require.Equal(t, table.Len(), data.encoded)
			require.Equal(t, 1, table.dirtyPages)

			// The buffers are no larger than a few steps.
			stepBytes := bank.mostPerStep * (slotSize + bank.attachedBytes)
			n := cap(c.buffer) + cap(c.lent)
			require.LessOrEqual(t, n, 4*stepBytes)
		})
	}
}

func TestCheckpointSkipsCleanPagesInSteps(t *testing.T) {
	const most = PlainPageBytes / skipBytes
	table := &Table{count: 10_000_000, pages: make([]pageMarks, 10_000_000/PageSlots)}
	c := table.Freeze(new(countedData))
	require.False(t, c.Step(1))
	require.Equal(t, most, c.next)
}
