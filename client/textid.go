package client

import (
	"crypto/sha256"
	"fmt"
)

// MaxTextID is the maximum length of a text id.
const MaxTextID = 64

// TransferID converts a text id, such as order-4711:1, to an ID. A ULID or a UUID is used as it is.
// Any other text of 1 to 64 letters, digits and . _ - : @ is hashed. The HTTP API and the command
// line derive the same ID from the same text. A hash cannot be reversed, so put the text in Note.ID
// if you want to read it back.
//
// TransferID returns a usage error for any other text.
func TransferID(text string) (ID, error) { return TextID("transfer", "", text) }

// HoldID is TransferID for holds. It hashes differently, so a hold and a transfer can use the same
// text, unless that is a ULID or a UUID.
func HoldID(text string) (ID, error) { return TextID("hold", "", text) }

// TextID is TransferID for programs that act on behalf of owners. kind is "transfer" or "hold".
// Each kind and owner has its own namespace, so the same text gives different ids for different
// owners. With an owner, even a ULID or a UUID is hashed.
//
// TextID returns a usage error for an invalid text.
func TextID(kind, owner, text string) (ID, error) {
	id, err := ParseID(text)
	if err == nil && owner == "" {
		return id, nil
	}
	if err == nil {
		text = id.String() // the canonical form, so that all spellings give the same hash
	}
	if text == "" || len(text) > MaxTextID || !onlyTextIDCharacters(text) {
		return ID{}, &Error{Code: CodeUsage, Phase: "route",
			Message: fmt.Sprintf("invalid id %.100q: must be a ULID, a UUID, or 1 to %d letters, digits and . _ - : @", text, MaxTextID)}
	}
	hashed := make([]byte, 0, 192) // on the stack
	for _, s := range [...]string{"raftbank ", kind, " ", owner, " ", text} {
		hashed = append(hashed, s...)
	}
	sum := sha256.Sum256(hashed)
	return ID(sum[:16]), nil
}

// SentID returns the id to show to an owner for a transfer or hold with this note and the key id.
// That is the original text, n.ID, if this owner sent it, and otherwise id. Pass an empty owner for
// a caller without one.
func (n *Note) SentID(owner, id string) string {
	for _, kind := range []string{"transfer", "hold"} {
		if sent, err := TextID(kind, owner, n.ID); err == nil && n.ID != "" && sent.String() == id {
			return n.ID
		}
	}
	return id
}

// onlyTextIDCharacters reports whether every character of a text is allowed in an id.
func onlyTextIDCharacters(text string) bool {
	for i := range len(text) {
		switch c := text[i]; {
		case 'a' <= c && c <= 'z', '0' <= c && c <= '9', 'A' <= c && c <= 'Z':
		case c == '.', c == '_', c == '-', c == ':', c == '@':
		default:
			return false
		}
	}
	return true
}

// UUID returns a key in the spelling of a UUID, in lower case. An id that is sent as a UUID becomes
// the key itself, so this is how its sender recognizes it. UUID returns "" if the note has another id,
// or if the key lacks the version and variant of RFC 9562. One in eight other keys has them by chance.
func (n *Note) UUID(key string) string {
	if n.ID != "" {
		return ""
	}
	id, err := ParseID(key)
	version, variant := id[6]>>4, id[8]>>6
	if err != nil || version < 1 || version > 8 || variant != 0b10 {
		return ""
	}
	return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
}
