package ledger

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftbank/internal/support/codec"
)

// Revocation ends one token before it expires, or all tokens of a name that begin before a cutoff.
// Servers enforce the list of revocations; the ledger only keeps it.
type Revocation struct {
	Token string // the token's id; "" if Name is set
	Until int64  // when the last token that it covers expires, in Unix seconds

	Name    string
	request uint64 // the request number of the last RevokeName for Name

	// lastKey is at least the id of every key that can have signed a token which this revocation
	// covers (retiredkeys.go). It is 0 while it is unknown, as it always is below LevelSafeguards.
	lastKey int64
}

const (
	// MaxRevoked bounds the revocations whose tokens have not expired.
	MaxRevoked = 1000
	// CutoffAheadSeconds is how far a new cutoff is ahead of the shard's clock. Servers accept a
	// token 60 s before it begins, so the cutoff must cover such tokens too. The other 2 s allow
	// for rounding, and for the time since the shard's clock last advanced.
	CutoffAheadSeconds = 62
	// MaxTokenAgeSeconds is the longest lifetime of a token.
	MaxTokenAgeSeconds = 400 * 24 * 60 * 60
	// maxTokenID bounds the id and the name of a token in bytes.
	maxTokenID = 64
)

// Change returns the revocation of an id as a change.
func (v Revocation) Change() Change {
	return append(binary.LittleEndian.AppendUint64([]byte{byte(ChangeRevoke)}, uint64(v.Until)), v.Token...)
}

// RevokeName returns the change that revokes all tokens of a name. The shard chooses the cutoff, so
// that a caller's wrong clock can neither miss tokens nor block the name, and returns it in
// Result.TimeNs. request is a random number that keeps a duplicate from moving the cutoff.
func RevokeName(name string, request uint64) Change {
	return append(binary.LittleEndian.AppendUint64([]byte{byte(ChangeRevokeName)}, request), name...)
}

// RevokeRecordedName is RevokeName for a name that is not a customer's. From LevelSafeguards on, the
// history records only such names, because their rows cannot be erased.
func RevokeRecordedName(name string, request uint64) Change {
	c := RevokeName(name, request)
	c[0] = byte(ChangeRevokeRecordedName)
	return c
}

// Revokes reports whether the change revokes an id or a name.
func (c Change) Revokes() bool {
	k := c.Kind()
	return k == ChangeRevoke || k == ChangeRevokeName || k == ChangeRevokeRecordedName
}

// Cutoff returns the earliest start, in Unix seconds, of a token that a name's revocation spares.
func (v Revocation) Cutoff() int64 { return v.Until - MaxTokenAgeSeconds }

// Request returns the request number of a name's revocation, which is the same on all shards.
func (v Revocation) Request() uint64 { return v.request }

// MadeAt returns when the shard recorded the revocation, in Unix seconds. For an id, it is derived
// from the bound on its keys: it can be too late, and is 0 below LevelSafeguards.
func (v Revocation) MadeAt() int64 {
	if v.Name != "" {
		return v.Cutoff() - CutoffAheadSeconds
	}
	return v.lastKey
}

// Text returns the revocation as servers report it: either a token id, or a padded name followed by
// its cutoff. The second form is longer than any id, so the two cannot be confused.
func (v Revocation) Text() string {
	if v.Name == "" {
		return v.Token
	}
	return fmt.Sprint(v.Name, strings.Repeat(" ", maxTokenID-len(v.Name)), v.Cutoff())
}

// ParseRevokedName reads the Text of a name's revocation. ok is false for an id.
func ParseRevokedName(text string) (name string, cutoff int64, ok bool) {
	if len(text) <= maxTokenID {
		return "", 0, false
	}
	cutoff, err := strconv.ParseInt(text[maxTokenID:], 10, 64)
	return strings.TrimRight(text[:maxTokenID], " "), cutoff, err == nil
}

func compareRevocations(a, b Revocation) int {
	return cmp.Or(strings.Compare(a.Token, b.Token), strings.Compare(a.Name, b.Name))
}

func (v Revocation) valid() bool {
	n := len(v.Token) + len(v.Name)
	return n > 0 && n <= maxTokenID
}

// revoke applies a ChangeRevoke.
func (s *State) revoke(r *codec.Reader) Result {
	v := Revocation{Until: int64(r.Uint64())}
	v.Token = string(r.Rest())
	if r.Err() != nil || !v.valid() {
		return Result{Code: ResultNoEffect, Reason: ReasonBadID}
	}
	listed, added := s.listRevocation(v)
	if listed == nil {
		return Result{Code: ResultNoEffect, Reason: ReasonFull}
	}
	if added {
		s.boundKeys(listed)
		s.writeRevocation(fmt.Sprintf("token %+q", v.Token))
	}
	return Result{Code: ResultChanged}
}

