package client

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"raftbank/internal/core/ledger"
)

// Bounds of a Note.
const (
	MaxReference = 140 // characters
	MaxNote      = ledger.MaxText
)

// MaxParts is how many movements one transfer has at most.
const MaxParts = ledger.MaxParts

func (n *Note) empty() bool {
	return n.ID == "" && n.Reference == "" && n.Date == "" && len(n.Metadata) == 0 && n.HoldSeconds == 0
}

// Check says what is wrong with a note before anything is sent: it is too long, or has no date. Error: *Error, usage.
func (n *Note) Check() error {
	_, err := n.text()
	return err
}

// text returns the note as it travels. Error: it is too long, or no text.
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
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(*n); err != nil {
		return "", badNote("%v", err)
	}
	text := strings.TrimSpace(b.String())
	if len(text) > MaxNote {
		return "", badNote("id, reference, date and metadata take %d bytes together; the limit is %d", len(text), MaxNote)
	}
	return text, nil
}

func badNote(format string, args ...any) error {
	return &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf(format, args...)}
}

// ParseNote reads the text that travelled with a transfer, as HistoryLine.Text and Entry.Text have it. Other text is a reference.
func ParseNote(text string) (n Note) {
	if text != "" && json.Unmarshal([]byte(text), &n) != nil {
		n = Note{Reference: text}
	}
	return n
}
