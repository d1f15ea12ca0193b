package codec

import (
	"errors"
	"testing"
)

func TestFields(t *testing.T) {
	r := NewReader([]byte{7, 1, 2, 1, 4, 3, 2, 1, 8, 7, 6, 5, 4, 3, 2, 1, 0xac, 2, 1, 0, 0, 0, 'a', 'b'})
	if r.Byte() != 7 || !r.Bool() || r.Uint16() != 0x0102 || r.Uint32() != 0x01020304 ||
		r.Uint64() != 0x0102030405060708 || r.Uvarint() != 300 || r.Count(2) != 1 || string(r.Rest()) != "ab" {
		t.Errorf("wrong field before offset %d", r.offset)
	}
	if err := r.End(); err != nil {
		t.Error(err)
	}
}

// TestErrors checks that the first error is kept, and that only zeros are read after it.
func TestErrors(t *testing.T) {
	for name, c := range map[string]struct {
		read func(*Reader)
		want error
	}{
		"short field":         {func(r *Reader) { r.Uint64() }, ErrTruncated},
		"huge length":         {func(r *Reader) { r.Bytes(1 << 63) }, ErrTruncated},
		"huge count":          {func(r *Reader) { r.Count(1) }, ErrTruncated},
		"boolean":             {func(r *Reader) { r.Bool() }, ErrMalformed},
		"unterminated varint": {func(r *Reader) { r.Uvarint() }, ErrMalformed},
		"left over":           {func(r *Reader) { _ = r.End() }, ErrTrailing},
	} {
		r := NewReader([]byte{0xff, 0xff, 0xff, 0xff, 0xff})
		c.read(r)
		to := []byte{9}
		r.Fill(to)
		if to[0] != 0 || r.Byte() != 0 || r.Uvarint() != 0 || r.Len() != 0 || r.Bytes(0) != nil || !errors.Is(r.End(), c.want) {
			t.Errorf("%s: error %v, want %v and only zeros", name, r.Err(), c.want)
		}
	}
}
