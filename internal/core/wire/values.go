package wire

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/support/codec"
)

// This file encodes the value of a field. Integers are little endian and have the size of their Go
// type. A boolean is one byte, 0 or 1. A string or a list is preceded by its length in 4 bytes, and an
// optional value by a boolean. A struct is packed: its members follow each other without numbers, so
// it can never gain one. packed.go has the lists that are written by hand.

// maxTextBytes is the longest encoded string. Longer ones are truncated.
const maxTextBytes = 64 << 10

func appendU32(b []byte, n uint32) []byte { return binary.LittleEndian.AppendUint32(b, n) }
func appendU64(b []byte, n uint64) []byte { return binary.LittleEndian.AppendUint64(b, n) }

// AppendValues appends the values that the pointers point to, one after the other.
func AppendValues(b []byte, pointers ...any) []byte {
	for _, p := range pointers {
		b = appendValue(b, reflect.ValueOf(p).Elem())
	}
	return b
}

// ReadValues reads what AppendValues wrote. Byte slices share memory with r.
func ReadValues(r *codec.Reader, pointers ...any) {
	values := reader{*r}
	values.readAll(pointers...)
	*r = values.Reader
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
		text := v.String()[:min(v.Len(), maxTextBytes)]
		return append(appendU32(b, uint32(len(text))), text...)
	case reflect.Array:
		return append(b, v.Bytes()...)
	case reflect.Slice:
		return appendList(b, v)
	case reflect.Pointer:
		if v.IsNil() {
			return append(b, 0)
		}
		return appendValue(append(b, 1), v.Elem())
	case reflect.Struct:
		if members := sentMembers(v); members != nil {
			return AppendValues(b, members...)
		}
		for i := range v.NumField() {
			b = appendValue(b, v.Field(i))
		}
		return b
	}
	panic("unreachable: a message has a field of type " + v.Type().String())
}

// sentMembers returns pointers to the members of a struct that is sent only in part, or else nil.
func sentMembers(v reflect.Value) []any {
	switch s := v.Addr().Interface().(type) {
	case *shard.Topology:
		return []any{&s.Clusters, &s.OpeningBalance, &s.Currency, &s.BankAccounts, &s.Decimals}
	case *shard.Cluster: // only founding clusters are sent, which have no Parent
		return []any{&s.Shard, &s.Range, &s.Servers}
	}
	return nil
}

func appendList(b []byte, v reflect.Value) []byte {
	switch list := v.Addr().Interface().(type) {
	case *[]ledger.Record:
		b = slices.Grow(appendU32(b, uint32(len(*list))), len(*list)*ledger.RecordSize)
		for i := range *list {
			b = append(b, (*list)[i][:]...)
		}
		return b
	case *[]ledger.Digest:
		b = appendU32(b, uint32(len(*list)))
		for i := range *list {
			b = append(b, (*list)[i][:]...)
		}
		return b
	case *[]Result:
		return appendResults(b, *list)
	case *[]txn.Block:
		return appendBlocks(b, *list)
	case *Tickets:
		return appendTickets(b, *list)
	case *ledger.Actors:
		return list.AppendTo(b)
	}
	b = appendU32(b, uint32(v.Len()))
	if v.Type().Elem().Kind() == reflect.Uint8 {
		return append(b, v.Bytes()...)
	}
	for i := range v.Len() {
		b = appendValue(b, v.Index(i))
	}
	return b
}

// reader reads values.
type reader struct{ codec.Reader }

func (r *reader) readAll(pointers ...any) {
	for _, p := range pointers {
		r.read(reflect.ValueOf(p).Elem())
	}
}

func (r *reader) read(v reflect.Value) {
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
		v.SetString(string(r.Bytes(uint64(r.count(1, maxTextBytes)))))
	case reflect.Array:
		r.Fill(v.Bytes())
	case reflect.Slice:
		r.readList(v)
	case reflect.Pointer:
		if r.Bool() {
			v.Set(reflect.New(v.Type().Elem()))
			r.read(v.Elem())
		}
	case reflect.Struct:
		if members := sentMembers(v); members != nil {
			r.readAll(members...)
			return
		}
		for i := range v.NumField() {
			r.read(v.Field(i))
		}
	default:
		panic("unreachable: a message has a field of type " + v.Type().String())
	}
}

// readList reads a list, and leaves an empty one nil.
func (r *reader) readList(v reflect.Value) {
	switch list := v.Addr().Interface().(type) {
	case *[]ledger.Record:
		*list = readArrays[ledger.Record](r)
	case *[]ledger.Digest:
		*list = readArrays[ledger.Digest](r)
	case *[]ledger.TransferID:
		*list = readArrays[ledger.TransferID](r)
	case *[]Result:
		*list = r.results()
	case *[]txn.Block:
		*list = r.blocks()
	case *[]Run:
		*list = r.runs()
	case *Tickets:
		*list = r.tickets()
	case *ledger.Actors:
		*list = ledger.ReadActors(&r.Reader, MaxActorRuns)
	case *[][]byte:
		*list = r.raftMessages()
	default:
		r.readAnyList(v)
	}
}

func (r *reader) readAnyList(v reflect.Value) {
	element := v.Type().Elem()
	if element.Kind() == reflect.Uint8 {
		v.SetBytes(r.bytes())
		return
	}
	// The zero value has the shortest encoding, so an impossible length fails before the allocation.
	n := r.count(len(appendValue(nil, reflect.New(element).Elem())), MaxBatch)
	if n > 0 {
		v.Set(reflect.MakeSlice(v.Type(), n, n))
	}
	for i := range n {
		r.read(v.Index(i))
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

// readArrays reads a list of byte arrays.
func readArrays[T ledger.Record | ledger.Digest | ledger.TransferID](r *reader) []T {
	var element T
	size := len(element)
	b := r.Bytes(uint64(r.count(size, MaxBatch) * size))
	if len(b) == 0 {
		return nil
	}
	out := make([]T, len(b)/size)
	for i := range out {
		out[i] = T(b[i*size:])
	}
	return out
}