// revokeName applies a ChangeRevokeName or, with recorded, a ChangeRevokeRecordedName. Like the
// shard's clock, a cutoff never decreases.
func (s *State) revokeName(r *codec.Reader, recorded bool) Result {
	v := Revocation{request: r.Uint64(), Until: s.timeNs/1e9 + CutoffAheadSeconds + MaxTokenAgeSeconds}
	v.Name = string(r.Rest())
	if r.Err() != nil || !v.valid() || s.marks.Level < LevelControls {
		return Result{Code: ResultNoEffect, Reason: ReasonBadID}
	}
	listed, added := s.listRevocation(v)
	if listed == nil {
		return Result{Code: ResultNoEffect, Reason: ReasonFull}
	}
	if added || listed.request != v.request {
		*listed = v
		s.boundKeys(listed)
		what := "all tokens of a name"
		if recorded || s.marks.Level < LevelSafeguards {
			what = fmt.Sprintf("all tokens of %+q", v.Name)
		}
		s.writeRevocation(what)
	}
	return Result{Code: ResultChanged, TimeNs: listed.Cutoff() * 1e9}
}

// writeRevocation records who has revoked something. The row has no other purpose, so a revocation
// without an actor has none.
func (s *State) writeRevocation(what string) {
	row := s.newRow(RowRevoke, Committed, s.audit.epoch)
	if row.ActorLink != 0 {
		s.write(row, permanentText(what), nil)
	}
}

// listRevocation returns the list's entry for an id or name, and adds v if there is none. A full
// list drops the revocations whose tokens have expired. If that frees no space, it returns nil.
func (s *State) listRevocation(v Revocation) (listed *Revocation, added bool) {
	if at, known := slices.BinarySearchFunc(s.revoked, v, compareRevocations); known {
		return &s.revoked[at], false
	}
	if len(s.revoked) >= MaxRevoked {
		s.revoked = slices.DeleteFunc(s.revoked, s.hasExpired)
	}
	if len(s.revoked) >= MaxRevoked {
		return nil, false
	}
	at, _ := slices.BinarySearchFunc(s.revoked, v, compareRevocations)
	s.revoked = slices.Insert(s.revoked, at, v)
	return &s.revoked[at], true
}

func (s *State) hasExpired(v Revocation) bool { return v.Until < s.timeNs/1e9 }

// RevokedTexts returns what servers enforce and send to clients: the Text of each revocation, and
// the text for ParseFirstKey if keys have been retired.
func (s *State) RevokedTexts() (texts []string) {
	for _, v := range s.revoked {
		texts = append(texts, v.Text())
	}
	if first := s.tokenKeys.first; first != 0 {
		texts = append(texts, FirstKeyText(first))
	}
	return texts
}

// Revoked returns the revocations, sorted by id and name. The caller must not change them.
func (s *State) Revoked() []Revocation { return s.revoked }

// appendRevoked encodes number 4, and for each until 8, length of the id 1, id. From LevelControls
// on, an empty id is followed by request 8, length of the name 1, name. From LevelSafeguards on,
// each ends with lastKey 8, and the list is followed by the newest key 4 and the first key 4.
func (s *State) appendRevoked(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(s.revoked)))
	for _, v := range s.revoked {
		b = binary.LittleEndian.AppendUint64(b, uint64(v.Until))
		b = append(append(b, byte(len(v.Token))), v.Token...)
		if v.Token == "" {
			b = binary.LittleEndian.AppendUint64(b, v.request)
			b = append(append(b, byte(len(v.Name))), v.Name...)
		}
		if s.marks.Level >= LevelSafeguards {
			b = binary.LittleEndian.AppendUint64(b, uint64(v.lastKey))
		}
	}
	if s.marks.Level >= LevelSafeguards {
		b = binary.LittleEndian.AppendUint32(b, s.tokenKeys.newest)
		b = binary.LittleEndian.AppendUint32(b, s.tokenKeys.first)
	}
	return b
}

func (s *State) decodeRevoked(r *codec.Reader, level uint32) {
	for range r.Count(8 + 1) {
		v := Revocation{Until: int64(r.Uint64())}
		v.Token = string(r.Bytes(uint64(r.Byte())))
		if v.Token == "" && level >= LevelControls {
			v.request = r.Uint64()
			v.Name = string(r.Bytes(uint64(r.Byte())))
		}
		if level >= LevelSafeguards {
			v.lastKey = int64(r.Uint64())
		}
		if n := len(s.revoked); n >= MaxRevoked || !v.valid() || n > 0 && compareRevocations(s.revoked[n-1], v) >= 0 {
			r.Invalid("invalid list of revoked tokens")
			return
		}
		s.revoked = append(s.revoked, v)
	}
	if level >= LevelSafeguards {
		s.tokenKeys = tokenKeys{newest: r.Uint32(), first: r.Uint32()}
	}
}
