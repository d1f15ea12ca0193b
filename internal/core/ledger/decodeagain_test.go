package ledger

import (
	"bytes"
	"math/rand/v2"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

func randomBytes(rng *rand.Rand, b []byte) {
	for i := range b {
		b[i] = byte(rng.Uint32())
	}
}

func randomFacts(rng *rand.Rand) []ShardFact {
	var facts []ShardFact
	for range rng.IntN(4) {
		facts = append(facts, ShardFact{Shard: shard.ID(rng.Uint32()), Fact: Fact(rng.IntN(5)), Epoch: rng.Uint32(),
			SignedTerm: rng.Uint64(), Entry: EntryID{Index: rng.Uint64(), Term: rng.Uint64()}})
	}
	return facts
}

// randomCommand returns a command with n random items. GENESIS always has one.
func randomCommand(rng *rand.Rand, kind CommandKind, n int) Command {
	c := Command{Kind: kind, Settled: shard.Account(rng.IntN(2))}
	if kind == CmdGenesis {
		c.Genesis = testGenesis(shard.ID(rng.IntN(3)+1), rng.Uint64())
		return c
	}
	var record [RecordSize]byte
	for range n {
		var id TransferID
		var digest Digest
		randomBytes(rng, record[:RecordSize-2]) // of a known kind, and not linked
		randomBytes(rng, id[:])
		randomBytes(rng, digest[:])
		switch kind {
		case CmdTransfer:
			c.Records = append(c.Records, Record(record[:]))
		case CmdPrepare:
			c.Records, c.Digests = append(c.Records, Record(record[:])), append(c.Digests, digest)
		case CmdFinish:
			c.Finishes = append(c.Finishes, Finish{
				ID: id, Digest: digest, Commit: rng.IntN(2) == 0, Reason: Reason(rng.IntN(13)), Facts: randomFacts(rng),
			})
		case CmdFinishVotes:
			c.Votes = append(c.Votes, FinishVotes{First: rng.Uint64(), Count: uint32(rng.IntN(MaxVotes) + 1), Facts: randomFacts(rng)})
		case CmdPoison:
			c.Poisons = append(c.Poisons, Poison{ID: id, Digest: digest, Reason: Reason(rng.IntN(13))})
		case CmdCancel:
			c.Cancels = append(c.Cancels, id)
		case CmdAllocate:
			c.Numbers = append(c.Numbers, 0)
		case CmdBarrier, CmdVoid, CmdRelease:
			c.Numbers = append(c.Numbers, rng.Uint32())
		case CmdGreet:
			c.Greetings = append(c.Greetings, Greeting{Shard: shard.ID(rng.Uint32()), Term: rng.Uint64()})
		case CmdChange:
			c.Changes = append(c.Changes, Revocation{Token: "t", Until: rng.Int64()}.Change())
		}
	}
	return c
}

func randomEntry(rng *rand.Rand) *Entry {
	e := &Entry{Proposer: rng.Uint64(), Seq: rng.Uint64(), TimeNs: int64(rng.Uint64())}
	for range rng.IntN(8) {
		e.Commands = append(e.Commands, randomCommand(rng, CommandKind(rng.IntN(int(CmdChange))+1), rng.IntN(6)))
	}
	return e
}

// Random entries are decoded into the same Entry, with damaged ones in between.
func TestReusedEntryDecodesLikeANewOne(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 9))
	var used Entry
	for n := range 3000 {
		want := randomEntry(rng)
		data := EncodeEntry(want)
		if rng.IntN(4) == 0 {
			damaged := bytes.Clone(data)
			damaged[rng.IntN(len(data))] ^= 1 << rng.IntN(8)
			_ = used.Decode(damaged[:rng.IntN(len(data))+1])
		}
		fresh, err := DecodeEntry(data)
		require.NoError(t, err, "entry %d", n)
		require.NoError(t, used.Decode(data), "entry %d, again", n)
		got := withoutBuffers(&used)
		require.Equal(t, withoutBuffers(fresh), got, "entry %d", n)
		require.Equal(t, withoutBuffers(want), got, "entry %d", n)
	}
}

