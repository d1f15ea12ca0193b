package ledger

import (
	"encoding/binary"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// Change is an encoded request to one shard that moves no money, such as opening an account. Other
// packages pass it on as opaque bytes. Changes are idempotent, because a client may send one twice.
//
// The first byte is the ChangeKind, and the rest depends on the kind.
type Change []byte

// ChangeKind says what a Change does. The numbers are part of the log format.
type ChangeKind uint8

// Kinds of changes, with the fields that follow the kind and their sizes in bytes.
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

	ChangeRevokeName         ChangeKind = 18 // request 8, name (revoke.go)
	ChangeRevokeRecordedName ChangeKind = 19 // as ChangeRevokeName
	ChangeKeys               ChangeKind = 20 // oldest 4, newest 4 (retiredkeys.go)
)

// MaxChangeBytes bounds the length of a Change.
const MaxChangeBytes = 2 << 10

// Kind returns the kind of the change, or 0 if it is empty.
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

// Known reports whether this program knows the kind. A replica stops at an unknown kind, as it does
// for records.
func (c Change) Known() bool { return c.Kind() >= ChangeRevoke && c.Kind() <= ChangeKeys }

func (s *State) applyChange(c Change) Result {
	r := codec.NewReader(c)
	r.Byte() // the kind
	if s.genesis == nil {
		return Result{Code: ResultNoEffect}
	}
	switch c.Kind() {
	case ChangeRevoke:
		return s.revoke(r)
	case ChangeRevokeName, ChangeRevokeRecordedName:
		return s.revokeName(r, c.Kind() == ChangeRevokeRecordedName)
	case ChangeKeys:
		return s.noteKeys(r)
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
