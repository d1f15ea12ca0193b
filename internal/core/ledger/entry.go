package ledger

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
	"raftbank/internal/support/invariant"
)

// entryVersion is the first byte of every encoded entry.
const entryVersion = 3

// Sizes in bytes of the elements of an encoded entry.
const (
	entryHeaderSize   = 1 + 8 + 8 + 8 + 4
	commandHeaderSize = 1 + 8 + 4
	digestSize        = 32
	finishSize        = 16 + digestSize + 1 + 1 + 2 // before its facts
	factSize          = 4 + 1 + 4 + 3*8
	factTimeSize      = 8 // in addition, if the fact is marked factTimed
	poisonSize        = 16 + digestSize + 1
	finishVotesSize   = 8 + 4 // before the number of its facts
	cancelSize        = 16
	numberSize        = 4
	greetingSize      = 4 + 8
	changeSize        = 4 + 1                          // at least
	genesisSize       = 16 + 4 + 8 + 4 + 4 + 4 + 4 + 4 // before the map's assignments and the members
	assignmentSize    = 4 + 8 + 8
	memberSize        = 8
)

// factTimed is added to the kind of a fact that is followed by its time. It appears only from
// LevelFacts on.
const factTimed = 0x80

// commandVersioned is added to the kind of a command that is followed by its version, which is then
// above shard.FirstVersion.
const commandVersioned = 0x80

// commandAttributed is added to the kind of a command whose items are followed by their actors.
const commandAttributed = 0x40

// votesTextElsewhere is added to the count of a FinishVotes with TextElsewhere.
const votesTextElsewhere = 1 << 31

// votesSameFacts is added to the count of a FinishVotes with SameFacts, which then ends there.
const votesSameFacts = 1 << 30

// MaxFacts bounds the facts of one Finish.
const MaxFacts = 1<<16 - 1

// MaxVotes bounds the votes of one FinishVotes.
const MaxVotes = 4096

// ErrBadEntry is wrapped by every error of DecodeEntry, except those that wrap ErrFormat.
var ErrBadEntry = errors.New("invalid ledger entry")

// EncodeEntry returns the entry's bytes for the log. Equal entries have equal bytes.
//
// The layout is little endian, with sizes in bytes: version 1, proposer 8, seq 8, time 8, number of
// commands 4. Each command then has:
//
//   - kind 1, followed by the table's version 4 if it has commandVersioned;
//   - settled account 8;
//   - number of records or items 4, and those records or items;
//   - in a PREPARE, number of digests 4, and the digests;
//   - the actors, if the kind has commandAttributed.
func EncodeEntry(e *Entry) []byte { return AppendEntry(nil, e) }