// withoutBuffers returns an entry's contents in a form that require.Equal can compare: without
// the decoder's buffers, and with nil for an empty list of commands.
func withoutBuffers(e *Entry) Entry {
	return Entry{Proposer: e.Proposer, Seq: e.Seq, TimeNs: e.TimeNs, Commands: append([]Command(nil), e.Commands...)}
}

func TestDecodeOfAnUnknownVersionClearsTheEntry(t *testing.T) {
	var e Entry
	data := EncodeEntry(sampleEntry())
	require.NoError(t, e.Decode(data))
	data[0]++
	err := e.Decode(data)
	require.Error(t, err)
	require.Empty(t, e.Commands)
	require.Zero(t, e.Seq)
}

// Appending to one command's items must not overwrite those of the next command.
func TestDecodedCommandsDoNotOverlap(t *testing.T) {
	a := transfer{id: 1, from: 1, to: 2, amount: 3}.record()
	b := transfer{id: 2, from: 2, to: 3, amount: 4}.record()
	data := EncodeEntry(&Entry{Commands: []Command{
		{Kind: CmdTransfer, Records: []Record{a}}, {Kind: CmdTransfer, Settled: 1, Records: []Record{b}},
	}})
	var e Entry
	for range 3 { // the commands share a buffer only once the entry is reused
		require.NoError(t, e.Decode(data))
	}
	e.Commands[0].Records = append(e.Commands[0].Records, Record{})
	require.Equal(t, b, e.Commands[1].Records[0])
}

// heapBytes returns the size of the live heap.
func heapBytes() int {
	runtime.GC()
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

// Each entry has one large command, of varying kind and position. The retained memory must be a
// small multiple of the largest entry, instead of growing with the number of positions.
func TestReusedEntryRetainsBoundedMemory(t *testing.T) {
	const positions, items = 60, 8190
	rng := rand.New(rand.NewPCG(1, 1))
	small := [2]Command{randomCommand(rng, CmdCancel, 1), randomCommand(rng, CmdTransfer, 1)}
	fact := []ShardFact{{Shard: 2, Fact: FactYes}}
	manyFacts := Command{Kind: CmdFinish, Finishes: []Finish{{Facts: make([]ShardFact, MaxFacts)}}}
	large := []Command{
		randomCommand(rng, CmdPrepare, items), randomCommand(rng, CmdFinish, items), randomCommand(rng, CmdFinishVotes, items),
		randomCommand(rng, CmdPoison, items), randomCommand(rng, CmdCancel, items), randomCommand(rng, CmdBarrier, items), manyFacts,
	}
	var used Entry
	before, largest := heapBytes(), 0
	for position := positions - 1; position >= 0; position-- { // downwards, so that a large command's slot is not overwritten
		for _, l := range large {
			e := &Entry{}
			for i := range positions {
				e.Commands = append(e.Commands, small[i%2], Command{Kind: CmdFinish, Finishes: []Finish{{Facts: fact}}})
			}
			e.Commands[2*position] = l
			data := EncodeEntry(e)
			largest = max(largest, len(data))
			require.NoError(t, used.Decode(data), "an entry cannot be decoded")
		}
	}
	kept := heapBytes() - before
	runtime.KeepAlive(large)
	runtime.KeepAlive(used)
	t.Logf("%d bytes kept, the largest entry has %d", kept, largest)
	require.LessOrEqual(t, kept, 8*largest)
}

func TestReusedEntryDecodesWithoutAllocating(t *testing.T) {
	rng := rand.New(rand.NewPCG(2, 2))
	for kind := CmdTransfer; kind <= CmdFinishVotes; kind++ {
		var used Entry
		data := EncodeEntry(&Entry{Commands: []Command{randomCommand(rng, kind, 8190)}})
		allocations := testing.AllocsPerRun(10, func() {
			if err := used.Decode(data); err != nil {
				t.Fatal(err)
			}
		})
		require.Zero(t, allocations, "kind %d", kind)
	}
}
