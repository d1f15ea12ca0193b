package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// entryVersion is the first byte of every encoded entry.
const entryVersion = 3

// Sizes in bytes of encoded parts.
const (
	entryHeaderSize   = 1 + 8 + 8 + 8 + 4
	commandHeaderSize = 1 + 8 + 4
	digestSize        = 32
	finishSize        = 16 + digestSize + 1 + 1 + 2 // before its facts
	factSize          = 4 + 1 + 4 + 3*8
	poisonSize        = 16 + digestSize + 1
	finishVotesSize   = 8 + 4 + 2 // before its facts
	cancelSize        = 16
	numberSize        = 4
	greetingSize      = 4 + 8
	changeSize        = 4 + 1                          // at least
	genesisSize       = 16 + 4 + 8 + 4 + 4 + 4 + 4 + 4 // before map parts and members
	partSize          = 4 + 8 + 8
	memberSize        = 8
)

// MaxFacts bounds the facts of one Finish.
const MaxFacts = 1<<16 - 1

// MaxVotes bounds the votes of one FinishVotes.
const MaxVotes = 4096

// ErrBadEntry is wrapped by every error of DecodeEntry but those that wrap ErrFormat.
var ErrBadEntry = errors.New("invalid ledger entry")

// EncodeEntry returns the entry's bytes for the log. Equal entries have equal bytes.
//
// Layout, little endian: version 1, proposer 8, seq 8, time 8, number of commands 4; then each
// command: kind 1, settled account 8, number of records or items 4, these; of PREPARE number of digests 4, digests.
func EncodeEntry(e *Entry) []byte { return AppendEntry(nil, e) }

// AppendEntry appends to b what EncodeEntry returns.
func AppendEntry(b []byte, e *Entry) []byte {
	size := entryHeaderSize
	for i := range e.Commands {
		c := &e.Commands[i]
		size += commandHeaderSize + len(c.Votes)*(finishVotesSize+factSize)
		if c.Kind != CmdFinishVotes {
			size += len(c.Records)*(RecordSize+digestSize) + len(c.Finishes)*finishSize + len(c.Poisons)*poisonSize + len(c.Cancels)*cancelSize
		}
	}
	b = append(slices.Grow(b, size), entryVersion)
	b = binary.LittleEndian.AppendUint64(b, e.Proposer)
	b = binary.LittleEndian.AppendUint64(b, e.Seq)
	b = binary.LittleEndian.AppendUint64(b, uint64(e.TimeNs))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(e.Commands)))
	for i := range e.Commands {
		b = e.Commands[i].appendTo(b)
	}
	return b
}

func (c *Command) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(append(b, byte(c.Kind)), uint64(c.Settled))
	n := 0
	switch c.Kind {
	case CmdFinishVotes:
		n = len(c.Votes)
	case CmdTransfer, CmdPrepare:
		n = len(c.Records)
	default:
		n = c.Items()
	}
	b = binary.LittleEndian.AppendUint32(b, uint32(n))
	switch c.Kind {
	case CmdGenesis:
		b = c.Genesis.appendTo(b)
	case CmdTransfer:
		for i := range c.Records {
			b = append(b, c.Records[i][:]...)
		}
	case CmdPrepare:
		for i := range c.Records {
			b = append(b, c.Records[i][:]...)
		}
		b = binary.LittleEndian.AppendUint32(b, uint32(len(c.Digests)))
		for i := range c.Digests {
			b = append(b, c.Digests[i][:]...)
		}
	case CmdFinish:
		for i := range c.Finishes {
			b = c.Finishes[i].appendTo(b)
		}
	case CmdFinishVotes:
		for i := range c.Votes {
			b = c.Votes[i].appendTo(b)
		}
	case CmdPoison:
		for i := range c.Poisons {
			b = append(b, c.Poisons[i].ID[:]...)
			b = append(b, c.Poisons[i].Digest[:]...)
			b = append(b, byte(c.Poisons[i].Reason))
		}
	case CmdCancel:
		for i := range c.Cancels {
			b = append(b, c.Cancels[i][:]...)
		}
	case CmdBarrier, CmdVoid, CmdRelease, CmdAllocate:
		for _, n := range c.Numbers {
			b = binary.LittleEndian.AppendUint32(b, n)
		}
	case CmdGreet:
		for _, g := range c.Greetings {
			b = binary.LittleEndian.AppendUint32(b, uint32(g.Shard))
			b = binary.LittleEndian.AppendUint64(b, g.Term)
		}
	case CmdChange:
		for _, change := range c.Changes {
			b = append(binary.LittleEndian.AppendUint32(b, uint32(len(change))), change...)
		}
	default:
		panic("unreachable: command kind")
	}
	return b
}

func (f *Finish) appendTo(b []byte) []byte {
	invariant.Check(len(f.Facts) <= MaxFacts, "finish: too many facts")
	b = append(b, f.ID[:]...)
	b = append(b, f.Digest[:]...)
	b = append(b, flag(f.Commit), byte(f.Reason))
	return appendFacts(b, f.Facts)
}

