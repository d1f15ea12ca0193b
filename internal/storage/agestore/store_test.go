package agestore

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/backup"
)

const (
	rows     = "C1-000000000000-000000000001.rows"
	moreRows = "C1-000000000001-000000000002.rows"
	content  = "a customer's reference"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func newKeys(t *testing.T) (writer, reader Keys) {
	//lint:ignore SA1019 existing backups use X25519 keys
	id, file := must(age.GenerateX25519Identity()), filepath.Join(t.TempDir(), "identity")
	must(0, os.WriteFile(file, []byte(id.String()+"\n"), 0o600))
	return Keys{Recipients: []string{id.Recipient().String()}}, Keys{IdentityFile: file}
}

func put(t *testing.T, s backup.Store, name string) error {
	f, err := s.Create(t.Context())
	if err != nil {
		return err
	}
	must(io.WriteString(f, content))
	return f.Commit(t.Context(), name)
}

func get(t *testing.T, s backup.Store, name string) (string, error) {
	f, err := s.Open(t.Context(), name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	data, err := io.ReadAll(f)
	return string(data), err
}

func wantRefusal(t *testing.T, err error, text string) {
	t.Helper()
	require.ErrorAs(t, err, new(*backup.AccessError))
	require.ErrorContains(t, err, text)
}

func TestOnlyTheIdentityReads(t *testing.T) {
	dir := backup.Dir(t.TempDir())
	writerKeys, readerKeys := newKeys(t)
	_, otherKeys := newKeys(t)
	writer, reader := must(Wrap(dir, writerKeys)), must(Wrap(dir, readerKeys))
	must(0, put(t, writer, rows))
	must(0, backup.WriteHead(t.Context(), writer, backup.Head{Bank: "b"}))

	// The reader decrypts rows. The writer can still read the head, and list the files.
	require.Equal(t, content, must(get(t, reader, rows)))
	require.Equal(t, "b", must(backup.ReadHead(t.Context(), writer)).Bank)
	require.Equal(t, []string{rows, backup.HeadName}, slices.Sorted(slices.Values(must(writer.List(t.Context())))))

	// Reading needs the right identity, and writing needs a recipient.
	_, err := get(t, writer, rows)
	wantRefusal(t, err, "use --identity")
	_, err = get(t, must(Wrap(dir, otherKeys)), rows)
	wantRefusal(t, err, "not encrypted for any key")
	wantRefusal(t, put(t, reader, moreRows), "use --recipient")

	// The stored file does not contain the plain text.
	path := filepath.Join(string(dir), rows+suffix)
	stored := must(os.ReadFile(path))
	require.False(t, bytes.Contains(stored, []byte(content)), "the file is not encrypted")

	// A truncated file counts as damaged, not as a problem of access.
	must(0, os.WriteFile(path, stored[:len(stored)-1], 0o600))
	_, err = get(t, reader, rows)
	require.Error(t, err)
	require.NotErrorAs(t, err, new(*backup.AccessError))

	// The writer can remove files.
	must(0, writer.Remove(t.Context(), rows))
	require.Len(t, must(dir.List(t.Context())), 1, "after a removal")
}

func TestEncryptedAndPlainFilesDoNotMix(t *testing.T) {
	keys, _ := newKeys(t)
	for _, c := range []struct {
		files            []string
		plain, encrypted string // the errors without and with keys
	}{
		{[]string{"notes.txt", "notes.age"}, "", ""},
		{[]string{rows}, "", "contains unencrypted backups"},
		{[]string{rows, rows + suffix}, "", "contains unencrypted backups"}, // the user's own copy
		{[]string{rows + suffix}, "is encrypted: use --identity", ""},
		{[]string{rows + suffix, moreRows}, "both encrypted and unencrypted", "both encrypted and unencrypted"},
	} {
		dir := backup.Dir(t.TempDir())
		for _, name := range c.files {
			must(0, put(t, dir, name))
		}
		for i, want := range []string{c.plain, c.encrypted} {
			_, err := must(Wrap(dir, []Keys{{}, keys}[i])).List(t.Context())
			if want != "" {
				wantRefusal(t, err, want)
			} else if err != nil {
				t.Errorf("%q: %v", c.files, err)
			}
		}
	}
}

func TestErrorsDoNotQuoteSecretKeys(t *testing.T) {
	//lint:ignore SA1019 existing backups use X25519 keys
	secret, file := must(age.GenerateX25519Identity()).String(), filepath.Join(t.TempDir(), "identity")
	must(0, os.WriteFile(file, []byte(secret+"X\n"), 0o600))
	for i, keys := range []Keys{{Recipients: []string{secret}}, {IdentityFile: secret}, {IdentityFile: file}} {
		_, err := Wrap(backup.Dir(t.TempDir()), keys)
		require.Error(t, err, "case %d", i)
		require.NotContains(t, strings.ToUpper(err.Error()), secret[20:], "case %d", i)
	}
}
