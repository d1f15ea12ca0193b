package ledger

import (
	"encoding/binary"
	"slices"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// Change is what one shard is told to do that moves no money. Everybody else carries it as bytes. It may come twice: the second time
// it finds what it wanted.
//
// Layout: kind 1, then what the kind needs.
type Change []byte

// ChangeKind says what a Change does. The numbers are log format.
type ChangeKind uint8

// Kinds of changes.
const (
	ChangeRevoke ChangeKind = 1 // until 8, token
	ChangeOpen   ChangeKind = 2 // currency 4, credit line 16, name
	ChangeSet    ChangeKind = 3 // account 8, version 4, credit line 16, state 1
	ChangeLevel  ChangeKind = 4 // level 4 (marks.go)
	ChangeBackup ChangeKind = 5 // cut 4, time 8
	ChangeErase  ChangeKind = 6 // id 16 (erase.go)
	ChangeRefuse ChangeKind = 7 // id 16, reason 1 (refuseid.go)

	ChangeConfirmDecimals ChangeKind = 8 // any number of: currency 4, digits 1 (decimals.go)
	ChangeAddDecimals     ChangeKind = 9 // currency 4, digits 1

	ChangeOpenWithMetadata ChangeKind = 10 // currency 4, credit line 16, length of the name 1, name, metadata
	ChangeSetWithMetadata  ChangeKind = 11 // as ChangeSet, then metadata (metadata.go)

	ChangeEraseMetadata ChangeKind = 12 // account 8, version 4

	ChangeName ChangeKind = 13 // account 8, name (banknames.go)

	ChangeBackupCut ChangeKind = 14 // cut 4 (backupcuts.go)

	ChangeChart ChangeKind = 15 // index 4, entry (chart.go)

	ChangeCap    ChangeKind = 16 // cap 16, then a change that opens or sets an account (cap.go)
	ChangeFreeze ChangeKind = 17 // account 8, version 4, state 1 (freeze.go)
)

// MaxChangeBytes bounds a Change.
const MaxChangeBytes = 2 << 10

// Kind returns what the change does; 0: it is empty.
func (c Change) Kind() ChangeKind {
	if len(c) == 0 {
		return 0
	}
	return ChangeKind(c[0])
}

// Subject returns the id, or the number of the account, that a change is about, for logs. Both are
// zero for other kinds and for a change that is too short.
func (c Change) Subject() (id TransferID, account string) {
	c = c.WithoutCap()
	switch k := c.Kind(); {
	case (k == ChangeErase || k == ChangeRefuse) && len(c) > len(id):
		id = TransferID(c[1:])
	case (k == ChangeSet || k == ChangeSetWithMetadata || k == ChangeEraseMetadata || k == ChangeName || k == ChangeFreeze) && len(c) > 8:
		account = shard.Account(binary.LittleEndian.Uint64(c[1:])).String()
	}
	return id, account
}

// Known reports whether this program knows the kind. A replica that meets another one stops, as with records.
func (c Change) Known() bool { return c.Kind() >= ChangeRevoke && c.Kind() <= ChangeFreeze }

func (s *State) applyChange(c Change) Result {
	r := codec.NewReader(c)
	r.Byte() // the kind
	if s.genesis == nil {
		return Result{Code: ResultNoEffect}
	}
	switch c.Kind() {
	case ChangeRevoke:
		return s.revoke(r)
	case ChangeOpen, ChangeOpenWithMetadata:
		return s.openAccount(r, c.Kind() == ChangeOpenWithMetadata, Cap{})
	case ChangeSet, ChangeSetWithMetadata:
		return s.setAccount(r, c.Kind() == ChangeSetWithMetadata, nil)
	case ChangeCap:
		return s.applyWithCap(r)
	case ChangeFreeze:
		return s.freezeAccount(r)
	case ChangeLevel:
		return s.raiseLevel(r)
	case ChangeBackup:
		return s.noteBackup(r)
	case ChangeErase:
		return s.erase(r)
	case ChangeConfirmDecimals, ChangeAddDecimals:
		return s.recordDecimals(r, c.Kind() == ChangeConfirmDecimals)
	case ChangeEraseMetadata:
		return s.eraseInheritedMetadata(r)
	case ChangeRefuse:
		return s.refuseID(c)
	case ChangeName:
		return s.nameAccount(r)
	case ChangeBackupCut:
		return s.applyBackupCut(r)
	case ChangeChart:
		return s.changeChart(c)
	}
	panic("unreachable: change kind")
}

// Revocation ends a client's token before its time. Servers look at the list; the ledger only keeps it.
type Revocation struct {
	Token string // its id
	Until int64  // its end, in Unix seconds
}

const (
	// MaxRevoked bounds the tokens that are revoked and have not ended.
	MaxRevoked = 1000
	// maxTokenID bounds the id of a token in bytes.
	maxTokenID = 64
)

// Change returns the revocation as a change.
func (v Revocation) Change() Change {
	return append(binary.LittleEndian.AppendUint64([]byte{byte(ChangeRevoke)}, uint64(v.Until)), v.Token...)
}

func compareRevocations(a, b Revocation) int { return strings.Compare(a.Token, b.Token) }

// revoke notes a revocation. Over the bound, those of tokens that have ended make room.
func (s *State) revoke(r *codec.Reader) Result {
	v := Revocation{Until: int64(r.Uint64())}
	v.Token = string(r.Rest())
	if r.Err() != nil || v.Token == "" || len(v.Token) > maxTokenID {
		return Result{Code: ResultNoEffect, Reason: ReasonBadID}
	}
	at, known := slices.BinarySearchFunc(s.revoked, v, compareRevocations)
	if known {
		return Result{Code: ResultChanged}
	}
	if len(s.revoked) >= MaxRevoked {
		s.revoked = slices.DeleteFunc(s.revoked, func(o Revocation) bool { return o.Until < s.timeNs/1e9 })
		if at, _ = slices.BinarySearchFunc(s.revoked, v, compareRevocations); len(s.revoked) >= MaxRevoked {
			return Result{Code: ResultNoEffect, Reason: ReasonFull}
		}
	}
	s.revoked = slices.Insert(s.revoked, at, v)
	return Result{Code: ResultChanged}
}

// Revoked returns the tokens that are revoked, by id. The caller must not change them.
func (s *State) Revoked() []Revocation { return s.revoked }

// appendRevoked encodes number 4, and for each until 8, length of the id 1, id.
func (s *State) appendRevoked(b []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, uint32(len(s.revoked)))
	for _, v := range s.revoked {
		b = binary.LittleEndian.AppendUint64(b, uint64(v.Until))
		b = append(append(b, byte(len(v.Token))), v.Token...)
	}
	return b
}

func (s *State) decodeRevoked(r *codec.Reader) {
	for range r.Count(8 + 1) {
		v := Revocation{Until: int64(r.Uint64())}
		v.Token = string(r.Bytes(uint64(r.Byte())))
		if n := len(s.revoked); n >= MaxRevoked || v.Token == "" || n > 0 && compareRevocations(s.revoked[n-1], v) >= 0 {
			r.Invalid("invalid list of revoked tokens")
			return
		}
		s.revoked = append(s.revoked, v)
	}
}
