package requestlog

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"
)

// Outcomes of a request.
const (
	OK      = "ok"      // the request has taken effect, now or earlier
	Refused = "refused" // Reason says why
	Unknown = "unknown" // it may have taken effect
	// Answered is the outcome of several items that were all answered. The counts say how.
	Answered = "answered"
	// Prepared is a server's yes vote. Whether the transfer commits depends on the other clusters.
	Prepared = "prepared"
)

// Entry is one request. Fields with the zero value are left out.
type Entry struct {
	Time      time.Time // of the answer; Add sets it
	Token     string    // its name; "" in an open bank
	Owner     string    // of the token
	Remote    string    // the caller's address
	Operation string
	ID        [16]byte // the key of the transfer or hold, or of the first of several
	Of        [16]byte // the key of the payment that is refunded, or of the hold that is captured
	Subject   string   // an account's name or number, or a date
	Outcome   string
	Reason    string // an error code, never a message
	Status    int    // of HTTP
	// Duration is the time from the admission of an HTTP request to the end of its response.
	Duration time.Duration
	TraceID  [16]byte // from the HTTP header traceparent
	Counts
	Details *Details // may be nil
	// Payments marks a request for payments or holds, which the retained log omits if it succeeds.
	Payments bool

	detailsLost bool // Details were dropped because the queue was full
}

// Counts describe a request with several items. Those in none of the last three have no known outcome.
type Counts struct {
	Items, Committed, Prepared, Refused int
}

// fullLineBytes is the length of a line's details from which it takes no further item. Lines thus
// stay below 16 KiB, where container runtimes split them.
const fullLineBytes = 4 << 10

// appendTo appends the entry's lines.
func (e *Entry) appendTo(b []byte) []byte {
	start := len(b)
	b = e.appendCaller(b)
	caller := b[start:]
	b = e.appendSummary(b)
	var items []byte
	if e.Details != nil {
		items = e.Details.text
	}
	for len(items) > 0 {
		var line []byte
		line, items, _ = bytes.Cut(items, []byte{'\n'})
		b = append(appendName(b, "details"), '[')
		b = append(b, bytes.TrimSuffix(line, []byte{','})...)
		b = append(b, ']')
		if len(items) > 0 {
			b = append(b, "}\n"...)
			b = appendText(append(b, caller...), "operation", "continued")
		}
	}
	return append(b, "}\n"...)
}

// appendCaller appends the beginning that all lines of the entry share.
func (e *Entry) appendCaller(b []byte) []byte {
	b = e.Time.UTC().AppendFormat(append(b, `{"time":"`...), time.RFC3339Nano)
	b = append(b, '"')
	b = appendText(b, "token", e.Token)
	b = appendText(b, "owner", e.Owner)
	return appendText(b, "remote", e.Remote)
}

func (e *Entry) appendSummary(b []byte) []byte {
	b = appendText(b, "operation", e.Operation)
	b = appendKey(b, "id", e.ID)
	b = appendKey(b, "of", e.Of)
	b = appendText(b, "subject", e.Subject)
	b = appendText(b, "outcome", e.Outcome)
	b = appendText(b, "reason", e.Reason)
	b = appendNumber(b, "status", e.Status)
	b = appendNumber(b, "items", e.Items)
	b = appendNumber(b, "committed", e.Committed)
	b = appendNumber(b, "prepared", e.Prepared)
	b = appendNumber(b, "refused", e.Refused)
	b = appendNumber(b, "duration_us", int(e.Duration.Microseconds()))
	if e.TraceID != [16]byte{} {
		b = append(appendName(b, "trace_id"), '"')
		b = append(hex.AppendEncode(b, e.TraceID[:]), '"')
	}
	if e.detailsLost {
		b = append(appendName(b, "details_lost"), "true"...)
	}
	return b
}

func appendName(b []byte, name string) []byte {
	return append(append(append(b, `,"`...), name...), `":`...)
}

func appendText(b []byte, name, text string) []byte {
	if text == "" {
		return b
	}
	return appendQuoted(appendName(b, name), text)
}

func appendQuoted(b []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			quoted, _ := json.Marshal(strings.Clone(text)) // it cannot fail; the copy keeps text off the heap
			return append(b, quoted...)
		}
	}
	return append(append(append(b, '"'), text...), '"')
}

func appendKey(b []byte, name string, key ulid.ULID) []byte {
	if key.IsZero() {
		return b
	}
	return appendQuotedKey(appendName(b, name), key)
}

func appendQuotedKey(b []byte, key ulid.ULID) []byte {
	var text [ulid.EncodedSize]byte
	_ = key.MarshalTextTo(text[:]) // the size is right
	return append(append(append(b, '"'), text[:]...), '"')
}

func appendNumber(b []byte, name string, n int) []byte {
	if n == 0 {
		return b
	}
	return strconv.AppendInt(appendName(b, name), int64(n), 10)
}
