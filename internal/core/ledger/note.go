package ledger

import "bytes"

// An operation's text is stored in records of KindText, which follow its parts. The history keeps
// them with the parts, and they never affect an outcome. Such a record has no id: its first
// textBytes bytes are text, padded with zeros.

const (
	textBytes = RecordSize - 2 // per record
	// MaxText bounds the text of an operation in bytes.
	MaxText        = 1 << 10
	maxTextRecords = (MaxText + textBytes - 1) / textBytes
)

// WithText adds text to an operation that has none. The text must contain no zero bytes, and must
// not be longer than MaxText.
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
