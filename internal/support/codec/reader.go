package codec

import (
	"encoding/binary"
	"errors"
	"fmt"
)

// Errors of a Reader wrap one of these, unless they were passed to Fail.
var (
	// ErrTruncated says that the input ends before a field does.
	ErrTruncated = errors.New("truncated")
	// ErrTrailing says that bytes follow the last field.
	ErrTrailing = errors.New("unexpected trailing bytes")
	// ErrMalformed says that a field has a value that no encoder writes.
	ErrMalformed = errors.New("malformed field")
)

// Reader reads fields from the front of a byte slice.
type Reader struct {
	data   []byte // cut off at offset by the first error
	offset int
	err    error
}

// NewReader returns a Reader of data. The slices that it returns share memory with data.
func NewReader(data []byte) *Reader { return &Reader{data: data} }

// Len returns the number of unread bytes, which is 0 after an error.
func (r *Reader) Len() int { return len(r.data) - r.offset }

// Err returns the first error, or nil.
func (r *Reader) Err() error { return r.err }

// End is Err for a decoder that has read its last field: it is also an error if bytes are left.
func (r *Reader) End() error {
	if r.Len() > 0 {
		r.Fail(fmt.Errorf("%w: %d at offset %d", ErrTrailing, r.Len(), r.offset))
	}
	return r.err
}

// Fail records an error, unless there is one already.
func (r *Reader) Fail(err error) {
	if r.err == nil {
		r.err, r.data = err, r.data[:r.offset]
	}
}

// Invalid records ErrMalformed with the current offset and a description, as for fmt.Sprintf.
func (r *Reader) Invalid(format string, args ...any) {
	if r.err == nil {
		r.Fail(fmt.Errorf("%w before offset %d: %s", ErrMalformed, r.offset, fmt.Sprintf(format, args...)))
	}
}

func (r *Reader) truncated(need uint64) {
	if r.err == nil {
		r.Fail(fmt.Errorf("%w: %d bytes are needed at offset %d, but %d are left", ErrTruncated, need, r.offset, r.Len()))
	}
}

// Bytes reads n bytes without copying them. It returns nil after an error.
func (r *Reader) Bytes(n uint64) []byte {
	if r.err != nil || n > uint64(r.Len()) {
		r.truncated(n)
		return nil
	}
	from := r.offset
	r.offset += int(n)
	return r.data[from:r.offset:r.offset]
}

// Rest reads all remaining bytes.
func (r *Reader) Rest() []byte { return r.Bytes(uint64(r.Len())) }

// Fill reads len(to) bytes into to. It clears to after an error.
func (r *Reader) Fill(to []byte) {
	if copy(to, r.Bytes(uint64(len(to)))) == 0 {
		clear(to)
	}
}

// Byte reads one byte.
func (r *Reader) Byte() byte {
	if b := r.Bytes(1); b != nil {
		return b[0]
	}
	return 0
}

// Bool reads one byte, which must be 0 or 1.
func (r *Reader) Bool() bool {
	v := r.Byte()
	if v > 1 {
		r.Invalid("invalid boolean %d", v)
	}
	return v == 1
}

// Uint16 reads 2 bytes.
func (r *Reader) Uint16() uint16 {
	if b := r.Bytes(2); b != nil {
		return binary.LittleEndian.Uint16(b)
	}
	return 0
}

// Uint32 reads 4 bytes.
func (r *Reader) Uint32() uint32 {
	if b := r.Bytes(4); b != nil {
		return binary.LittleEndian.Uint32(b)
	}
	return 0
}

// Uint64 reads 8 bytes.
func (r *Reader) Uint64() uint64 {
	if b := r.Bytes(8); b != nil {
		return binary.LittleEndian.Uint64(b)
	}
	return 0
}

// Uvarint reads a number of variable length, as written by binary.AppendUvarint.
func (r *Reader) Uvarint() uint64 {
	v, n := binary.Uvarint(r.data[r.offset:])
	if n <= 0 {
		r.Invalid("invalid number of variable length")
		return 0
	}
	r.offset += n
	return v
}

// Has reports whether n items of at least size bytes each can follow, and fails if not. Decoders
// call it before they allocate, so that their memory is bounded by the length of the input.
func (r *Reader) Has(n, size int) bool {
	if n < 0 || n > r.Len()/size {
		r.truncated(uint64(n) * uint64(size))
	}
	return r.err == nil
}

// Count reads the length of a list in 4 bytes and checks it with Has. It returns 0 after an error.
func (r *Reader) Count(size int) int {
	if n := int(r.Uint32()); r.Has(n, size) {
		return n
	}
	return 0
}