func (f *FinishVotes) appendTo(b []byte) []byte {
	invariant.Check(f.Count > 0 && f.Count <= MaxVotes && len(f.Facts) <= MaxFacts, "finish votes: too many, or none")
	b = binary.LittleEndian.AppendUint64(b, f.First)
	b = binary.LittleEndian.AppendUint32(b, f.Count)
	return appendFacts(b, f.Facts)
}

func appendFacts(b []byte, facts []ShardFact) []byte {
	b = binary.LittleEndian.AppendUint16(b, uint16(len(facts)))
	for _, fact := range facts {
		b = binary.LittleEndian.AppendUint32(b, uint32(fact.Shard))
		b = append(b, byte(fact.Fact))
		b = binary.LittleEndian.AppendUint32(b, fact.Epoch)
		b = binary.LittleEndian.AppendUint64(b, fact.Signed)
		b = fact.Entry.appendTo(b)
	}
	return b
}

func (g *Genesis) appendTo(b []byte) []byte {
	b = append(b, g.Bank[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(g.Shard))
	b = binary.LittleEndian.AppendUint64(b, g.OpeningBalance)
	b = binary.LittleEndian.AppendUint32(b, uint32(g.Currency))
	b = binary.LittleEndian.AppendUint32(b, uint32(g.BankAccounts))
	b = binary.LittleEndian.AppendUint32(b, g.Map.Epoch())
	parts := g.Map.Assignments()
	b = binary.LittleEndian.AppendUint32(b, uint32(len(parts)))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(g.Members)))
	for _, p := range parts {
		b = binary.LittleEndian.AppendUint32(b, uint32(p.Shard))
		b = binary.LittleEndian.AppendUint64(b, uint64(p.Range.First))
		b = binary.LittleEndian.AppendUint64(b, uint64(p.Range.Last))
	}
	for _, m := range g.Members {
		b = binary.LittleEndian.AppendUint64(b, m)
	}
	return b
}

func flag(set bool) byte {
	if set {
		return 1
	}
	return 0
}

// DecodeEntry reads what EncodeEntry wrote, and only that: it accepts no second encoding of an
// entry. Any input is safe; what it allocates is bounded by the input's length. Errors wrap ErrFormat
// if the entry has a version or a kind of content that this version does not know, else ErrBadEntry.
func DecodeEntry(b []byte) (*Entry, error) {
	e := &Entry{}
	if err := e.Decode(b); err != nil {
		return nil, err
	}
	e.memory = memory{} // it is not decoded into again
	return e, nil
}

// Decode is DecodeEntry into an entry whose memory is used again: what it held before is gone. So it is after an error, and
// then the entry is of no use.
func (e *Entry) Decode(b []byte) error {
	e.reset()
	r := reader{b: b}
	if v := r.u8(); r.err == nil && v != entryVersion {
		return FormatError{What: "log entry", Version: uint32(v), Oldest: entryVersion, Newest: entryVersion, migratable: v == entryVersion01}
	}
	e.Proposer, e.Seq, e.TimeNs = r.u64(), r.u64(), int64(r.u64())
	n := r.count(commandHeaderSize)
	e.Commands = slices.Grow(e.Commands, n)[:n]
	for i := range e.Commands {
		e.Commands[i].decode(&r, &e.memory)
	}
	err := r.end()
	if err == nil || errors.Is(err, ErrFormat) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrBadEntry, err)
}

// reset empties an entry. It keeps its memory.
func (e *Entry) reset() {
	clear(e.Commands)
	*e = Entry{Commands: e.Commands[:0], memory: e.memory}
	e.memory.reset()
}

// memory is where the items of a decoded entry's commands lie: all of a kind in one piece, wherever in the entry they stand.
// So it is no larger than the largest entries need, however many commands those have.
type memory struct {
	records  []Record
	digests  []Digest
	finishes []Finish
	votes    []FinishVotes
	facts    []ShardFact
	poisons  []Poison
	cancels  []TransferID
	numbers  []uint32
}

// reset takes back all that room has handed out.
func (m *memory) reset() {
	*m = memory{
		records: m.records[:0], digests: m.digests[:0], finishes: m.finishes[:0], votes: m.votes[:0],
		facts: m.facts[:0], poisons: m.poisons[:0], cancels: m.cancels[:0], numbers: m.numbers[:0],
	}
}

// room takes n elements off a piece of memory, whatever they hold. If the piece is too short, a new one takes its place, and what
// was handed out stays in the old one. The new one is at least twice as large, so that all old ones together are no larger,
// and less than twice what the entry needs, or just that. Appending to the elements moves them away.
func room[T any](piece *[]T, n int) []T {
	if n == 0 {
		return nil
	}
	from := len(*piece)
	if n > cap(*piece)-from {
		*piece, from = make([]T, 0, max(n, 2*cap(*piece))), 0
	}
	to := from + n
	*piece = (*piece)[:to]
	return (*piece)[from:to:to]
}

