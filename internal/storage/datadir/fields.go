package datadir

import "encoding/binary"

// Fields takes fields from encoded bytes. After a failure it gives zeros.
type Fields struct {
	rest   []byte
	failed bool
}

// FieldsOf returns the fields of b. What Bytes returns is a part of b.
func FieldsOf(b []byte) Fields { return Fields{rest: b} }

// Bytes takes n bytes; nil if there are fewer.
func (f *Fields) Bytes(n uint64) []byte {
	if n > uint64(len(f.rest)) {
		f.failed, f.rest = true, nil
		return nil
	}
	b := f.rest[:n:n]
	f.rest = f.rest[n:]
	return b
}

// Byte takes one byte.
func (f *Fields) Byte() byte {
	if b := f.Bytes(1); b != nil {
		return b[0]
	}
	return 0
}

// Uint64 takes 8 bytes, little endian.
func (f *Fields) Uint64() uint64 {
	if b := f.Bytes(8); b != nil {
		return binary.LittleEndian.Uint64(b)
	}
	return 0
}

// Uvarint takes a number of variable length.
func (f *Fields) Uvarint() uint64 {
	v, n := binary.Uvarint(f.rest)
	if n <= 0 {
		f.failed, f.rest = true, nil
		return 0
	}
	f.rest = f.rest[n:]
	return v
}

// Len returns how many bytes are left.
func (f *Fields) Len() int { return len(f.rest) }

// Failed reports whether a field was not there.
func (f *Fields) Failed() bool { return f.failed }

// Complete reports whether every field was there, and nothing is left.
func (f *Fields) Complete() bool { return !f.failed && len(f.rest) == 0 }
