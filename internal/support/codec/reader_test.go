package codec

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFields(t *testing.T) {
	r := NewReader([]byte{7, 1, 2, 1, 4, 3, 2, 1, 8, 7, 6, 5, 4, 3, 2, 1, 0xac, 2, 1, 0, 0, 0, 'a', 'b'})
	require.Equal(t, byte(7), r.Byte())
	require.True(t, r.Bool())
	require.Equal(t, uint16(0x0102), r.Uint16())
	require.Equal(t, uint32(0x01020304), r.Uint32())
	require.Equal(t, uint64(0x0102030405060708), r.Uint64())
	require.Equal(t, uint64(300), r.Uvarint())
	require.Equal(t, 1, r.Count(2))
	require.Equal(t, "ab", string(r.Rest()))
	require.NoError(t, r.End())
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
		require.Zero(t, to[0], name)
		require.Zero(t, r.Byte(), name)
		require.Zero(t, r.Uvarint(), name)
		require.Zero(t, r.Len(), name)
		require.Nil(t, r.Bytes(0), name)
		require.ErrorIs(t, r.End(), c.want, name)
	}
}