// AppendEntry is like EncodeEntry, but appends to b.
func AppendEntry(b []byte, e *Entry) []byte {
	size := entryHeaderSize
	for i := range e.Commands {
		c := &e.Commands[i]
		size += commandHeaderSize + c.Actors.Bytes() + len(c.Votes)*(finishVotesSize+factSize+factTimeSize)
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
	kind := byte(c.Kind)
	if len(c.Actors) > 0 {
		kind |= commandAttributed
	}
	if c.Version > shard.FirstVersion {
		b = binary.LittleEndian.AppendUint32(append(b, kind|commandVersioned), uint32(c.Version))
	} else {
		b = append(b, kind)
	}
	b = binary.LittleEndian.AppendUint64(b, uint64(c.Settled))
	n := 0
	switch c.Kind {
	case CmdFinishVotes:
		n = len(c.Votes)
	case CmdTransfer, CmdPrepare:
		n = len(c.Records)
	default:
		n = c.Items()
	}
	b = c.appendItems(binary.LittleEndian.AppendUint32(b, uint32(n)))
	if len(c.Actors) > 0 {
		b = c.Actors.AppendTo(b)
	}
	return b
}

func (c *Command) appendItems(b []byte) []byte {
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
			invariant.Check(!c.Votes[i].SameFacts || repeatsFacts(c.Votes, i), "finish votes: only repeated facts are left out")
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
	case CmdPlacement:
		for i := range c.Steps {
			b = c.Steps[i].appendTo(b)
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
	count := f.Count | uint32(flag(f.TextElsewhere))*votesTextElsewhere
	if f.SameFacts {
		return binary.LittleEndian.AppendUint32(b, count|votesSameFacts)
	}
	b = binary.LittleEndian.AppendUint32(b, count)
	return appendFacts(b, f.Facts)
}

func appendFacts(b []byte, facts []ShardFact) []byte {
	b = binary.LittleEndian.AppendUint16(b, uint16(len(facts)))
	for _, fact := range facts {
		b = binary.LittleEndian.AppendUint32(b, uint32(fact.Shard))
		kind := byte(fact.Fact)
		if fact.TimeNs != 0 {
			kind |= factTimed
		}
		b = append(b, kind)
		b = binary.LittleEndian.AppendUint32(b, fact.Epoch)
		b = binary.LittleEndian.AppendUint64(b, fact.SignedTerm)
		b = fact.Entry.appendTo(b)
		if fact.TimeNs != 0 {
			b = binary.LittleEndian.AppendUint64(b, uint64(fact.TimeNs))
		}
	}
	return b
}

func (g *Genesis) appendTo(b []byte) []byte {
	b = append(b, g.Bank[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(g.Shard))
	b = binary.LittleEndian.AppendUint64(b, g.OpeningBalance)
	b = binary.LittleEndian.AppendUint32(b, uint32(g.Currency))
	b = binary.LittleEndian.AppendUint32(b, uint32(g.BankAccounts))
	b = binary.LittleEndian.AppendUint32(b, uint32(g.Map.Version()))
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

// DecodeEntry is the inverse of EncodeEntry, and rejects any other encoding of an entry. It is safe
// on any input, and its allocations are bounded by the input's length. Errors wrap ErrFormat if the
// entry has a version or a kind of content that this program does not know, and otherwise
// ErrBadEntry.
func DecodeEntry(b []byte) (*Entry, error) {
	e := &Entry{}
	if err := e.Decode(b); err != nil {
		return nil, err
	}
	e.arena = arena{} // the entry will not be reused
	return e, nil
}

// Decode is like DecodeEntry, but reuses e's memory. It invalidates everything that e held before,
// including slices taken from it, even if it fails. After an error, e's contents are undefined.
func (e *Entry) Decode(b []byte) error {
	e.reset()
	r := codec.NewReader(b)
	if v := r.Byte(); r.Err() == nil && v != entryVersion {
		return FormatError{What: "log entry", Version: uint32(v), Oldest: entryVersion, Newest: entryVersion, migratable: v == entryVersion01}
	}
	e.Proposer = r.Uint64()
	e.Seq = r.Uint64()
	e.TimeNs = int64(r.Uint64())
	n := r.Count(commandHeaderSize)
	e.Commands = slices.Grow(e.Commands, n)[:n]
	for i := range e.Commands {
		e.Commands[i].decode(r, &e.arena)
	}
	err := r.End()
	if err == nil || errors.Is(err, ErrFormat) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrBadEntry, err)
}

// reset empties the entry, but keeps its memory.
func (e *Entry) reset() {
	clear(e.Commands)
	*e = Entry{Commands: e.Commands[:0], arena: e.arena}
	e.arena.reset()
}

// arena backs the slices of a decoded entry's commands. All commands share one buffer for each type
// of item, so its size depends on the largest entry, and not on how that is divided into commands.
type arena struct {
	records  []Record
	digests  []Digest
	finishes []Finish
	votes    []FinishVotes
	facts    []ShardFact
	poisons  []Poison
	cancels  []TransferID
	numbers  []uint32
}

// reset makes everything that alloc has returned available again.
func (m *arena) reset() {
	*m = arena{
		records: m.records[:0], digests: m.digests[:0], finishes: m.finishes[:0], votes: m.votes[:0],
		facts: m.facts[:0], poisons: m.poisons[:0], cancels: m.cancels[:0], numbers: m.numbers[:0],
	}
}

// alloc returns the next n elements of a buffer, without clearing them. The result has no spare
// capacity, so appending to it cannot overwrite other elements.
//
// If the buffer is too short, alloc replaces it, and earlier results keep pointing into the old
// one. The new buffer is at least twice as large, so all old ones together are no larger than it
// is. It is also less than twice as large as the entry needs.
func alloc[T any](piece *[]T, n int) []T {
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

// decode reads a command, and allocates its items from m.
func (c *Command) decode(r *codec.Reader, m *arena) {
	*c = Command{Kind: CommandKind(r.Byte())}
	var flags CommandKind // an unknown kind keeps its bits, for the error
	if kind := c.Kind &^ (commandVersioned | commandAttributed); kind != 0 && kind <= CmdPlacement {
		c.Kind, flags = kind, c.Kind-kind
	}
	if flags&commandVersioned != 0 {
		c.Version = shard.Version(r.Uint32())
		if c.Version <= shard.FirstVersion {
			r.Invalid("a command must not state the first version")
		}
	}
	c.Settled = shard.Account(r.Uint64())
	c.decodeItems(r, m)
	if flags&commandAttributed != 0 {
		c.Actors = ReadActors(r, c.Items())
		if c.Actors == nil {
			r.Invalid("a command announces actors, but has none")
		}
	}
}

func (c *Command) decodeItems(r *codec.Reader, m *arena) {
	switch c.Kind {
	case CmdGenesis:
		if r.Count(genesisSize) != 1 {
			r.Invalid("a genesis command must have exactly one item")
			return
		}
		c.Genesis = decodeGenesis(r)
	case CmdTransfer:
		c.Records = readRecords(r, m)
	case CmdPrepare:
		c.Records = readRecords(r, m)
		c.Digests = alloc(&m.digests, r.Count(digestSize))
		for i := range c.Digests {
			r.Fill(c.Digests[i][:])
		}
		if len(c.Digests) != Operations(c.Records) {
			r.Invalid("a PREPARE must have one digest for each operation")
		}
	case CmdFinish:
		c.Finishes = alloc(&m.finishes, r.Count(finishSize))
		for i := range c.Finishes {
			c.Finishes[i].decode(r, m)
		}
	case CmdFinishVotes:
		c.Votes = alloc(&m.votes, r.Count(finishVotesSize))
		for i := range c.Votes {
			c.Votes[i].decode(r, m, c.Votes[:i])
		}
	case CmdPoison:
		c.Poisons = alloc(&m.poisons, r.Count(poisonSize))
		for i := range c.Poisons {
			p := &c.Poisons[i]
			r.Fill(p.ID[:])
			r.Fill(p.Digest[:])
			p.Reason = Reason(r.Byte())
		}
	case CmdCancel:
		c.Cancels = alloc(&m.cancels, r.Count(cancelSize))
		for i := range c.Cancels {
			r.Fill(c.Cancels[i][:])
		}
	case CmdBarrier, CmdVoid, CmdRelease, CmdAllocate:
		c.Numbers = alloc(&m.numbers, r.Count(numberSize))
		for i := range c.Numbers {
			c.Numbers[i] = r.Uint32()
			if c.Kind == CmdAllocate && c.Numbers[i] != 0 {
				r.Invalid("an allocate command must not contain a number")
			}
		}
	case CmdGreet:
		for range r.Count(greetingSize) {
			c.Greetings = append(c.Greetings, Greeting{Shard: shard.ID(r.Uint32()), Term: r.Uint64()})
		}
	case CmdChange:
		for range r.Count(changeSize) {
			change := Change(slices.Clone(r.Bytes(uint64(r.Uint32()))))
			if err := change.Check(); err != nil {
				r.Fail(err)
			}
			c.Changes = append(c.Changes, change)
		}
	case CmdPlacement:
		for range r.Count(stepSize) {
			c.Steps = append(c.Steps, readStep(r))
		}
	case 0:
		r.Invalid("command has no kind")
	default:
		r.Fail(unknownKind("command kind", uint8(c.Kind)))
	}
}

func (f *Finish) decode(r *codec.Reader, m *arena) {
	r.Fill(f.ID[:])
	r.Fill(f.Digest[:])
	f.Commit = r.Bool()
	f.Reason = Reason(r.Byte())
	f.Facts = decodeFacts(r, m)
}

// decode reads the run that follows the earlier ones of its command.
func (f *FinishVotes) decode(r *codec.Reader, m *arena, earlier []FinishVotes) {
	f.First, f.Count = r.Uint64(), r.Uint32()
	f.TextElsewhere = f.Count&votesTextElsewhere != 0
	f.SameFacts = f.Count&votesSameFacts != 0
	f.Count &^= votesTextElsewhere | votesSameFacts
	if f.Count == 0 || f.Count > MaxVotes {
		r.Invalid("a finish command has an invalid number of votes")
	}
	switch {
	case !f.SameFacts:
		f.Facts = decodeFacts(r, m)
	case len(earlier) == 0:
		r.Invalid("the first run of a finish command must have its own facts")
	default:
		f.Facts = earlier[len(earlier)-1].Facts
	}
}

func readRecords(r *codec.Reader, m *arena) []Record {
	records := alloc(&m.records, r.Count(RecordSize))
	b := r.Bytes(uint64(len(records)) * RecordSize) // Count has checked the length
	for i := range records {
		if records[i] = Record(b[i*RecordSize:]); !records[i].Known() {
			r.Fail(unknownKind("record kind", uint8(records[i].kind())))
			break
		}
	}
	return records
}

func decodeFacts(r *codec.Reader, m *arena) []ShardFact {
	n := int(r.Uint16())
	if !r.Has(n, factSize) {
		return nil
	}
	facts := alloc(&m.facts, n)
	for i := range facts {
		facts[i] = ShardFact{Shard: shard.ID(r.Uint32()), Fact: Fact(r.Byte()), Epoch: r.Uint32(), SignedTerm: r.Uint64(), Entry: readEntryID(r)}
		if f := &facts[i]; f.Fact&factTimed != 0 {
			f.Fact &^= factTimed
			if f.TimeNs = int64(r.Uint64()); f.TimeNs <= 0 {
				r.Invalid("a timed fact must have a positive time")
			}
		}
	}
	return facts
}

func decodeGenesis(r *codec.Reader) *Genesis {
	g := &Genesis{}
	r.Fill(g.Bank[:])
	g.Shard = shard.ID(r.Uint32())
	g.OpeningBalance = r.Uint64()
	g.Currency, g.BankAccounts = shard.Currency(r.Uint32()), int(r.Uint32())
	version := shard.Version(r.Uint32())
	nParts := int(r.Uint32())
	nMembers := int(r.Uint32())
	if !r.Has(nParts, assignmentSize) {
		return g
	}
	parts := make([]shard.Assignment, nParts)
	for i := range parts {
		parts[i].Shard = shard.ID(r.Uint32())
		parts[i].Range = shard.Range{First: shard.Account(r.Uint64()), Last: shard.Account(r.Uint64())}
		if i > 0 && parts[i].Range.First <= parts[i-1].Range.First {
			r.Invalid("map is not in account order")
			return g
		}
	}
	m, err := shard.NewMap(parts)
	if err == nil && version != shard.FirstVersion {
		err = fmt.Errorf("founding map has version %d", version)
	}
	if err != nil {
		r.Invalid("%v", err)
		return g
	}
	g.Map = m
	if !r.Has(nMembers, memberSize) || nMembers == 0 {
		return g
	}
	g.Members = make([]uint64, nMembers)
	for i := range g.Members {
		g.Members[i] = r.Uint64()
	}
	return g
}
