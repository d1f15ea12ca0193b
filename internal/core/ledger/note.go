package ledger

import "bytes"

// Text travels with an operation as records of a kind of its own, behind its parts. It is kept in the history beside them and decides nothing.
// A record of text has it in its first bytes, zeros behind its end, and no id.

const (
	textBytes = RecordSize - 2 // of a record
	// MaxText bounds the text of an operation in bytes.
	MaxText        = 1 << 10
	maxTextRecords = (MaxText + textBytes - 1) / textBytes
)

// WithText adds text without zero bytes to an operation that has none. It must not be longer than MaxText.
func (o Operation) WithText(text string) Operation {
	for len(text) > 0 {
		r := Record{63: byte(KindText)}
		text = text[copy(r[:textBytes], text):]
		o = append(o, r)
	}
	return Link(o...)
}

// Text returns the operation's text.
func (o Operation) Text() string { return string(o.AppendText(nil)) }

// AppendText appends the operation's text.
func (o Operation) AppendText(b []byte) []byte {
	start := len(b)
	for i := len(o.WithoutText()); i < len(o); i++ {
		b = append(b, o[i][:textBytes]...)
	}
	return b[:start+len(bytes.TrimRight(b[start:], "\x00"))]
}

// permanentText returns the records of a text that is never erased, and that signatures cover.
func permanentText(text string) Operation {
	op := Operation{}.WithText(text)
	for i := range op {
		op[i][63] = byte(KindPermanentText)
	}
	return op
}

// PermanentText returns the text of a RowActor or a RowRevoke.
func (o Operation) PermanentText() string {
	var b []byte
	for i := range o {
		b = append(b, o[i][:textBytes]...)
	}
	return string(bytes.TrimRight(b, "\x00"))
}
