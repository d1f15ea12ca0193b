package ledger

import (
	"encoding/binary"
	"encoding/hex"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// sampleEntry returns an entry with GENESIS and the commands for transfers and audits.
func sampleEntry() *Entry {
	a := transfer{id: 1, from: 1, to: 2, amount: 3}.record()
	b := transfer{id: 2, from: 1, to: 11, amount: 4}.record()
	return &Entry{Proposer: 1<<32 | 9, Seq: 77, TimeNs: 1234567890, Commands: []Command{
		{Kind: CmdGenesis, Genesis: testGenesis(1, 10)},
		{Kind: CmdTransfer, Settled: 1, Records: []Record{a}},
		{Kind: CmdPrepare, Records: []Record{b}, Digests: []Digest{DigestOf(b)}},
		{Kind: CmdFinish, Finishes: []Finish{
			{ID: b.ID(), Digest: DigestOf(b), Commit: true, Facts: []ShardFact{{Shard: 2, Fact: FactYes, Epoch: 3}}},
			{ID: b.ID(), Digest: DigestOf(b), Reason: ReasonTimedOut},
		}},
		{Kind: CmdFinishVotes, Votes: []FinishVotes{
			{First: 2, Count: 3, Facts: []ShardFact{{Shard: 2, Fact: FactYes, Epoch: 3}, {Shard: 3, Fact: FactYes}}},
			{First: 1 << 40, Count: MaxVotes},
		}},
		{Kind: CmdPoison, Poisons: []Poison{{ID: testID(3), Digest: Digest{1}, Reason: ReasonCancelled}}},
		{Kind: CmdCancel, Cancels: []TransferID{testID(4), testID(5)}},
		{Kind: CmdAllocate, Numbers: []uint32{0, 0}},
		{Kind: CmdBarrier, Numbers: []uint32{1}},
		{Kind: CmdVoid, Numbers: []uint32{1, 7}},
		{Kind: CmdBarrier, Numbers: []uint32{2}},
		{Kind: CmdRelease, Numbers: []uint32{2}},
	}}
}

func TestEntryRoundTrip(t *testing.T) {
	want := sampleEntry()
	data := EncodeEntry(want)
	got, err := DecodeEntry(data)
	require.NoError(t, err)
	require.Equal(t, want, got)

	// A truncated or extended entry is refused.
	for n := range data {
		_, err := DecodeEntry(data[:n])
		require.ErrorIs(t, err, ErrBadEntry, "cut to %d bytes", n)
	}
	_, err = DecodeEntry(append(slices.Clone(data), 0))
	require.ErrorIs(t, err, ErrBadEntry, "with a byte more")
}

// TestRecordLayout pins the 64 bytes that clients send, logs hold and digests cover.
func TestRecordLayout(t *testing.T) {
	transfer := Transfer{
		ID:    TransferID{0xa0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 0xaf},
		Debit: 0x0102030405060708, Credit: 0x1112131415161718,
		Amount: Amount{Lo: 0x2122232425262728, Hi: 0x3132333435363738}, UserData: 0x4142434445464748,
		Currency: 0x51525354, Code: 0x6162,
	}
	want := "a00102030405060708090a0b0c0d0eaf" + "0807060504030201" + "1817161514131211" +
		"2827262524232221" + "3837363534333231" + "4847464544434241" + "54535251" + "6261" + "0000"
	r := transfer.Record()
	require.Equal(t, want, hex.EncodeToString(r[:]))
	require.Equal(t, transfer, TransferOf(&r))
}

// applyMixedEntries passes GENESIS and then a fixed pseudo-random sequence of entries to apply.
// Each entry has up to three commands.
func applyMixedEntries(entries int, apply func(index uint64, e *Entry)) {
	seed := uint64(1)
	choose := func(n int) int {
		seed = seed*6364136223846793005 + 1442695040888963407
		return int(seed>>33) % n
	}
	apply(1, &Entry{TimeNs: 5, Commands: []Command{{Kind: CmdGenesis, Genesis: testGenesis(1, 1000)}}})
	for i := range entries {
		e := &Entry{Proposer: 7, Seq: uint64(i), TimeNs: int64(choose(1000))}
		for range choose(4) {
			c := drawCommand(choose)
			for j := range c.Records {
				c.Records[j].SetID(testID(uint64(choose(entries)) + 1))
				if c.Digests != nil {
					c.Digests[j] = DigestOf(c.Records[j])
				}
			}
			e.Commands = append(e.Commands, c)
		}
		apply(uint64(i)+2, e)
	}
}

// The same entries must give a byte-identical state, whether they are applied directly, after
// encoding and decoding, or to a replica that was restored halfway.
func TestDeterminism(t *testing.T) {
	// a applies the entries directly, b decodes them, and c is restored at index 250.
	a, b, c := New(1), New(1), New(1)
	applyMixedEntries(500, func(index uint64, e *Entry) {
		want := a.Apply(index, 2, e)
		data := EncodeEntry(e)
		decoded, err := DecodeEntry(data)
		require.NoError(t, err)
		wantList(t, want, b.ApplyEncoded(index, 2, decoded, data), "index %d", index)
		if index == 250 {
			c = viaCheckpoint(t, a)
			return
		}
		got := c.Apply(index, 2, e)
		if index > 250 {
			wantList(t, want, got, "restored, index %d", index)
		}
	})
	for name, s := range map[string]*State{"decoded": b, "restored": c} {
		crcA, sumA := a.Chain()
		crcB, sumB := s.Chain()
		require.Equal(t, a.Hash(), s.Hash(), name)
		require.Equal(t, crcA, crcB, name)
		require.Equal(t, sumA, sumB, name)
		require.Equal(t, a.Hashes(), s.Hashes(), name)
		require.Equal(t, stateBytes(a), stateBytes(s), name)
	}
}

// Entries that differ in content, index or term give different chains, even if they are empty.
func TestChainTellsEntriesApart(t *testing.T) {
	e := sampleEntry()
	other := sampleEntry()
	other.Seq++
	seen := map[[32]byte]string{}
	for name, run := range map[string]func(*State){
		"entry":       func(s *State) { s.Apply(1, 1, e) },
		"later term":  func(s *State) { s.Apply(1, 2, e) },
		"later index": func(s *State) { s.Apply(2, 1, e) },
		"other entry": func(s *State) { s.Apply(1, 1, other) },
		"empty":       func(s *State) { s.Skip(1, 1) },
		"empty later": func(s *State) { s.Skip(1, 2) },
	} {
		s := New(1)
		run(s)
		crc, sum := s.Chain()
		was, twice := seen[sum]
		require.False(t, twice, "%s has the chain of %s", name, was)
		require.NotZero(t, crc, name)
		seen[sum] = name
	}
}

func TestHashPoints(t *testing.T) {
	s := New(1)
	for i := uint64(1); i <= 64*3000; i++ {
		s.Skip(i, 1)
	}

	// The state keeps a point for every 64th entry, but only the last 1,024.
	points := s.Hashes()
	require.Len(t, points, 1024)
	require.Equal(t, uint64(64*1977), points[0].Index)
	require.Equal(t, uint64(64*3000), points[1023].Index)
	require.Equal(t, points, viaCheckpoint(t, s).Hashes(), "a checkpoint has other points")
}

func FuzzDecodeEntry(f *testing.F) {
	f.Add(EncodeEntry(sampleEntry()))
	f.Add(EncodeEntry(&Entry{}))
	finish, _ := NextFinish(singleVotes(3, 2), Level)
	f.Add(EncodeEntry(&Entry{Commands: []Command{finish}}))
	f.Add(EncodeEntry(placementEntry()))
	f.Fuzz(func(t *testing.T, data []byte) {
		e, err := DecodeEntry(data)
		if err != nil {
			return
		}
		require.Equal(t, data, EncodeEntry(e))

		// Every entry that decodes can be applied.
		s := New(1)
		got := s.ApplyEncoded(1, 1, e, data)
		require.Zero(t, s.Negative(), "results %+v", got)
	})
}

// FuzzRestore uses arbitrary bytes as the head of a checkpoint. If Restore accepts them, the
// restored state must encode to the same head.
func FuzzRestore(f *testing.F) {
	s := New(1)
	applyMixedEntries(20, func(index uint64, e *Entry) { s.Apply(index, 1, e) })
	frozen := s.Freeze()
	frozen.Step(100)
	saved := pagesOfCheckpoints{}.take(frozen)
	f.Add(saved.Head)
	f.Fuzz(func(t *testing.T, head []byte) {
		back, err := Restore(1, s.history, &memoryIndex{NewIDTable()}, Saved{Head: head, Page: saved.Page})
		if err != nil {
			return
		}
		if back.genesis == nil { // Restore has replaced the shard's id
			back.shard = shard.ID(binary.LittleEndian.Uint32(head[len(checkpointMagic)+1:]))
		}
		require.Equal(t, head, back.Freeze().Head())
	})
}

func TestCheckRecord(t *testing.T) {
	ok := transfer{id: 1, from: 1, to: 2, amount: 3}.record()
	cases := []struct {
		name   string
		change func(*Transfer)
		want   Reason
	}{
		{"fine", func(*Transfer) {}, ReasonNone},
		{"largest amount", func(r *Transfer) { r.Amount = MaxMoved }, ReasonNone},
		{"zero id", func(r *Transfer) { r.ID = TransferID{} }, ReasonBadID},
		{"zero amount", func(r *Transfer) { r.Amount = Amount{} }, ReasonBadAmount},
		{"amount 2^96", func(r *Transfer) { r.Amount = Amount{Hi: 1 << 32} }, ReasonBadAmount},
		{"same account", func(r *Transfer) { r.Credit = r.Debit }, ReasonSameAccount},
		{"from account 0", func(r *Transfer) { r.Debit = 0 }, ReasonNoAccount},
		{"to account 0", func(r *Transfer) { r.Credit = 0 }, ReasonNoAccount},
		{"text", func(r *Transfer) { r.Kind = KindText }, ReasonBadFlags},
	}
	for _, c := range cases {
		r := edit(ok, c.change)
		require.Equal(t, c.want, Check(Operation{r}), c.name)
	}
	for name, at := range map[string]int{"linked": 62, "unknown kind": 63} {
		r := ok
		r[at] = 255
		require.Equal(t, ReasonBadFlags, Check(Operation{r}), name)
	}
}
