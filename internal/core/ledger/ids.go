package ledger

import (
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/oklog/ulid/v2"
)

// TransferID is the 128-bit id that a client gives to an operation. Any value but zero is valid.
// Ids that are ordered by time, such as ULIDs, take the least space in the id index.
type TransferID [16]byte

// ErrBadID is wrapped by every error of ParseTransferID.
var ErrBadID = errors.New("invalid transfer id")

// badID is an error of ParseTransferID. Its message is formatted only on demand, because every text
// id is first tried as a ULID or a UUID.
type badID struct{ text, why string }

func (e *badID) Error() string { return fmt.Sprintf("%v: %q %s", ErrBadID, e.text, e.why) }

func (e *badID) Unwrap() error { return ErrBadID }

// String returns the 26-character ULID text.
func (id TransferID) String() string { return ulid.ULID(id).String() }

// IsZero reports whether the id is unset.
func (id TransferID) IsZero() bool { return id == TransferID{} }

// Compare orders ids by their bytes: -1, 0 or 1.
func (id TransferID) Compare(o TransferID) int { return ulid.ULID(id).Compare(ulid.ULID(o)) }

// ParseTransferID reads a ULID (26 characters) or a UUID (36 characters with dashes, or 32 hex
// digits). Errors wrap ErrBadID.
func ParseTransferID(s string) (TransferID, error) {
	switch len(s) {
	case ulid.EncodedSize:
		u, err := ulid.ParseStrict(s)
		if err != nil || s[0] > '7' {
			return TransferID{}, &badID{s, "is not a ULID"}
		}
		return nonZero(TransferID(u), s)
	case 36, 32:
		digits := s
		if len(s) == 36 && s[8] == '-' && s[13] == '-' && s[18] == '-' && s[23] == '-' {
			digits = s[:8] + s[9:13] + s[14:18] + s[19:23] + s[24:]
		}
		var id TransferID
		raw, err := hex.DecodeString(digits)
		if err != nil || len(raw) != len(id) {
			return TransferID{}, &badID{s, "is not a UUID"}
		}
		copy(id[:], raw)
		return nonZero(id, s)
	}
	return TransferID{}, &badID{s, "must be a ULID (26 characters) or a UUID"}
}

func nonZero(id TransferID, text string) (TransferID, error) {
	if id.IsZero() {
		return TransferID{}, &badID{text, "is zero"}
	}
	return id, nil
}
