//go:build offsite

package offsite

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"filippo.io/age"

	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/s3store"
	"raftbank/lab/fixtures/process"
)

// TestS3 shares one server between its parts, because starting it takes several seconds.
func TestS3(t *testing.T) {
	s3 := startS3(t)
	t.Setenv("AWS_ENDPOINT_URL", "http://"+s3.Addr())
	t.Run("Store", func(t *testing.T) { testStore(t, s3) })
	t.Run("Commands", testCommands)
	t.Run("Disaster", func(t *testing.T) { testDisaster(t, s3) })
}

func openStore(t *testing.T, prefix string) backup.Store {
	s, err := s3store.Open("s3://"+bucket+"/"+prefix, s3store.Options{Patience: time.Second})
	must(t, err)
	return s
}

func put(t *testing.T, s backup.Store, name string, data []byte) error {
	f, err := s.Create(t.Context())
	must(t, err)
	_, err = f.Write(data)
	must(t, err)
	return f.Commit(t.Context(), name)
}

func testStore(t *testing.T, s3 *process.Proxy) {
	s, ctx := openStore(t, "store"), t.Context()
	first, second := bytes.Repeat([]byte("first "), 4<<20), bytes.Repeat([]byte("second"), 4<<20)
	must(t, put(t, s, "file", first))
	must(t, put(t, openStore(t, "store/below"), "other", first[:1]))
	must(t, put(t, openStore(t, "store2"), "other", first[:1]))

	s3.Set(process.LinkFaults{CutAfter: 1 << 20})
	err := errors.Join(put(t, s, "file", second), put(t, s, "new", second))
	s3.Set(process.LinkFaults{})
	if access := new(backup.AccessError); !errors.As(err, &access) || !access.Temporary {
		t.Errorf("interrupted uploads end with %v, want a temporary access error", err)
	}
	if names, err := s.List(ctx); err != nil || !slices.Equal(names, []string{"file"}) {
		t.Errorf("listed %q (%v), want only the complete file of this prefix", names, err)
	}
	f, err := s.Open(ctx, "file")
	must(t, err)
	defer f.Close()
	if got, err := io.ReadAll(f); err != nil || !bytes.Equal(got, first) {
		t.Errorf("an interrupted upload has changed the file: %d bytes (%v)", len(got), err)
	}
	must(t, errors.Join(s.Remove(ctx, "file"), s.Remove(ctx, "file")))
	if _, err := s.Open(ctx, "file"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("opening a removed file: %v", err)
	}
}

// newKeys returns the flags for writing and for reading encrypted backups.
func newKeys(t *testing.T) (recipient, identity string) {
	//lint:ignore SA1019 existing backups use X25519 keys
	id, err := age.GenerateX25519Identity()
	must(t, err)
	file := filepath.Join(t.TempDir(), "identity")
	must(t, os.WriteFile(file, []byte(id.String()+"\n"), 0o600))
	return fmt.Sprint(" --recipient ", id.Recipient()), " --identity " + file
}

func testCommands(t *testing.T) {
	b := newBank(t)
	config, plain, secret := " --config "+b.Config, " s3://backups/plain", " s3://backups/secret"
	recipient, identity := newKeys(t)
	_, otherIdentity := newKeys(t)
	run(t, "transfer 1 1001 1"+config, 0, "")
	run(t, "backup list"+plain, 2, "no backup in s3://backups/plain")
	run(t, "backup s3://missing/bank"+config, 2, "bucket does not exist")
	run(t, "backup"+plain+config+" --s3-path-style --s3-region us-east-1", 0, "")
	run(t, "backup verify"+plain, 0, "")
	run(t, "backup"+plain+config+recipient, 2, "contains unencrypted backups")
	run(t, "backup"+plain+config+" --every 0s", 2, "too short")

	run(t, "backup"+secret+config+recipient, 0, "")
	run(t, "backup"+secret+config, 2, "is encrypted")
	run(t, "backup"+secret+config+" --every 1s", 2, "is encrypted")
	run(t, "backup list"+secret, 2, "use --identity")
	run(t, "restore"+secret+" --to "+t.TempDir(), 2, "use --identity")
	run(t, "backup verify"+secret+otherIdentity, 2, "not encrypted for any key")

	// A machine without the identity replaces deleted rows. It cannot replace the head.
	store := openStore(t, "secret")
	names, err := store.List(t.Context())
	must(t, err)
	must(t, store.Remove(t.Context(), names[slices.IndexFunc(names, func(name string) bool { return name[0] == 'C' })]))
	run(t, "backup verify"+secret+identity, 7, "is missing")
	run(t, "backup"+secret+config+recipient, 0, "")
	run(t, "backup verify"+secret+identity, 0, "")
	must(t, store.Remove(t.Context(), backup.HeadName))
	run(t, "backup"+secret+config+recipient, 2, "HEAD is missing")
	run(t, "backup"+secret+config+recipient+identity, 0, "")
	run(t, "backup"+secret+config+recipient, 0, "")

	// A prune merges the files, and the machine without the identity continues them.
	for range 2 {
		run(t, "transfer 1 1001 1 --reference rent"+config, 0, "")
		run(t, "backup"+secret+config+recipient, 0, "")
		run(t, "backup prune"+secret+" --keep-last 1"+recipient+identity, 0, "")
	}
	head, err := backup.ReadHead(t.Context(), store)
	must(t, err)
	names, err = store.List(t.Context())
	must(t, err)
	if len(names) != len(head.Shards)+2 {
		t.Errorf("want one file for each cluster, one point and the head: %q", names)
	}
	run(t, "repair"+secret+config+identity, 0, "")
	run(t, "backup redact"+secret+" s3://backups/redacted"+identity, 0, "")
	run(t, "backup verify s3://backups/redacted", 0, "")

	// The head detects a history that differs from the bank's.
	head.Shards[0].LastRow[0]++
	must(t, backup.WriteHead(t.Context(), store, head))
	run(t, "backup"+secret+config+recipient, 3, "differs between the backup")

	t.Setenv("AWS_SECRET_ACCESS_KEY", secretKey+"-wrong")
	run(t, "backup verify"+plain, 2, "signature")
}
