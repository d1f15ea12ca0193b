package client

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// MaxTextID is the maximum length of a text id.
const MaxTextID = 64

// SetID gives a request a text id, such as order-4711:1, as the HTTP API does. It sets the request's
// ID, which makes a retry safe, and its Note.ID, which shows the text in statements and events. A
// ULID or a UUID is the ID itself, and leaves Note.ID empty.
//
// SetID returns a usage error for a text that TransferID does not accept.
func SetID[R *Transfer | *Hold | *Capture | *Adjustment | *Refund](request R, text string) error {
	switch r := any(request).(type) {
	case *Transfer:
		return setID(&r.ID, &r.Note, "transfer", text)
	case *Hold:
		return setID(&r.ID, &r.Note, "hold", text)
	case *Capture:
		return setID(&r.ID, &r.Note, "transfer", text)
	case *Adjustment:
		return setID(&r.ID, &r.Note, "transfer", text)
	case *Refund:
		return setID(&r.ID, &r.Note, "transfer", text)
	}
	panic("unreachable: type of a request")
}

func setID(id *ID, note *Note, kind, text string) error {
	key, err := TextID(kind, "", text)
	if err != nil {
		return err
	}
	*id, note.ID = key, ""
	if _, err := ParseID(text); err != nil {
		note.ID = text
	}
	return nil
}

// checkID returns a usage error if a request has a text id in its note, but no ID. Its caller takes
// the text for an idempotency key, but every retry would get a generated id and pay again.
//
// An ID that is not derived from the text is accepted. It makes a retry safe, and may have paid.
func (n *Note) checkID(id ID) error {
	if n.ID == "" || !id.IsZero() {
		return nil
	}
	return badNote("the request has the Note.ID %.100q but no ID, so a retry would pay again; set both with client.SetID", n.ID)
}

// TransferID converts a text id, such as order-4711:1, to an ID, for example to look up or refund a
// payment. A ULID or a UUID is used as it is. Any other text of 1 to 64 letters, digits and
// . _ - : @ is hashed. SetID, the HTTP API and the command line derive the same ID from the same text.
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
	if n.ID == "" {
		return id
	}
	for _, kind := range []string{"transfer", "hold"} {
		if sent, err := TextID(kind, owner, n.ID); err == nil && sent.String() == id {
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

// UUID returns a key in the spelling of a UUID, in lower case and with dashes. An id that is sent as
// a UUID, or as any other 32 hexadecimal digits, becomes the key itself, so this is how its sender
// recognizes it. The bank does not store how a key was spelled, so a ULID has this spelling too.
// UUID returns "" if the note has a text id, or if the key is invalid.
func (n *Note) UUID(key string) string {
	if n.ID != "" {
		return ""
	}
	id, err := ParseID(key)
	if err != nil {
		return ""
	}
	digits := hex.EncodeToString(id[:])
	return digits[:8] + "-" + digits[8:12] + "-" + digits[12:16] + "-" + digits[16:20] + "-" + digits[20:]
}
