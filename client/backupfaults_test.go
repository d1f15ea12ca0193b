package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/proof"
)

// writeOnlyStore is an encrypted store as the backup service sees it, without the identity.
type writeOnlyStore struct {
	backup.Dir
	key      string
	unlisted string                                       // the next listing misses this file
	commit   func(ctx context.Context, name string) error // precedes each commit; may be nil
}

func newWriteOnlyStore(t *testing.T) *writeOnlyStore {
	return &writeOnlyStore{Dir: backup.Dir(t.TempDir()), key: "a"}
}

func (s *writeOnlyStore) Unencrypted() backup.Store { return s }
func (s *writeOnlyStore) Recipients() []string      { return []string{s.key} }

func (s *writeOnlyStore) CountRecipients(context.Context, string) (int, error) { return 1, nil }

func (s *writeOnlyStore) List(ctx context.Context) ([]string, error) {
	names, err := s.Dir.List(ctx)
	names = slices.DeleteFunc(names, func(name string) bool { return name == s.unlisted })
	s.unlisted = ""
	return names, err
}

func (s *writeOnlyStore) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if name != backup.HeadName {
		return nil, backup.ErrEncrypted
	}
	return s.Dir.Open(ctx, name)
}

func (s *writeOnlyStore) Create(ctx context.Context) (backup.Draft, error) {
	d, err := s.Dir.Create(ctx)
	return writeOnlyDraft{d, s}, err
}

type writeOnlyDraft struct {
	backup.Draft
	store *writeOnlyStore
}

func (d writeOnlyDraft) Commit(ctx context.Context, name string) error {
	if d.store.commit != nil {
		if err := d.store.commit(ctx, name); err != nil {
			return errors.Join(err, d.Discard())
		}
	}
	return d.Draft.Commit(ctx, name)
}

func TestBackupRecopiesExactlyTheDeletedRowsWithoutTheIdentity(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		s, ctx := newWriteOnlyStore(t), t.Context()
		for range 3 {
			must(c.TransferBatch(ctx, []Transfer{{From: 2, To: 3, Amount: Units(1)}}))
			must(c.copier().BackupTo(ctx, s, opsapi.BackupOptions{}))
		}
		for _, f := range must(backup.ListRows(ctx, s)).Files() {
			// A file that only one listing misses is not copied again.
			s.unlisted = f.Name // as if a prune were running
			b := must(c.copier().BackupTo(ctx, s, opsapi.BackupOptions{}))
			require.Zero(t, b.New, "one listing missed %s", f.Name)
			require.Zero(t, b.Recopied, "one listing missed %s", f.Name)

			// A deleted file is copied again, with the same content.
			content := must(backup.ReadFile(ctx, s.Dir, f.Name))
			must(0, s.Remove(ctx, f.Name))
			b = must(c.copier().BackupTo(ctx, s, opsapi.BackupOptions{}))
			require.Equal(t, f.To-f.From, b.Recopied, "%s was deleted", f.Name)
			require.Equal(t, b.Recopied, b.New, "%s was deleted", f.Name)
			require.Equal(t, content, must(backup.ReadFile(ctx, s.Dir, f.Name)), "%s was deleted", f.Name)
		}
	})
}

func TestRecipientsOfInterruptedBackupsAndConcurrentPrunesAreKept(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		s, ctx := newWriteOnlyStore(t), t.Context()

		// backUp encrypts for key, and checks the recorded recipients. It calls atPoint when the
		// point is written.
		backUp := func(key, want string, atPoint func() error) {
			t.Helper()
			s.key = key
			s.commit = func(_ context.Context, name string) error {
				if atPoint != nil && strings.HasSuffix(name, ".json") {
					return atPoint()
				}
				return nil
			}
			b, _ := c.copier().BackupTo(ctx, s, opsapi.BackupOptions{})
			require.Equal(t, want, fmt.Sprint(b.Recipients))
		}
		record := func(r backup.Recipients) error {
			return backup.UpdateRecipients(ctx, s, func(backup.Recipients) backup.Recipients { return r })
		}
		backUp("a", "[[a]]", nil)
		backUp("b", "[]", func() error { return errors.New("killed") })
		backUp("a", "[[b] [a]]", nil)
		backUp("a", "[[c] [a]]", func() error { return record(backup.Recipients{{"c"}}) })
		must(0, record(nil)) // as an earlier release leaves it
		backUp("a", "[[] [a]]", nil)
	})
}

func TestBackupIsSignedEvenIfTheHeadCannotBeReplaced(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		s := newWriteOnlyStore(t)

		// The store accepts new files, but refuses to replace any.
		s.commit = func(ctx context.Context, name string) error {
			if _, err := backup.ReadFile(ctx, s.Dir, name); err == nil {
				return &backup.AccessError{Err: errors.New("access denied")}
			}
			return nil
		}
		o := opsapi.BackupOptions{SigningKeyFile: filepath.Join(t.TempDir(), "key"), CheckpointDir: t.TempDir()}
		must(proof.CreateKey(o.SigningKeyFile))

		// The backup reports that, and still signs a checkpoint for each cluster.
		b, err := c.copier().BackupTo(t.Context(), s, o)
		require.Len(t, b.Checkpoints, 2)
		require.Contains(t, fmt.Sprint(err), "HEAD must stay replaceable")
	})
}

func TestInterruptedBackupGivesUpAStalledUpload(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, _ *indexedBank, c *Client) {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		s, began := newWriteOnlyStore(t), time.Now()

		// The user interrupts the backup while an upload hangs.
		s.commit = func(ctx context.Context, name string) error {
			if name == backup.HeadName {
				return nil
			}
			interrupt()
			select {
			case <-ctx.Done():
			case <-time.After(time.Minute):
			}
			return ctx.Err()
		}

		// The backup ends long before the upload would.
		_, err := c.copier().BackupTo(ctx, s, opsapi.BackupOptions{})
		require.ErrorIs(t, err, context.Canceled)
		require.LessOrEqual(t, time.Since(began), 7*time.Second)
	})
}
