package shard

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Currency is a code of one to four capital letters or digits that begins with a letter. Each byte
// holds one character, starting with the lowest byte. The zero Currency is the unnamed currency of
// a bank whose configuration specifies none.
type Currency uint32

// ErrCurrency is wrapped by the errors of ParseCurrency.
var ErrCurrency = errors.New("invalid currency")

// ParseCurrency parses a currency code, for example EUR. "" is the unnamed currency.
func ParseCurrency(text string) (Currency, error) {
	var c Currency
	if len(text) > 4 {
		return 0, fmt.Errorf("%w: %.100q has %d letters, but must have 1 to 4", ErrCurrency, text, len(text))
	}
	for i, b := range []byte(text) {
		if !isCodeByte(i, b) {
			return 0, fmt.Errorf("%w: %q must consist of capital letters, for example EUR", ErrCurrency, text)
		}
		c |= Currency(b) << (8 * i)
	}
	return c, nil
}

// Valid reports whether c is what ParseCurrency can return.
func (c Currency) Valid() bool {
	for i := 0; c != 0; i, c = i+1, c>>8 {
		if !isCodeByte(i, byte(c)) {
			return false
		}
	}
	return true
}

// isCodeByte reports whether b is allowed at position i of a currency code.
func isCodeByte(i int, b byte) bool { return 'A' <= b && b <= 'Z' || '0' <= b && b <= '9' && i > 0 }

// String returns the code.
func (c Currency) String() string {
	var b [4]byte
	binary.LittleEndian.PutUint32(b[:], uint32(c))
	return string(bytes.TrimRight(b[:], "\x00"))
}

// AllDecimals returns t.Decimals, and an entry with 0 digits for the founding currency if that is
// needed to preserve its meaning.
//
// The founding currency, that of the accounts created with the bank, can be any code. An unknown
// code has no decimal places. raftbank 0.2.0 did not know the ISO 4217 codes below, so a bank that
// was founded with one of them counts in whole units. It must keep doing so, or every amount that a
// user types would be multiplied by 100.
func (t *Topology) AllDecimals() []Decimals {
	switch t.Currency.String() {
	case "MRU", "SLE", "UYW", "VED", "VES", "XAD", "XCG", "ZWG":
		if !slices.ContainsFunc(t.Decimals, func(d Decimals) bool { return d.Currency == t.Currency }) {
			return append(slices.Clone(t.Decimals), Decimals{Currency: t.Currency})
		}
	}
	return t.Decimals
}

// MaxDigits is the most decimal places that a currency can have.
const MaxDigits = 18

// DigitsByCode returns a table of decimal places by currency code. It is never nil.
func DigitsByCode(table []Decimals) map[string]int {
	digits := make(map[string]int, len(table))
	for _, d := range table {
		digits[d.Currency.String()] = int(d.Digits)
	}
	return digits
}

// ParseDigits is the inverse of DigitsByCode. The table is sorted by code.
func ParseDigits(digits map[string]int) (table []Decimals, err error) {
	for _, code := range slices.Sorted(maps.Keys(digits)) {
		c, err := ParseCurrency(code)
		if err != nil {
			return nil, err
		}
		if n := digits[code]; n < 0 || n > MaxDigits {
			return nil, fmt.Errorf("%s has %d decimal places: must be between 0 and %d", code, n, MaxDigits)
		}
		table = append(table, Decimals{Currency: c, Digits: uint8(digits[code])})
	}
	return table, nil
}

// ParseNamedDigits is ParseDigits for the table of a configuration, which cannot list the currency
// without a name.
func ParseNamedDigits(digits map[string]int) ([]Decimals, error) {
	if _, unnamed := digits[""]; unnamed {
		return nil, fmt.Errorf("%w: the code is empty, but must have 1 to 4 letters", ErrCurrency)
	}
	return ParseDigits(digits)
}

// CurrencyOf is ParseCurrency for a code that the caller has not checked: an invalid one gives a
// currency that no account has.
func CurrencyOf[Code ~string](code Code) Currency {
	c, err := ParseCurrency(string(code))
	if err != nil {
		return ^Currency(0)
	}
	return c
}
