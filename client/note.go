package client

import (
	"encoding/json"
	"fmt"
	"time"
	"unicode/utf8"

	"raftbank/internal/core/ledger"
)

// Limits of a Note. MaxNote is the size of its JSON encoding, in bytes.
const (
	MaxReference = 140 // characters
	MaxNote      = ledger.MaxText
)

// MaxParts is the maximum number of parts in one transfer.
const MaxParts = ledger.MaxParts

func (n *Note) empty() bool {
	return n.ID == "" && n.Reference == "" && n.Date == "" && len(n.Metadata) == 0 && n.HoldSeconds == 0
}

// Check validates a note without sending anything. It returns a usage error if the note or its
// reference is too long, or if its date is invalid.
func (n *Note) Check() error {
	_, err := n.text()
	return err
}

// text returns the note as it is sent and stored: as JSON, or "" if it is empty. Errors: as those
// of Check.
func (n *Note) text() (string, error) {
	if n.empty() {
		return "", nil
	}
	if length := utf8.RuneCountInString(n.Reference); length > MaxReference {
		return "", badNote("the reference has %d characters; the limit is %d", length, MaxReference)
	}
	if n.Date != "" {
		if _, err := time.Parse(time.DateOnly, n.Date); err != nil {
			return "", badNote("invalid value date %.100q: use the form 2026-12-31", n.Date)
		}
	}
	text := string(appendNote(make([]byte, 0, 256), n)) // the buffer is on the stack
	if len(text) > MaxNote {
		return "", badNote("id, reference, date and metadata take %d bytes together; the limit is %d", len(text), MaxNote)
	}
	return text, nil
}

func badNote(format string, args ...any) error {
	return &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf(format, args...)}
}

// ParseNote decodes the stored text of a transfer or a hold, such as HistoryLine.Text or
// Entry.Text. Text that is not an encoded Note is returned as its Reference.
func ParseNote(text string) Note {
	if n, ok := scanNote(text); ok || text == "" {
		return n
	}
	var n Note
	if json.Unmarshal([]byte(text), &n) != nil {
		return Note{Reference: text}
	}
	return n
}
