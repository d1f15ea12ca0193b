package ledger

import (
	"cmp"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strings"

	"raftbank/internal/support/codec"
)

// An actor's names are written to the history in a RowActor, and each row that the actor causes
// links to that row with two bytes. The names are written again only when the last copy is too far
// back for a link. Recording actors thus takes almost no space, even if callers alternate with
// every payment.

// ActorLink leads from a row to its RowActor: it is 1 plus that row's position modulo linkPeriod.
// Unlike a distance it is the same in consecutive rows, so it compresses well. 0 means no actor.
type ActorLink uint16

const (
	linkPeriod = math.MaxUint16
	// linkReach is how far back an item's first row may link. The margin allows for its other rows.
	linkReach = linkPeriod - 1024
	// maxRecentActors bounds the RowActor rows that the state remembers.
	maxRecentActors = 1024
	// maxReadActors bounds actorTable.read, the cache of older RowActor rows.
	maxReadActors = 256
)

func linkTo(position uint64) ActorLink { return ActorLink(position%linkPeriod + 1) }

// target returns the position of the RowActor, given that of the row with the link.
func (l ActorLink) target(from uint64) uint64 {
	return from - (from+linkPeriod-uint64(l-1))%linkPeriod
}

// actorRow is a RowActor.
type actorRow struct {
	position uint64
	actor    Actor
}

// actorTable has the newest RowActor rows. They decide when names are written again, so they are
// replicated state.
type actorTable struct {
	recent []actorRow       // ascending; elements never change, so a copy of the slice is a snapshot
	newest map[Actor]uint64 // each actor's last position in recent
	read   map[uint64]Actor // older rows that were read; not replicated
}

func (t *actorTable) add(row actorRow) {
	if t.newest == nil {
		t.newest = map[Actor]uint64{}
	}
	if len(t.recent) == maxRecentActors {
		if oldest := t.recent[0]; t.newest[oldest.actor] == oldest.position {
			delete(t.newest, oldest.actor)
		}
		t.recent = t.recent[1:]
	}
	t.recent = append(t.recent, row)
	t.newest[row.actor] = row.position
}

// at returns the actor of a recent RowActor.
func (t *actorTable) at(position uint64) (Actor, bool) {
	i, ok := slices.BinarySearchFunc(t.recent, position, func(r actorRow, p uint64) int { return cmp.Compare(r.position, p) })
	if !ok {
		return Actor{}, false
	}
	return t.recent[i].actor, true
}

// appendTo encodes the number of recent rows in 4 bytes, then for each its position in 8 and its
// actor.
func (t *actorTable) appendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(t.recent)))
	for _, row := range t.recent {
		b = row.actor.appendTo(binary.LittleEndian.AppendUint64(b, row.position))
	}
	return b
}

// decode reads what appendTo wrote. rows is the length of the history.
func (t *actorTable) decode(r *codec.Reader, rows uint64) {
	next := uint64(0)
	for i := range r.Count(8 + 2) {
		row := actorRow{r.Uint64(), readActor(r)}
		if i == maxRecentActors || row.position < next || row.position >= rows {
			r.Invalid("invalid list of recent actors")
			return
		}
		t.add(row)
		next = row.position + 1
	}
}

// attribution identifies the actor of the rows that are being written.
type attribution struct {
	actors    Actors // of the current command
	firstItem uint32 // of that command in its entry
	link      ActorLink
	linked    bool // link is that of the current item
}

// use gives the remaining rows of the current item a link.
func (a *attribution) use(link ActorLink) { a.link, a.linked = link, true }

// itemLink returns the link for the rows of the current item. The RowActor, if one is needed, is
// not written until the first call, so an item that writes no rows, such as a retry, adds no
// RowActor.
func (s *State) itemLink() ActorLink {
	if a := &s.acting; !a.linked {
		a.use(s.linkFor(a.actors.At(int(s.item - a.firstItem))))
	}
	return s.acting.link
}

// linkFor returns the link to an actor's RowActor. It writes a new one unless there is one within
// linkReach.
func (s *State) linkFor(a Actor) ActorLink {
	if a.Via == "" {
		return 0
	}
	position, ok := s.actors.newest[a]
	if !ok || s.history.Len()-position > linkReach {
		position = s.writeActor(a)
	}
	return linkTo(position)
}

// writeActor writes a RowActor. Its text is Via, a space and By.
func (s *State) writeActor(a Actor) (position uint64) {
	s.acting.use(0)
	row := s.newRow(RowActor, Committed, s.audit.epoch)
	s.write(row, permanentText(a.Via+" "+a.By), nil)
	s.actors.add(actorRow{row.Position, a})
	return row.Position
}

func actorIn(op Operation) Actor {
	via, by, _ := strings.Cut(op.PermanentText(), " ")
	return Actor{Via: via, By: by}
}

// ActorAt returns the actor to which the row at a position links.
func (s *State) ActorAt(position uint64, link ActorLink) Actor {
	if link == 0 {
		return Actor{}
	}
	t, target := &s.actors, link.target(position)
	if a, ok := t.at(target); ok {
		return a
	}
	a, ok := t.read[target]
	if !ok {
		a = actorIn(s.operationAt(target))
		if t.read == nil || len(t.read) == maxReadActors {
			t.read = map[uint64]Actor{}
		}
		t.read[target] = a
	}
	return a
}

// ActorOf returns the actor of a row. A commit or an abort has the actor of its vote, because
// finishing a transfer only completes that request.
func (s *State) ActorOf(r *Row) Actor {
	if len(s.actors.recent) > 0 && (r.Kind == RowCommit || r.Kind == RowAbort) {
		vote := &Row{}
		s.history.Read(r.Prev-1, vote)
		r = vote
	}
	return s.ActorAt(r.Position, r.ActorLink)
}

// replayActor repeats a RowActor.
func (p *Replay) replayActor(op Operation) error {
	a := actorIn(op)
	if a.Via == "" || !a.valid() {
		return errors.New("it does not name an actor")
	}
	p.state.writeActor(a)
	return nil
}

// followLink gives the rows that are replayed next the actor of a row.
func (p *Replay) followLink(r *Row) error {
	p.state.acting.use(r.ActorLink)
	if r.ActorLink == 0 {
		return nil
	}
	if _, ok := p.state.actors.at(r.ActorLink.target(r.Position)); !ok {
		return errors.New("its actor is not in the history")
	}
	return nil
}
