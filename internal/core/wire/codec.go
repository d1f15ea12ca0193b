package wire

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
	"raftbank/internal/support/codec"
)

// maxTextBytes is the longest encoded string. Longer ones are truncated.
const maxTextBytes = 64 << 10

func appendU32(b []byte, n uint32) []byte { return binary.LittleEndian.AppendUint32(b, n) }
func appendU64(b []byte, n uint64) []byte { return binary.LittleEndian.AppendUint64(b, n) }

// appendFields appends the values that fields point to, encoded as the package comment describes. A
// struct is encoded field by field, without the fields that legacyFields excludes.
func appendFields(b []byte, fields ...any) []byte {
	for _, f := range fields {
		b = appendValue(b, reflect.ValueOf(f).Elem())
	}
	return b
}

func appendValue(b []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.Bool:
		if v.Bool() {
			return append(b, 1)
		}
		return append(b, 0)
	case reflect.Uint8:
		return append(b, byte(v.Uint()))
	case reflect.Uint32:
		return appendU32(b, uint32(v.Uint()))
	case reflect.Uint64:
		return appendU64(b, v.Uint())
	case reflect.Int64:
		return appendU64(b, uint64(v.Int()))
	case reflect.String:
		return appendText(b, v.String())
	case reflect.Array:
		return append(b, v.Bytes()...)
	case reflect.Slice:
		b = appendU32(b, uint32(v.Len()))
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return append(b, v.Bytes()...)
		}
		if records, ok := v.Addr().Interface().(*[]ledger.Record); ok { // fast path: a batch has thousands
			b = slices.Grow(b, len(*records)*ledger.RecordSize)
			for i := range *records {
				b = append(b, (*records)[i][:]...)
			}
			return b
		}
		for i := range v.Len() {
			b = appendValue(b, v.Index(i))
		}
		return b
	case reflect.Pointer:
		if v.IsNil() {
			return append(b, 0)
		}
		return appendValue(append(b, 1), v.Elem())
	case reflect.Struct:
		if k, ok := v.Addr().Interface().(*txn.Block); ok {
			return appendFields(appendSlots(appendFields(b, &k.Bank, &k.Shard, &k.KeyID, &k.Stamp), k), &k.MAC)
		}
		for i := range legacyFields(v.Type()) {
			b = appendValue(b, v.Field(i))
		}
		return b
	}
	panic("unreachable: a message has a field of type " + v.Type().String())
}

func appendText(b []byte, s string) []byte {
	s = s[:min(len(s), maxTextBytes)]
	return append(appendU32(b, uint32(len(s))), s...)
}

// minEncodedSize returns the size of the shortest encoding of a type. It lets the decoder reject an
// impossible list length before it allocates the list.
func minEncodedSize(t reflect.Type) int {
	if t == reflect.TypeFor[txn.Block]() {
		return blockBytes
	}
	switch t.Kind() {
	case reflect.Struct:
		n := 0
		for i := range legacyFields(t) {
			n += minEncodedSize(t.Field(i).Type)
		}
		return n
	case reflect.Slice, reflect.String:
		return 4
	case reflect.Pointer:
		return 1
	}
	return int(t.Size())
}

// reader reads the fields of a message.
type reader struct{ codec.Reader }

func newReader(payload []byte) *reader { return &reader{*codec.NewReader(payload)} }

// fields reads what appendFields wrote.
func (r *reader) fields(fields ...any) {
	for _, f := range fields {
		r.value(reflect.ValueOf(f).Elem())
	}
}

func (r *reader) value(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(r.Bool())
	case reflect.Uint8:
		v.SetUint(uint64(r.Byte()))
	case reflect.Uint32:
		v.SetUint(uint64(r.Uint32()))
	case reflect.Uint64:
		v.SetUint(r.Uint64())
	case reflect.Int64:
		v.SetInt(int64(r.Uint64()))
	case reflect.String:
		v.SetString(r.text())
	case reflect.Array:
		r.Fill(v.Bytes())
	case reflect.Slice:
		of := v.Type()
		if of.Elem().Kind() == reflect.Uint8 {
			v.SetBytes(r.bytes())
		} else if records, ok := v.Addr().Interface().(*[]ledger.Record); ok {
			*records = list[ledger.Record](r, r.count(ledger.RecordSize, MaxBatch))
		} else if ids, ok := v.Addr().Interface().(*[]ledger.TransferID); ok {
			*ids = list[ledger.TransferID](r, r.count(len(ledger.TransferID{}), MaxBatch))
		} else if n := r.count(1, MaxBatch); n > 0 && r.Has(n, minEncodedSize(of.Elem())) {
			v.Set(reflect.MakeSlice(of, n, n))
			for i := range n {
				r.value(v.Index(i))
			}
		}
	case reflect.Pointer:
		if r.Bool() {
			v.Set(reflect.New(v.Type().Elem()))
			r.value(v.Elem())
		}
	case reflect.Struct:
		if k, ok := v.Addr().Interface().(*txn.Block); ok {
			r.fields(&k.Bank, &k.Shard, &k.KeyID, &k.Stamp)
			r.slots(k, MaxBatch)
			r.fields(&k.MAC)
			return
		}
		for i := range legacyFields(v.Type()) {
			r.value(v.Field(i))
		}
	default:
		panic("unreachable: a message has a field of type " + v.Type().String())
	}
}

// count reads the length of a list. The reader fails if the length is above bound, or if the
// remaining input is too short for that many elements of size bytes.
func (r *reader) count(size, bound int) int {
	n := int(r.Uint32())
	if n > bound {
		r.Fail(fmt.Errorf("%w: list of %d, at most %d are allowed", ErrTooLarge, n, bound))
	}
	if !r.Has(n, size) {
		return 0
	}
	return n
}

// bytes reads a byte string, which shares memory with the payload. It returns nil for an empty one.
func (r *reader) bytes() []byte {
	if n := r.count(1, MaxFrameBytes); n > 0 {
		return r.Bytes(uint64(n))
	}
	return nil
}

func (r *reader) text() string { return string(r.Bytes(uint64(r.count(1, maxTextBytes)))) }

// list reads n byte arrays.
func list[T ledger.Record | ledger.Digest | ledger.TransferID](r *reader, n int) []T {
	var element T
	size := len(element)
	b := r.Bytes(uint64(n * size))
	if len(b) == 0 {
		return nil
	}
	out := make([]T, n)
	for i := range out {
		out[i] = T(b[i*size:])
	}
	return out
}
