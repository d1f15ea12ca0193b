package proof

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/note"
)

// PublicSuffix turns the name of a signing key's file into the name of its public key's file.
const PublicSuffix = ".pub"

// keyName is the name in every signature. The key's hash tells keys apart.
const keyName = "raftbank"

// CreateKey writes a new signing key to path and its public key next to it, and returns the public
// key. It never replaces a key, and leaves no new file after an error. Errors: fs.ErrExist, and I/O
// errors.
func CreateKey(path string) (public string, err error) {
	secret, public, err := note.GenerateKey(rand.Reader, keyName)
	if err != nil {
		return "", err
	}
	if err := writeNew(path, secret, 0o600); err != nil {
		return "", err
	}
	if err := writeNew(path+PublicSuffix, public, 0o644); err != nil {
		return "", errors.Join(err, os.Remove(path))
	}
	return public, nil
}

func writeNew(path, line string, mode os.FileMode) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = f.WriteString(line + "\n")
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// PublicKeys are the keys whose signatures an auditor accepts.
type PublicKeys struct{ known note.Verifiers }

// ReadPublicKeys reads a file with one public key on each line.
func ReadPublicKeys(path string) (PublicKeys, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return PublicKeys{}, err
	}
	var list []note.Verifier
	for _, line := range slices.Compact(slices.Sorted(strings.FieldsSeq(string(data)))) {
		v, err := note.NewVerifier(line)
		if err != nil {
			list = nil
			break
		}
		list = append(list, v)
	}
	if list == nil { // the content is not shown, because it may be a secret key
		return PublicKeys{}, fmt.Errorf("%s is not a list of public keys: use the %s file that \"raftbank backup keygen\" wrote", path, PublicSuffix)
	}
	return PublicKeys{note.VerifierList(list...)}, nil
}
