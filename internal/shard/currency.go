package shard

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
)

// Currency is one to four capital letters or digits, one in each byte, the first one lowest. The zero Currency has no name: it is that
// of a bank whose configuration names none.
type Currency uint32

// ErrCurrency is wrapped by the errors of ParseCurrency.
var ErrCurrency = errors.New("invalid currency")

// ParseCurrency reads a currency's code, for example EUR; "" is the one without a name.
func ParseCurrency(text string) (Currency, error) {
	var c Currency
	if len(text) > 4 {
		return 0, fmt.Errorf("%w: %q has %d letters, but must have 1 to 4", ErrCurrency, text, len(text))
	}
	for i, b := range []byte(text) {
		if !fits(i, b) {
			return 0, fmt.Errorf("%w: %q must consist of capital letters, for example EUR", ErrCurrency, text)
		}
		c |= Currency(b) << (8 * i)
	}
	return c, nil
}

// Valid reports whether c is what ParseCurrency can return.
func (c Currency) Valid() bool {
	for i := 0; c != 0; i, c = i+1, c>>8 {
		if !fits(i, byte(c)) {
			return false
		}
	}
	return true
}

// fits reports whether a byte can be the i-th of a currency's code.
func fits(i int, b byte) bool { return 'A' <= b && b <= 'Z' || '0' <= b && b <= '9' && i > 0 }

// String returns the code.
func (c Currency) String() string {
	var b [4]byte
	binary.LittleEndian.PutUint32(b[:], uint32(c))
	return string(bytes.TrimRight(b[:], "\x00"))
}