// decode reads a command. Its items lie in m.
func (c *Command) decode(r *reader, m *memory) {
	*c = Command{Kind: CommandKind(r.u8()), Settled: shard.Account(r.u64())}
	switch c.Kind {
	case CmdGenesis:
		if r.count(genesisSize) != 1 {
			r.fail("a genesis command must have exactly one item")
			return
		}
		c.Genesis = decodeGenesis(r)
	case CmdTransfer:
		c.Records = room(&m.records, r.count(RecordSize))
		for i := range c.Records {
			r.record(&c.Records[i])
		}
	case CmdPrepare:
		c.Records = room(&m.records, r.count(RecordSize))
		for i := range c.Records {
			r.record(&c.Records[i])
		}
		c.Digests = room(&m.digests, r.count(digestSize))
		for i := range c.Digests {
			copy(c.Digests[i][:], r.take(digestSize))
		}
		if len(c.Digests) != Operations(c.Records) {
			r.fail("a PREPARE must have one digest for each operation")
		}
	case CmdFinish:
		c.Finishes = room(&m.finishes, r.count(finishSize))
		for i := range c.Finishes {
			c.Finishes[i].decode(r, m)
		}
	case CmdFinishVotes:
		c.Votes = room(&m.votes, r.count(finishVotesSize))
		for i := range c.Votes {
			c.Votes[i].decode(r, m)
		}
	case CmdPoison:
		c.Poisons = room(&m.poisons, r.count(poisonSize))
		for i := range c.Poisons {
			p := &c.Poisons[i]
			copy(p.ID[:], r.take(16))
			copy(p.Digest[:], r.take(digestSize))
			p.Reason = Reason(r.u8())
		}
	case CmdCancel:
		c.Cancels = room(&m.cancels, r.count(cancelSize))
		for i := range c.Cancels {
			copy(c.Cancels[i][:], r.take(16))
		}
	case CmdBarrier, CmdVoid, CmdRelease, CmdAllocate:
		c.Numbers = room(&m.numbers, r.count(numberSize))
		for i := range c.Numbers {
			c.Numbers[i] = r.u32()
			if c.Kind == CmdAllocate && c.Numbers[i] != 0 {
				r.fail("an allocate command must not contain a number")
			}
		}
	case CmdGreet:
		for range r.count(greetingSize) {
			c.Greetings = append(c.Greetings, Greeting{Shard: shard.ID(r.u32()), Term: r.u64()})
		}
	case CmdChange:
		for range r.count(changeSize) {
			change := Change(slices.Clone(r.bytes(int(r.u32()))))
			if err := change.Check(); err != nil {
				r.failWith(err)
			}
			c.Changes = append(c.Changes, change)
		}
	case 0:
		r.fail("command has no kind")
	default:
		r.failWith(unknownKind("command kind", uint8(c.Kind)))
	}
}

func (f *Finish) decode(r *reader, m *memory) {
	copy(f.ID[:], r.take(16))
	copy(f.Digest[:], r.take(digestSize))
	f.Commit = r.flag()
	f.Reason = Reason(r.u8())
	f.Facts = decodeFacts(r, m)
}

func (f *FinishVotes) decode(r *reader, m *memory) {
	f.First, f.Count = r.u64(), r.u32()
	if f.Count == 0 || f.Count > MaxVotes {
		r.fail("a finish command has an invalid number of votes")
	}
	f.Facts = decodeFacts(r, m)
}

func (r *reader) record(to *Record) {
	if copy(to[:], r.take(RecordSize)); !to.Known() {
		r.failWith(unknownKind("record kind", uint8(to.kind())))
	}
}

func decodeFacts(r *reader, m *memory) []ShardFact {
	n := int(r.u16())
	if !r.has(n, factSize) {
		return nil
	}
	facts := room(&m.facts, n)
	for i := range facts {
		facts[i] = ShardFact{Shard: shard.ID(r.u32()), Fact: Fact(r.u8()), Epoch: r.u32(), Signed: r.u64(), Entry: r.entryID()}
	}
	return facts
}

func decodeGenesis(r *reader) *Genesis {
	g := &Genesis{}
	copy(g.Bank[:], r.take(16))
	g.Shard = shard.ID(r.u32())
	g.OpeningBalance = r.u64()
	g.Currency, g.BankAccounts = shard.Currency(r.u32()), int(r.u32())
	epoch, nParts, nMembers := r.u32(), int(r.u32()), int(r.u32())
	if !r.has(nParts, partSize) {
		return g
	}
	parts := make([]shard.Assignment, nParts)
	for i := range parts {
		parts[i].Shard = shard.ID(r.u32())
		parts[i].Range = shard.Range{First: shard.Account(r.u64()), Last: shard.Account(r.u64())}
		if i > 0 && parts[i].Range.First <= parts[i-1].Range.First {
			r.fail("map is not in account order")
			return g
		}
	}
	m, err := shard.NewMap(epoch, parts)
	if err != nil {
		r.fail(err.Error())
		return g
	}
	g.Map = m
	if !r.has(nMembers, memberSize) || nMembers == 0 {
		return g
	}
	g.Members = make([]uint64, nMembers)
	for i := range g.Members {
		g.Members[i] = r.u64()
	}
	return g
}
