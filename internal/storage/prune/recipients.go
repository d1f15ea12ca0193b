package prune

import (
	"context"
	"fmt"
	"slices"

	"raftbank/internal/storage/backup"
)

// UnknownRecipient stands for the keys of files whose recipients the head does not record.
const UnknownRecipient = "unknown"

// LeftOutError says that a store was left unchanged, because some keys that can read it could not
// after the prune, and Options.Drop does not name them.
type LeftOutError struct {
	Keys []string // public keys as messages show them, or UnknownRecipient
}

// Error names the keys.
func (e LeftOutError) Error() string {
	return fmt.Sprintf("the backups are also encrypted for the recipients %q, which could read none of them after this prune", e.Keys)
}

// formerRecipients returns the recorded keys that are not among keys.
func formerRecipients(recorded backup.Recipients, keys []string) (former []string) {
	for _, key := range slices.Concat(recorded...) {
		if !slices.Contains(keys, key) && !slices.Contains(former, key) {
			former = append(former, key)
		}
	}
	return former
}

// checkRecipients returns a LeftOutError if a prune would lock out a key that drop does not name.
func checkRecipients(ctx context.Context, store backup.Store, points []backup.Point, drop []string) error {
	keys := backup.RecipientsOf(store)
	if keys == nil {
		return nil
	}
	head, err := backup.ReadHead(ctx, store)
	if err != nil {
		return err
	}
	var leftOut []string
	for _, key := range formerRecipients(head.Recipients, keys) {
		if !slices.Contains(drop, key) && !slices.Contains(drop, backup.ShownKey(key)) {
			leftOut = append(leftOut, backup.ShownKey(key))
		}
	}
	if leftOut != nil {
		return LeftOutError{leftOut}
	}
	allRecorded := len(head.Recipients) > 0 && !head.Recipients.Has(nil)
	if allRecorded || slices.Contains(drop, UnknownRecipient) {
		return nil
	}
	// A file does not name its recipients, but it shows how many it has.
	for _, p := range points {
		n, err := store.(backup.Encrypted).CountRecipients(ctx, p.FileName())
		if err != nil {
			return err
		}
		if n > len(keys)+len(drop) {
			return LeftOutError{[]string{UnknownRecipient}}
		}
	}
	return nil
}
