package wire

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"raftbank/internal/support/codec"
)

// mustUnderstand is added to the number of a field that a reader may not skip.
const mustUnderstand = 128

// A Layout encodes one type of struct as numbered fields. It is read-only.
type Layout struct {
	fields []field // in the order of their numbers
}

type field struct {
	tag   byte  // the number, perhaps plus mustUnderstand
	index []int // for reflect.Value.FieldByIndex
}

func numberIn(tag byte) byte { return tag &^ mustUnderstand }

// LayoutOf returns the layout that the tags of a struct declare. A field without a tag must be a
// struct, such as Header, whose fields count as those of t. LayoutOf panics if a tag is missing or
// invalid, or if a number is used twice.
func LayoutOf(t reflect.Type) Layout {
	fields := fieldsOf(t, nil)
	slices.SortFunc(fields, func(a, b field) int { return int(numberIn(a.tag)) - int(numberIn(b.tag)) })
	for i := 1; i < len(fields); i++ {
		if n := numberIn(fields[i].tag); n == numberIn(fields[i-1].tag) {
			panic(fmt.Sprintf("wire: %s has two fields with the number %d", t, n))
		}
	}
	return Layout{fields}
}

// fieldsOf returns the fields of a struct that is at the index path within another.
func fieldsOf(t reflect.Type, path []int) (fields []field) {
	for f := range t.Fields() {
		index := slices.Concat(path, f.Index)
		text := f.Tag.Get("wire")
		if text == "-" {
			continue
		}
		if text == "" && f.Type.Kind() == reflect.Struct {
			fields = append(fields, fieldsOf(f.Type, index)...)
			continue
		}
		digits, skippable := strings.CutSuffix(text, ",skippable")
		number, err := strconv.Atoi(digits)
		if err != nil || number < 1 || number >= mustUnderstand {
			panic(fmt.Sprintf("wire: %s.%s needs a tag with a number from 1 to %d", t, f.Name, mustUnderstand-1))
		}
		if !skippable {
			number += mustUnderstand
		}
		fields = append(fields, field{byte(number), index})
	}
	return fields
}

// Append appends the fields of the struct that p points to.
func (l Layout) Append(b []byte, p any) []byte {
	s := reflect.ValueOf(p).Elem()
	raft, _ := p.(*Raft)
	for _, f := range l.fields {
		v := s.FieldByIndex(f.index)
		if v.IsZero() {
			continue
		}
		b = append(b, f.tag, 0, 0, 0, 0)
		start := len(b)
		if raft != nil && v.Kind() == reflect.Slice { // Messages, which continue in Data
			b = raft.AppendMessages(b)
		} else {
			b = appendValue(b, v)
		}
		binary.LittleEndian.PutUint32(b[start-4:], uint32(len(b)-start))
	}
	return b
}

// Decode reads what Append wrote into the empty struct that p points to, which may then share memory
// with data. After ErrUnknownField, the struct has all fields with lower numbers.
//
// Errors: ErrUnknownField, ErrMalformed, ErrTooLarge, ErrTrailing, ErrTruncated.
func (l Layout) Decode(data []byte, p any) error {
	s := reflect.ValueOf(p).Elem()
	r := codec.NewReader(data)
	known := l.fields
	previous := byte(0)
	var value reader
	for r.Len() > 0 {
		tag := r.Byte()
		value.Reader = *codec.NewReader(r.Bytes(uint64(r.Uint32())))
		if r.Err() != nil {
			return r.Err()
		}
		number := numberIn(tag)
		if number <= previous {
			return fmt.Errorf("%w: field %d after field %d", ErrMalformed, number, previous)
		}
		previous = number
		for len(known) > 0 && numberIn(known[0].tag) < number {
			known = known[1:]
		}
		if len(known) == 0 || numberIn(known[0].tag) != number {
			if tag&mustUnderstand != 0 {
				return fmt.Errorf("%w %d", ErrUnknownField, number)
			}
			continue
		}
		value.read(s.FieldByIndex(known[0].index))
		if err := value.End(); err != nil {
			return fmt.Errorf("field %d: %w", number, err)
		}
	}
	return nil
}
