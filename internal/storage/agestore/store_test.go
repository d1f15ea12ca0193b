package agestore

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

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
	if !errors.As(err, new(*backup.AccessError)) || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an access error with %q", err, text)
	}
}

func TestOnlyTheIdentityReads(t *testing.T) {
	dir := backup.Dir(t.TempDir())
	writerKeys, readerKeys := newKeys(t)
	_, otherKeys := newKeys(t)
	writer, reader := must(Wrap(dir, writerKeys)), must(Wrap(dir, readerKeys))
	must(0, put(t, writer, rows))
	must(0, backup.WriteHead(t.Context(), writer, backup.Head{Bank: "b"}))

	if got := must(get(t, reader, rows)); got != content {
		t.Errorf("read %q, want %q", got, content)
	}
	if head := must(backup.ReadHead(t.Context(), writer)); head.Bank != "b" {
		t.Errorf("the writer reads the head as %+v", head)
	}
	if names := slices.Sorted(slices.Values(must(writer.List(t.Context())))); !slices.Equal(names, []string{rows, backup.HeadName}) {
		t.Errorf("listed %q, want the rows file and the head", names)
	}
	_, err := get(t, writer, rows)
	wantRefusal(t, err, "use --identity")
	_, err = get(t, must(Wrap(dir, otherKeys)), rows)
	wantRefusal(t, err, "not encrypted for any key")
	wantRefusal(t, put(t, reader, moreRows), "use --recipient")

	path := filepath.Join(string(dir), rows+suffix)
	stored := must(os.ReadFile(path))
	if bytes.Contains(stored, []byte(content)) {
		t.Error("the file is not encrypted")
	}
	must(0, os.WriteFile(path, stored[:len(stored)-1], 0o600))
	if _, err := get(t, reader, rows); err == nil || errors.As(err, new(*backup.AccessError)) {
		t.Errorf("a truncated file must count as damaged, but got %v", err)
	}
	must(0, writer.Remove(t.Context(), rows))
	if names := must(dir.List(t.Context())); len(names) != 1 {
		t.Errorf("after a removal: %q", names)
	}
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
		if _, err := Wrap(backup.Dir(t.TempDir()), keys); err == nil || strings.Contains(strings.ToUpper(err.Error()), secret[20:]) {
			t.Errorf("case %d: %v, want an error that does not reveal the secret", i, err)
		}
	}
}
