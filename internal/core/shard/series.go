package shard

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
)

// An account that somebody opens has a name, user-42:eur, and a number, which its shard gives out: series * 10^12 + n. The series
// follows from the name's owner, user-42. So all accounts of an owner live on one shard, and name and number lead to the same place.
// The accounts with which the bank was founded have small numbers and no names. All numbers are exact in JavaScript.

const (
	seriesSize Account = 1_000_000_000_000
	// Series is how many series there are, from 1 on.
	Series = 4095
	// bankBase is the number before those of the bank's own accounts: @world, @fees, @fx, and those that the configuration names.
	bankBase = 9000 * seriesSize
	// MaxBankAccounts bounds the accounts that a configuration may add.
	MaxBankAccounts = 1000
	// MaxName is the length of the longest name in bytes.
	MaxName = 64
)

// The bank's own accounts. Each has a part on every shard, for every currency, and no floor: money comes from @world and leaves
// to it.
const (
	World Account = bankBase + 1 + iota
	Fees
	Exchange
)

// bankNames are the names that every bank has, in the order of their numbers.
var bankNames = []string{"@world", "@fees", "@fx"}

// OfBank reports whether the account is one of the bank's own.
func (a Account) OfBank() bool {
	return a > bankBase && a <= bankBase+Account(len(bankNames)+MaxBankAccounts)
}

// Series returns the series of an opened account's number; 0: it is another one.
func (a Account) Series() uint32 {
	if s := a / seriesSize; s <= Series && a%seriesSize != 0 {
		return uint32(s)
	}
	return 0
}

// InSeries returns the n-th number of a series, n from 1 on.
func InSeries(series uint32, n uint64) Account { return Account(series)*seriesSize + Account(n) }

// OwnerOf returns the owner in an account's name: what stands before the first colon.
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

// CheckName says what is wrong with an account name. A name has 1 to 64 lower-case letters, digits
// and . _ -, with colons between its segments. It begins with a letter or a digit, and contains a
// letter or a colon, so that no name is also an account number, an amount or a date.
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

// BeginsWithDigit reports whether a name is one that raftbank 0.2.0 does not accept.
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

// BankAccount returns the number of one of the bank's own accounts.
func (t *Topology) BankAccount(name string) (Account, bool) {
	for i, own := range t.BankNames() {
		if own == name {
			return bankBase + 1 + Account(i), true
		}
	}
	return 0, false
}

// BankNames returns the names of the bank's own accounts, in the order of their numbers.
func (t *Topology) BankNames() []string {
	return append(bankNames[:len(bankNames):len(bankNames)], t.BankAccounts...)
}

// NameOf returns the name of one of the bank's own accounts; "": it is another one.
func (t *Topology) NameOf(a Account) string {
	if names := t.BankNames(); a.OfBank() && int(a-bankBase) <= len(names) {
		return names[a-bankBase-1]
	}
	return ""
}
