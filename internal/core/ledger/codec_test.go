package ledger

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"reflect"
	"slices"
	"testing"

	"raftbank/internal/core/shard"
)

// sampleEntry returns an entry with GENESIS and the commands for transfers and audits.
func sampleEntry() *Entry {
	a, b := testRecord(1, 1, 2, 3), testRecord(2, 1, 11, 4)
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
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("decoded %+v, %v; want %+v", got, err, want)
	}
	for n := range data {
		if _, err := DecodeEntry(data[:n]); !errors.Is(err, ErrBadEntry) {
			t.Fatalf("cut to %d bytes: %v", n, err)
		}
	}
	if _, err := DecodeEntry(append(slices.Clone(data), 0)); !errors.Is(err, ErrBadEntry) {
		t.Fatalf("with a byte more: %v", err)
	}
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
	if hex.EncodeToString(r[:]) != want {
		t.Errorf("encoded %x, want %s", r, want)
	}
	if back := TransferOf(&r); back != transfer {
		t.Errorf("decoded %+v, want %+v", back, transfer)
	}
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
	a, b, c := New(1), New(1), New(1)
	applyMixedEntries(500, func(index uint64, e *Entry) {
		want := a.Apply(index, 2, e)
		data := EncodeEntry(e)
		decoded, err := DecodeEntry(data)
		if err != nil {
			t.Fatal(err)
		}
		if got := b.ApplyEncoded(index, 2, decoded, data); !slices.Equal(got, want) {
			t.Fatalf("index %d: results %+v and %+v", index, got, want)
		}
		if index == 250 {
			c = viaCheckpoint(t, a)
		} else if got := c.Apply(index, 2, e); index > 250 && !slices.Equal(got, want) {
			t.Fatalf("restored, index %d: results %+v and %+v", index, got, want)
		}
	})
	for _, s := range []*State{b, c} {
		crcA, sumA := a.Chain()
		crcB, sumB := s.Chain()
		if a.Hash() != s.Hash() || crcA != crcB || sumA != sumB || !slices.Equal(a.Hashes(), s.Hashes()) {
			t.Errorf("hash %x, chain %x; want %x, %x", s.Hash(), sumB, a.Hash(), sumA)
		}
		if !bytes.Equal(stateBytes(a), stateBytes(s)) {
			t.Error("states differ")
		}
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
		if was, twice := seen[sum]; twice || crc == 0 {
			t.Errorf("%s has the chain of %s, CRC %x", name, was, crc)
		}
		seen[sum] = name
	}
}

func TestHashPoints(t *testing.T) {
	s := New(1)
	for i := uint64(1); i <= 64*3000; i++ {
		s.Skip(i, 1)
	}
	points := s.Hashes()
	if len(points) != 1024 || points[0].Index != 64*1977 || points[1023].Index != 64*3000 {
		t.Errorf("%d points, %d to %d", len(points), points[0].Index, points[len(points)-1].Index)
	}
	if !slices.Equal(viaCheckpoint(t, s).Hashes(), points) {
		t.Error("a checkpoint has other points")
	}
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
		if got := EncodeEntry(e); !bytes.Equal(got, data) {
			t.Fatalf("re-encoded %x, want %x", got, data)
		}
		// Every entry that decodes can be applied.
		s := New(1)
		got := s.ApplyEncoded(1, 1, e, data)
		if s.Negative() != 0 {
			t.Fatalf("applied: %+v, want no negative balance", got)
		}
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
		if got := back.Freeze(); !bytes.Equal(got.Head(), head) {
			t.Fatalf("the head is again %x, not %x", got.Head(), head)
		}
	})
}

func TestCheckRecord(t *testing.T) {
	ok := testRecord(1, 1, 2, 3)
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
		if got := Check(Operation{r}); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
	for name, at := range map[string]int{"linked": 62, "unknown kind": 63} {
		r := ok
		r[at] = 255
		if Check(Operation{r}) != ReasonBadFlags {
			t.Errorf("%s: %s, want ReasonBadFlags", name, Check(Operation{r}))
		}
	}
}
