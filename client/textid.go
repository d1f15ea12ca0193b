package client

import (
	"crypto/sha256"
	"fmt"
)

// MaxTextID is the length of the longest text that names a transfer or a hold.
const MaxTextID = 64

// TransferID returns the id that a text stands for, for example order-4711:1. A ULID or a UUID is an id as it is; any other text of 1 to 64 letters,
// digits and . _ - : @ is hashed. HTTP and the command line understand the same texts. Put the text into Note.ID, and it comes back as it was sent.
// Error: *Error, usage.
func TransferID(text string) (ID, error) { return TextID("transfer", "", text) }

// HoldID is TransferID for the ids of holds: a hold and a transfer may have the same text.
func HoldID(text string) (ID, error) { return TextID("hold", "", text) }

// TextID is for programs that serve others: the texts of two owners never meet, nor do those of two kinds, "transfer" and "hold".
// Error: *Error, usage.
func TextID(kind, owner, text string) (ID, error) {
	id, err := ParseID(text)
	if err == nil && owner == "" {
		return id, nil
	}
	if err == nil {
		text = id.String() // in one of several forms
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

// SentID returns the text that was sent as an id, if this owner sent it; else the id. "" is who has no owner.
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
