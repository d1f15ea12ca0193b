package ledger

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"sort"
	"strings"
	"unicode"
	"unicode/utf8"

	"raftbank/internal/support/codec"
)

// Actor says who asked for a change. It is outside the operation's digest, and decides nothing
// (docs/internals/protocol/text.md, "Actors"). The zero value means that none is recorded.
type Actor struct {
	// Via is the name of the token on the connection. The server sets it.
	Via string
	// By is the caller for whom Via claims to have acted, or "" if it acted for itself.
	By string
}

// MaxCallerBytes bounds Actor.By.
const MaxCallerBytes = 120

// Caller returns By, or Via if By is empty.
func (a Actor) Caller() string { return cmp.Or(a.By, a.Via) }

// CheckCaller returns an error if a name cannot be an Actor's By. The rule also applies when a log
// is decoded, so it must not depend on the version of Unicode.
func CheckCaller(name string) error {
	if name == "" || len(name) > MaxCallerBytes || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return fmt.Errorf("invalid actor %.130q: must be 1 to %d bytes of UTF-8 without control characters", name, MaxCallerBytes)
	}
	return nil
}

// valid reports whether the names that the actor has can be stored.
func (a Actor) valid() bool {
	if a.By != "" && CheckCaller(a.By) != nil {
		return false
	}
	return len(a.Via) <= maxTokenID && !strings.ContainsFunc(a.Via, func(r rune) bool { return r <= ' ' || r > '~' })
}

// appendTo encodes Via and By, each after its length in 1 byte.
func (a Actor) appendTo(b []byte) []byte {
	b = append(append(b, byte(len(a.Via))), a.Via...)
	return append(append(b, byte(len(a.By))), a.By...)
}

func readActor(r *codec.Reader) Actor {
	var a Actor
	a.Via = string(r.Bytes(uint64(r.Byte())))
	a.By = string(r.Bytes(uint64(r.Byte())))
	if !a.valid() {
		r.Invalid("invalid actor")
	}
	return a
}

// ActorRun gives an actor to the items from First on, up to the next run.
type ActorRun struct {
	First uint32
	Actor
}

// actorRunSize is the size in bytes of an encoded run, without its names.
const actorRunSize = 4 + 1 + 1

// Actors has the actors of the items of a request, a command or a list, in ascending runs. Items
// before the first run have none.
type Actors []ActorRun

// At returns the actor of an item.
func (runs Actors) At(item int) Actor {
	next := sort.Search(len(runs), func(i int) bool { return int(runs[i].First) > item })
	if next == 0 {
		return Actor{}
	}
	return runs[next-1].Actor
}

// Set gives an actor to an item and all later ones. Items must be set in ascending order.
func (runs *Actors) Set(item int, a Actor) {
	var last Actor
	if n := len(*runs); n > 0 {
		last = (*runs)[n-1].Actor
	}
	if a != last {
		*runs = append(*runs, ActorRun{uint32(item), a})
	}
}

// Join appends the actors of another list, which has count items. Its item 0 becomes item number
// first.
func (runs *Actors) Join(first, count int, more Actors) {
	for item := range count {
		runs.Set(first+item, more.At(item))
	}
}

// Through turns the actors that a client claimed into the actors to record, given the name of the
// token on the client's connection. Via is always set to that name, whatever the client claimed. If
// the connection has no token, there are no actors.
func (runs Actors) Through(token string) Actors {
	if token == "" {
		return nil
	}
	var actors Actors
	if len(runs) == 0 || runs[0].First > 0 {
		actors.Set(0, Actor{Via: token})
	}
	for _, run := range runs {
		a := Actor{Via: token}
		if run.By != token {
			a.By = run.By
		}
		actors.Set(int(run.First), a)
	}
	return actors
}

// Bytes returns the size of the encoded runs.
func (runs Actors) Bytes() (n int) {
	for _, run := range runs {
		n += actorRunSize + len(run.Via) + len(run.By)
	}
	return n
}

// AppendTo encodes the number of runs in 4 bytes. Each run follows: the number of its first item in
// 4 bytes, and then its actor.
func (runs Actors) AppendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(runs)))
	for _, run := range runs {
		b = run.appendTo(binary.LittleEndian.AppendUint32(b, run.First))
	}
	return b
}

// ReadActors reads what AppendTo wrote, and fails if it has more than limit runs.
func ReadActors(r *codec.Reader, limit int) (runs Actors) {
	n := r.Count(actorRunSize)
	if n > limit {
		r.Invalid("%d actors, but the limit is %d", n, limit)
	}
	for i := 0; i < n && r.Err() == nil; i++ {
		runs = append(runs, ActorRun{r.Uint32(), readActor(r)})
		if i > 0 && runs[i].First <= runs[i-1].First {
			r.Invalid("the actors are out of order")
		}
	}
	return runs
}
