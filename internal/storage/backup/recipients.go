package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Encrypted is a Store that encrypts its files.
type Encrypted interface {
	// Unencrypted returns the underlying store.
	Unencrypted() Store
	// Recipients returns the public keys for which it writes, sorted and without duplicates.
	Recipients() []string
	// CountRecipients returns for how many keys a file is encrypted.
	CountRecipients(ctx context.Context, name string) (int, error)
}

// Unencrypted returns the store for the files that are never encrypted.
func Unencrypted(s Store) Store {
	if e, ok := s.(Encrypted); ok {
		return e.Unencrypted()
	}
	return s
}

// RecipientsOf returns the public keys for which a store writes, or nil if it does not encrypt.
func RecipientsOf(s Store) []string {
	if e, ok := s.(Encrypted); ok {
		return e.Recipients()
	}
	return nil
}

// Recipients lists each set of public keys for which files of a store may be encrypted, so a
// restore needs a secret key from every set. The latest backup used the last set. An empty set, or
// an empty list, means that the keys are unknown.
type Recipients [][]string

// Has reports whether a set is listed.
func (r Recipients) Has(keys []string) bool {
	return slices.ContainsFunc(r, func(set []string) bool { return slices.Equal(set, keys) })
}

// Without returns all sets except the one that equals keys.
func (r Recipients) Without(keys []string) Recipients {
	if len(r) == 0 {
		r = Recipients{{}}
	}
	return slices.DeleteFunc(slices.Clone(r), func(set []string) bool { return slices.Equal(set, keys) })
}

// Known returns the sets whose keys are known.
func (r Recipients) Known() Recipients { return r.Without(nil) }

// shownKeyLength is the length of a classic age key. Post-quantum keys have about 2,000 characters.
const shownKeyLength = 62

// ShownKey returns as much of a public key as messages show.
func ShownKey(key string) string { return key[:min(len(key), shownKeyLength)] }

// String says which keys a restore needs.
func (r Recipients) String() string {
	var sets []string
	for _, set := range r {
		var keys []string
		for _, key := range set {
			keys = append(keys, fmt.Sprintf("%q", ShownKey(key)))
		}
		if keys == nil {
			keys = []string{"the recipients that were not recorded"}
		}
		sets = append(sets, strings.Join(keys, " or "))
	}
	return "a restore needs the secret key of " + strings.Join(sets, ", and that of ")
}

// Warning returns what the operator must know about an encrypted store, or "" if all of its files
// have the same recipients.
func (r Recipients) Warning() string {
	const remedy = `. To encrypt all files for the current recipients, run "raftbank backup prune" with them and with --identity`
	switch {
	case len(r.Known()) > 1:
		return "the recipients have changed, and backups share their files, so " + r.String() + remedy
	case len(r) > 1:
		return "the recipients of the earlier files are unknown, so keep every secret key that was used for them" + remedy
	}
	return ""
}

// UpdateRecipients changes the recipients in the head of a store, and leaves the rest as it is now.
// Without a head it does nothing, because the recipients then count as unknown.
func UpdateRecipients(ctx context.Context, s Store, change func(Recipients) Recipients) error {
	head, err := ReadHead(ctx, s)
	if err != nil || head.Bank == "" {
		return err
	}
	changed := change(head.Recipients)
	if slices.EqualFunc(changed, head.Recipients, slices.Equal) {
		return nil
	}
	head.Recipients = changed
	return WriteHead(ctx, s, head)
}
