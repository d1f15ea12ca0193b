package serverapi

import (
	"encoding/binary"
	"encoding/json"
	"maps"
	"math/big"
	"slices"
	"unicode/utf8"

	"raftbank/api"
	"raftbank/internal/support/codec"
)

// Encoding says how an answer travels. Any value but Compact means JSON. The answer shows which
// encoding it has, so a server may ignore the request for one.
type Encoding string

// Compact is a binary encoding that decodes to the same value as JSON does, in a fraction of the
// time. The functions in layouts.go and statementencoding.go define its layout.
//
// Released clients read exactly those fields, so an answer that uses a field added later must be
// sent as JSON, or in an encoding with another name.
const Compact Encoding = "c1"

// usualAnswerBytes spares most compact lookups a second allocation.
const usualAnswerBytes = 1024

// coder either writes or reads the fields that it is given, so one function defines a layout for
// both directions. The package comment has the encoding of each type of field.
type coder struct {
	out []byte
	in  *codec.Reader // nil while writing
	// currency is that of most parts, which are then read without an allocation.
	currency api.Currency
}

// encodeAnswer returns the body of a reply.
func encodeAnswer[T any](e Encoding, answer *T, layout func(*coder, *T)) []byte {
	if e != Compact {
		return mustJSON(answer)
	}
	c := coder{out: append(make([]byte, 0, usualAnswerBytes), compactTag)}
	layout(&c, answer)
	return c.out
}

// decodeAnswer reads the body of a reply in either encoding.
func decodeAnswer[T any](body []byte, answer *T, layout func(*coder, *T)) error {
	c := coder{in: codec.NewReader(body)}
	if c.in.Byte() != compactTag {
		return json.Unmarshal(body, answer)
	}
	*answer = *new(T)
	layout(&c, answer)
	return c.in.End()
}

type integer interface {
	~int | ~int64 | ~uint16 | ~uint32 | ~uint64
}

func number[T integer](c *coder, n *T) {
	if c.in != nil {
		*n = T(c.in.Uvarint())
		return
	}
	c.out = binary.AppendUvarint(c.out, uint64(*n))
}

func numbers[T integer](c *coder, all ...*T) {
	for _, n := range all {
		number(c, n)
	}
}

func (c *coder) amounts(all ...*api.Amount) {
	for _, a := range all {
		numbers(c, &a.Lo, &a.Hi)
	}
}

func (c *coder) texts(all ...*string) {
	if c.in != nil {
		readTexts(c.in, all...)
		return
	}
	c.out = appendTexts(c.out, all...)
}

func appendTexts(b []byte, texts ...*string) []byte {
	for _, text := range texts {
		b = appendText(b, *text)
	}
	return b
}

// appendText appends a string. Like JSON, it replaces each byte of invalid UTF-8 with U+FFFD.
func appendText(b []byte, text string) []byte {
	if !utf8.ValidString(text) {
		text = string([]rune(text))
	}
	return appendSized(b, text)
}

func (c *coder) flags(all ...*bool) {
	for _, flag := range all {
		if c.in != nil {
			*flag = c.in.Bool()
		} else {
			c.out = appendBool(c.out, *flag)
		}
	}
}

// has codes whether an optional field follows, and returns that. A reader ignores isSet.
func (c *coder) has(isSet bool) bool {
	c.flags(&isSet)
	return isSet
}

func (c *coder) ids(all ...*api.ID) {
	for _, id := range all {
		switch {
		case !c.has(!id.IsZero()):
		case c.in != nil:
			c.in.Fill(id[:])
		default:
			c.out = append(c.out, id[:]...)
		}
	}
}

// sum codes a number of any size as a decimal string.
func (c *coder) sum(n *big.Int) {
	if c.in == nil {
		c.out = appendText(c.out, n.String())
	} else if err := n.UnmarshalText(readSized(c.in)); err != nil {
		c.in.Fail(err)
	}
}

func (c *coder) parts(parts *[]Part) {
	if c.in != nil {
		*parts = readParts(c.in, c.currency)
		return
	}
	c.out = appendParts(c.out, *parts)
}

// metadata codes the pairs as a nullable list, in the order of their keys.
func (c *coder) metadata(m **api.Metadata) {
	if !c.has((*m).Map() != nil) {
		return
	}
	if c.in == nil {
		c.out = appendNumbers(c.out, uint64(len(**m)))
		for _, key := range slices.Sorted(maps.Keys(**m)) {
			c.out = appendText(c.out, key)
			c.out = appendText(c.out, (**m)[key])
		}
		return
	}
	*m = &api.Metadata{}
	for range readCount(c.in) {
		var key, value string
		c.texts(&key, &value)
		(**m)[key] = value
	}
}

func pointer[T any](c *coder, p **T, layout func(*coder, *T)) {
	if !c.has(*p != nil) {
		return
	}
	if c.in != nil {
		*p = new(T)
	}
	layout(c, *p)
}

// list codes a list that JSON omits if it is empty, so an empty one is read as nil.
func list[T any](c *coder, items *[]T, layout func(*coder, *T)) {
	if c.in == nil {
		c.out = binary.AppendUvarint(c.out, uint64(len(*items)))
	} else if n := readCount(c.in); n > 0 {
		*items = make([]T, n)
	}
	for i := range *items {
		layout(c, &(*items)[i])
	}
}

// nullableList codes a list for which JSON distinguishes null from empty.
func nullableList[T any](c *coder, items *[]T, layout func(*coder, *T)) {
	if !c.has(*items != nil) {
		return
	}
	if c.in != nil {
		*items = []T{}
	}
	list(c, items, layout)
}
