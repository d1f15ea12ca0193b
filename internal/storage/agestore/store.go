package agestore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"filippo.io/age"

	"raftbank/internal/storage/backup"
)

const suffix = backup.EncryptedSuffix

// Keys say how a store is encrypted. The zero value stands for a plain store.
type Keys struct {
	Recipients   []string // public keys, for writing
	IdentityFile string   // the path of a file of secret keys, for reading
}

// Wrap returns a store that encrypts and decrypts the files of another. Without keys it leaves
// them plain, and refuses to list an encrypted store. Errors never quote a key.
func Wrap(inner backup.Store, keys Keys) (backup.Store, error) {
	if len(keys.Recipients) == 0 && keys.IdentityFile == "" {
		return backup.Plain(inner), nil
	}
	s := &encrypted{Store: inner}
	for i, text := range keys.Recipients {
		//lint:ignore SA1019 existing backups use X25519 keys
		parsed, err := age.ParseRecipients(strings.NewReader(text))
		if err != nil { // its text may quote a secret key that was given by mistake
			return nil, fmt.Errorf("recipient %d is not an age public key: it must start with age1, as printed by age-keygen", i+1)
		}
		s.recipients = append(s.recipients, parsed...)
	}
	for _, r := range s.recipients {
		s.keys = append(s.keys, fmt.Sprint(r))
	}
	slices.Sort(s.keys)
	s.keys = slices.Compact(s.keys)
	if len(s.recipients) > 0 {
		if _, err := age.Encrypt(io.Discard, s.recipients...); err != nil {
			return nil, fmt.Errorf("cannot encrypt for these recipients: %w", err)
		}
	}
	if keys.IdentityFile == "" {
		return s, nil
	}
	if strings.HasPrefix(keys.IdentityFile, "AGE-SECRET-KEY-") {
		return nil, errors.New("the identity must be the name of a file, not the secret key itself")
	}
	f, err := os.Open(keys.IdentityFile)
	if err != nil {
		return nil, fmt.Errorf("cannot read the identity: %w", err)
	}
	defer func() { _ = f.Close() }() // it was only read
	if s.identities, err = age.ParseIdentities(f); err != nil {
		return nil, fmt.Errorf("%s is not an age identity file, as written by age-keygen", keys.IdentityFile)
	}
	return s, nil
}

// CheckReadBack returns an error if a store from Wrap cannot decrypt what it encrypts, because no
// identity matches a recipient. A store that lacks identities or recipients passes: its first read
// or write reports that problem.
func CheckReadBack(store backup.Store) error {
	s, ok := store.(*encrypted)
	if !ok || len(s.identities) == 0 || len(s.recipients) == 0 {
		return nil
	}
	var sample bytes.Buffer
	w, err := age.Encrypt(&sample, s.recipients...)
	if err != nil {
		return err
	}
	if err := w.Close(); err != nil {
		return err
	}
	if _, err := age.Decrypt(&sample, s.identities...); err != nil {
		return refusal("the identity file has no secret key for any --recipient %.62q", s.keys)
	}
	return nil
}

func refusal(format string, args ...any) error {
	return &backup.AccessError{Err: fmt.Errorf(format, args...)}
}

// encrypted is a store whose files are all encrypted, except for the head.
type encrypted struct {
	backup.Store
	recipients []age.Recipient
	keys       []string // the recipients as text
	identities []age.Identity
}

func (s *encrypted) Make() error { return backup.Prepare(s.Store) }

func (s *encrypted) List(ctx context.Context) ([]string, error) {
	stored, err := s.Store.List(ctx)
	if err != nil {
		return nil, err
	}
	if err := backup.CheckEncryption(s, stored, true); err != nil {
		return nil, err
	}
	var names []string
	for _, name := range stored {
		if name, ok := strings.CutSuffix(name, suffix); ok || name == backup.HeadName {
			names = append(names, name)
		}
	}
	return names, nil
}

func (s *encrypted) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if name == backup.HeadName {
		return s.Store.Open(ctx, name)
	}
	f, err := s.Store.Open(ctx, name+suffix)
	if err != nil {
		return nil, err
	}
	r, err := s.decrypt(ctx, f, name+suffix)
	if err != nil {
		_ = f.Close() // it was only read
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{r, f}, nil
}

func (s *encrypted) decrypt(ctx context.Context, f io.Reader, name string) (io.Reader, error) {
	if len(s.identities) == 0 {
		return nil, refusal("%s %w: use --identity to read it", s, backup.ErrEncrypted)
	}
	r, err := age.Decrypt(f, s.identities...)
	switch {
	case errors.As(err, new(*age.NoIdentityMatchError)):
		needed := ""
		if head, err := backup.ReadHead(ctx, s); err == nil && len(head.Recipients) > 0 {
			needed = ": " + head.Recipients.String()
		}
		return nil, refusal("%s in %s was not encrypted for any key in the identity file%s", name, s, needed)
	case err != nil:
		return nil, fmt.Errorf("cannot decrypt %s in %s: %w", name, s, err)
	}
	return r, nil
}

func (s *encrypted) Remove(ctx context.Context, name string) error {
	if name != backup.HeadName {
		name += suffix
	}
	return s.Store.Remove(ctx, name)
}

// Recipients implements backup.Encrypted.
func (s *encrypted) Recipients() []string { return s.keys }

// CountRecipients implements backup.Encrypted.
func (s *encrypted) CountRecipients(ctx context.Context, name string) (int, error) {
	f, err := s.Store.Open(ctx, name+suffix)
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }() // it was only read
	header, err := age.ExtractHeader(f)
	if err != nil {
		return 0, fmt.Errorf("cannot decrypt %s in %s: %w", name+suffix, s, err)
	}
	return bytes.Count(header, []byte("\n-> ")), nil // each recipient has one stanza
}

// Unencrypted implements backup.Encrypted.
func (s *encrypted) Unencrypted() backup.Store { return s.Store }

func (s *encrypted) Create(ctx context.Context) (backup.Draft, error) {
	if len(s.recipients) == 0 {
		return nil, refusal("%s %w: use --recipient to write to it", s, backup.ErrEncrypted)
	}
	file, err := s.Store.Create(ctx)
	if err != nil {
		return nil, err
	}
	w, err := age.Encrypt(file, s.recipients...)
	if err != nil {
		return nil, errors.Join(err, file.Discard())
	}
	return draft{w, file}, nil
}

// draft encrypts what is written to a file.
type draft struct {
	io.WriteCloser
	file backup.Draft
}

func (d draft) Commit(ctx context.Context, name string) error {
	if err := d.Close(); err != nil {
		return errors.Join(err, d.file.Discard())
	}
	return d.file.Commit(ctx, name+suffix)
}

func (d draft) Discard() error { return d.file.Discard() }
