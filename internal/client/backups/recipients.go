package backups

import (
	"context"

	"raftbank/internal/storage/backup"
)

// announceRecipients adds a backup's recipients (the public keys for which it is encrypted) to the
// store's head, before any file is written for them. Doing it afterwards would be too late if the
// backup is interrupted, because later backups reuse its files.
func announceRecipients(ctx context.Context, store backup.Store) error {
	keys := backup.RecipientsOf(store)
	if keys == nil {
		return nil
	}
	return backup.UpdateRecipients(ctx, store, func(r backup.Recipients) backup.Recipients {
		return append(r.Without(keys), keys)
	})
}

// replaceHead writes the head after a backup, and returns the head's recipients. It first reads the
// stored recipients again, because a prune may have changed them during the backup.
func replaceHead(ctx context.Context, store backup.Store, head backup.Head) (backup.Recipients, error) {
	if keys := backup.RecipientsOf(store); keys != nil {
		stored, err := backup.ReadHead(ctx, store)
		if err != nil {
			return nil, err
		}
		head.Recipients = append(stored.Recipients.Without(keys), keys)
	}
	return head.Recipients, backup.WriteHead(ctx, store, head)
}
