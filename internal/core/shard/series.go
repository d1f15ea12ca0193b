package shard

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
)

// An account that a user opens has a name, such as user-42:eur, and a number that its shard
// assigns: series * 10^12 + n. The series is a hash of the name's owner, user-42, and the Map
// assigns each series to a shard. All accounts of an owner are therefore on one shard, which can be
// found from either the name or the number.
//
// Founding accounts have numbers below 10^12, and no names. All account numbers are below 2^53, so
// JavaScript represents them exactly.

const (
	seriesSize Account = 1_000_000_000_000
	// Series is the number of series. They are numbered from 1.
	Series = 4095
	// bankBase is the number before that of the first company account. @world, @fees and @fx come
	// first, followed by those that the configuration lists.
	bankBase = 9000 * seriesSize
	// MaxBankAccounts is the most company accounts that a configuration may add.
	MaxBankAccounts = 1000
	// MaxName is the length of the longest name in bytes.
	MaxName = 64
)

// The built-in company accounts. Every shard has a share of each, in every currency, and its
// balance may be negative without limit. Money enters and leaves the bank through @world.
const (
	World Account = bankBase + 1 + iota
	Fees
	Exchange
)

// bankNames are the names of the built-in company accounts, in the order of their numbers.
var bankNames = []string{"@world", "@fees", "@fx"}

// OfBank reports whether a is a company account.
func (a Account) OfBank() bool {
	return a > bankBase && a <= bankBase+Account(len(bankNames)+MaxBankAccounts)
}

// Series returns the series of an opened account, or 0 for a founding or company account.
func (a Account) Series() uint32 {
	if s := a / seriesSize; s <= Series && a%seriesSize != 0 {
		return uint32(s)
	}
	return 0
}

// InSeries returns the n-th account number of a series. The first has n = 1.
func InSeries(series uint32, n uint64) Account { return Account(series)*seriesSize + Account(n) }

// OwnerOf returns the owner in an account name, which is the text before the first colon.
func OwnerOf(name string) string {
	owner, _, _ := strings.Cut(name, ":")
	return owner
}

// SeriesOf returns the series of an owner's accounts.
func SeriesOf(owner string) uint32 {
	sum := sha256.Sum256([]byte(owner))
	return 1 + uint32(binary.BigEndian.Uint64(sum[:8])%Series)
}

// ErrName is wrapped by the errors of CheckName.
var ErrName = errors.New("invalid account name")

// CheckName returns an error if name is not a valid account name. A name has 1 to 64 characters:
// lower-case letters, digits and . _ -, with colons between its segments. It begins with a letter
// or a digit, and contains a letter or a colon, so that no name is also an account number, an
// amount or a date.
func CheckName(name string) error {
	switch {
	case name == "" || len(name) > MaxName:
		return fmt.Errorf("%w: %.100q has %d characters, but must have 1 to %d", ErrName, name, len(name), MaxName)
	case !isLetter(rune(name[0])) && !BeginsWithDigit(name):
		return fmt.Errorf("%w: %q must begin with a letter from a to z or a digit", ErrName, name)
	case name[len(name)-1] == ':' || strings.Contains(name, "::"):
		return fmt.Errorf("%w: %q must not end with a colon or contain two colons in a row", ErrName, name)
	}
	for _, c := range name {
		if (c < 'a' || c > 'z') && (c < '0' || c > '9') && !strings.ContainsRune(".:_-", c) {
			return fmt.Errorf("%w: %q contains %q; only a to z, 0 to 9 and . _ - : are allowed", ErrName, name, c)
		}
	}
	if !strings.ContainsFunc(name, isLetter) && !strings.Contains(name, ":") {
		return fmt.Errorf("%w: %q must contain a letter or a colon, so that it is not mistaken for a number", ErrName, name)
	}
	return nil
}

func isLetter(c rune) bool { return 'a' <= c && c <= 'z' }

// BeginsWithDigit reports whether a name begins with a digit. Such names need format level 2.
func BeginsWithDigit(name string) bool { return name != "" && '0' <= name[0] && name[0] <= '9' }

// IsName reports whether a word that a user typed is meant as a name rather than an account number.
// A name that begins with a letter or @ may still be invalid.
func IsName(word string) bool {
	return word != "" && (word[0] == '@' || isLetter(rune(word[0])) || CheckName(word) == nil)
}

// IsOwner reports whether a text can be the part of a name before its first colon. It may be all digits.
func IsOwner(text string) bool {
	return !strings.Contains(text, ":") && (CheckName(text) == nil || CheckName(text+":0") == nil)
}

// BankAccount returns the number of the company account with a name, and whether there is one.
func (t *Topology) BankAccount(name string) (Account, bool) {
	for i, own := range t.BankNames() {
		if own == name {
			return bankBase + 1 + Account(i), true
		}
	}
	return 0, false
}

// BankNames returns the names of the company accounts, in the order of their numbers.
func (t *Topology) BankNames() []string {
	return append(bankNames[:len(bankNames):len(bankNames)], t.BankAccounts...)
}

// NameOf returns the name of a company account, or "" for any other account.
func (t *Topology) NameOf(a Account) string {
	if names := t.BankNames(); a.OfBank() && int(a-bankBase) <= len(names) {
		return names[a-bankBase-1]
	}
	return ""
}
