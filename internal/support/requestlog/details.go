package requestlog

import (
	"math/bits"
	"strconv"
	"sync"
	"time"
)

// Details list what a request asks for, with one JSON object for each payment or change. The
// goroutine that has read the request encodes them, so the queue keeps nothing of the request itself.
// Callers must not add text that can be erased. Fields with the zero value are left out.
type Details struct {
	// text has the items. Each is followed by a newline if it fills a line, otherwise by a comma.
	text      []byte
	lineStart int // where the last line begins in text
	depth     int // of the objects that are open
}

// Typical sizes of an item without its parts, and of a part.
const itemBytes, partBytes = 40, 88

// detailPools holds unused Details. Those at index i have a capacity of at least 1<<i bytes.
type detailPools [bits.UintSize]sync.Pool

// NewDetails returns empty details with capacity for the given numbers of items and parts. They are
// recycled after Log.Add.
func (l *Log) NewDetails(items, parts int) *Details {
	class := bits.Len(uint(items*itemBytes + parts*partBytes))
	if d, ok := l.unused[class].Get().(*Details); ok {
		return d
	}
	return &Details{text: make([]byte, 0, 1<<class)}
}

func (p *detailPools) put(d *Details) {
	if d.Size() > 0 {
		*d = Details{text: d.text[:0]}
		p[bits.Len(uint(d.Size()))-1].Put(d)
	}
}

// Size returns the bytes of memory that the details take. d may be nil.
func (d *Details) Size() int {
	if d == nil {
		return 0
	}
	return cap(d.text)
}

// Begin begins an item, or an object in a list.
func (d *Details) Begin() {
	if d.depth > 0 && d.last() != '[' {
		d.text = append(d.text, ',')
	}
	d.text = append(d.text, '{')
	d.depth++
}

// End ends what Begin began. An item without fields is left out.
func (d *Details) End() {
	d.depth--
	switch {
	case d.depth > 0:
		d.text = append(d.text, '}')
	case d.last() == '{':
		d.text = d.text[:len(d.text)-1]
	default:
		d.text = append(d.text, '}')
		d.endItem()
	}
}

// endItem adds the separator that follows an item.
func (d *Details) endItem() {
	if len(d.text)-d.lineStart < fullLineBytes {
		d.text = append(d.text, ',')
		return
	}
	d.text = append(d.text, '\n')
	d.lineStart = len(d.text)
}

// Transfer adds the most common item, a payment with an id and one part, in half the time that its
// single fields take. No argument may be zero.
func (d *Details) Transfer(id [16]byte, from, to, amount uint64) {
	b := appendQuotedKey(append(d.text, `{"id":`...), id)
	b = strconv.AppendUint(append(b, `,"parts":[{"from":"`...), from, 10)
	b = strconv.AppendUint(append(b, `","to":"`...), to, 10)
	b = strconv.AppendUint(append(b, `","amount":"`...), amount, 10)
	d.text = append(b, `"}]}`...)
	d.endItem()
}

// BeginList begins a field that is a list of objects.
func (d *Details) BeginList(name string) { d.text = append(d.field(name), '[') }

// EndList ends what BeginList began.
func (d *Details) EndList() { d.text = append(d.text, ']') }

// Text adds a string.
func (d *Details) Text(name, text string) {
	if text != "" {
		d.text = appendQuoted(d.field(name), text)
	}
}

// Key adds the key of a payment or hold.
func (d *Details) Key(name string, key [16]byte) {
	if key != [16]byte{} {
		d.text = appendQuotedKey(d.field(name), key)
	}
}

// Digits adds a number as a string, as the API writes amounts and accounts.
func (d *Details) Digits(name string, n uint64) {
	if n != 0 {
		d.text = append(strconv.AppendUint(append(d.field(name), '"'), n, 10), '"')
	}
}

// Count adds a number.
func (d *Details) Count(name string, n int) {
	if n != 0 {
		d.text = strconv.AppendInt(d.field(name), int64(n), 10)
	}
}

// Flag adds true.
func (d *Details) Flag(name string, set bool) {
	if set {
		d.text = append(d.field(name), "true"...)
	}
}

// Time adds a time in UTC, in a layout of package time.
func (d *Details) Time(name string, t time.Time, layout string) {
	if !t.IsZero() {
		d.text = append(t.UTC().AppendFormat(append(d.field(name), '"'), layout), '"')
	}
}

func (d *Details) last() byte { return d.text[len(d.text)-1] }

// field returns the text with the name of another field.
func (d *Details) field(name string) []byte {
	b := d.text
	if d.last() != '{' {
		b = append(b, ',')
	}
	return append(append(append(b, '"'), name...), '"', ':')
}
