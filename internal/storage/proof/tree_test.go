package proof

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
)

func TestRootsAreThoseOfRFC6962(t *testing.T) {
	b, random := newBank(t, nil), rand.NewChaCha8([32]byte{})
	p := b.backUp()
	p.Shards[0].Rows = 1000
	tree, rows := &Tree{}, []byte(nil)
	page := readFormatsPage()
	for n := range 140 {
		if got, want := tree.root(), page.root(rows); got != want {
			t.Fatalf("the root of %d rows is %x, want %x", n, got, want)
		}
		row := make([]byte, ledger.RowSize)
		must(random.Read(row))
		row[63], row[96] = byte(n%3), byte(n/3+1) // every kind of row, with and without text
		rows = append(rows, row...)
		tree.Append(row)
		if !bytes.HasSuffix(rows, row) {
			t.Fatal("Append changed its argument")
		}
		saved := b.signer.Save(p.Bank, 1, tree)
		tree = b.signer.Resume(p, 1, func(int) []byte { return saved })
	}
}

// An auditor's own verifier needs only the documented format.
func TestCheckpointFormat(t *testing.T) {
	b, key := newBank(t, nil), filepath.Join(t.TempDir(), "key")
	public := must(base64.StdEncoding.DecodeString(strings.SplitN(must(CreateKey(key)), "+", 3)[2]))[1:]
	b.signer = must(NewSigner(key, b.signed))
	b.pay(1, 1, 5, "rent")
	b.open("ann:eur", "EUR", "")
	b.split()
	p := b.backUp()
	text, signature, _ := strings.Cut(string(must(os.ReadFile(filepath.Join(string(b.signed), "2026-12-01T01-01-00.000Z.C3.checkpoint")))), "\n— raftbank ")
	root := readFormatsPage().root(b.states[3].RawRows(0, 100))
	want := fmt.Sprintf(`raftbank/01000000000000000000000000000000/C3
%d
%s
backup 2026-12-01T01-01-00.000Z
opening-balance 100
currency USD
bank-accounts @world @fees @fx @tax @tips
clusters C1=1-1000 C2=1001-2000
split 1 C1 C3
decimals EUR 2
decimals PTS 0
decimals USD 2
`, p.Shards[2].Rows, base64.StdEncoding.EncodeToString(root[:]))
	if text != want {
		t.Errorf("the checkpoint is\n%swant\n%s", text, want)
	}
	if !ed25519.Verify(public, []byte(text), must(base64.StdEncoding.DecodeString(strings.TrimSpace(signature)))[4:]) {
		t.Error("the signature is invalid")
	}
}

func TestABackupHashesOnlyNewRows(t *testing.T) {
	b := newBank(t, nil)
	for id := range byte(20) {
		b.pay(id+1, 1, 1, "")
	}
	before := b.backUp()
	b.split()
	after := b.backUp()
	// The row of the split is new to both parent and child.
	if want := after.Rows() - before.Rows() + 1; b.hashed != want {
		t.Errorf("the backup after a split hashed %d rows, want %d", b.hashed, want)
	}
	b.pay(21, 600, 1, "")
	b.backUp()
	if b.hashed != 1 {
		t.Errorf("a backup of one payment hashed %d rows", b.hashed)
	}
	b.saved[1][9] ^= 1 // changed in the store
	b.saved[2] = b.saved[3]
	b.saved[3] = nil // the parent's tree has rows that the child lacks
	p := b.backUp()
	if want := p.Shards[0].Rows + p.Shards[1].Rows + p.Shards[2].Rows; b.hashed != want {
		t.Errorf("without usable trees, a backup hashed %d rows, want all %d", b.hashed, want)
	}
	b.saved[3] = nil
	b.backUp()
	if !b.audit(b).Proven {
		t.Errorf("got %+v, want a proven backup", b.audit(b))
	}
}

func TestKeysAreNeitherReplacedNorConfused(t *testing.T) {
	key := filepath.Join(t.TempDir(), "key")
	must(CreateKey(key))
	secret := must(os.ReadFile(key))
	if _, err := CreateKey(key); !errors.Is(err, fs.ErrExist) || !bytes.Equal(must(os.ReadFile(key)), secret) {
		t.Errorf("creating the key again: %v", err)
	}
	if _, err := ReadPublicKeys(key); err == nil || strings.Contains(err.Error(), "PRIVATE") {
		t.Errorf("reading the secret key as a public one: %v", err)
	}
	if _, err := NewSigner(key+PublicSuffix, nil); err == nil {
		t.Error("a public key was accepted for signing")
	}
}
