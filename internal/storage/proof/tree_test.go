package proof

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

func TestRootsAreThoseOfRFC6962(t *testing.T) {
	b, random := newBank(t, nil), rand.NewChaCha8([32]byte{})
	p := b.backUp()
	p.Shards[0].Rows = 1000
	tree, rows := &Tree{}, []byte(nil)
	page := readFormatsPage()
	for n := range 140 {
		require.EqualValues(t, page.root(rows), tree.root(), "n %d", n)
		row := make([]byte, ledger.RowSize)
		must(random.Read(row))
		row[63], row[96] = byte(n%3), byte(n/3+1) // every kind of row, with and without text
		rows = append(rows, row...)
		tree.Append(row)
		require.True(t, bytes.HasSuffix(rows, row), "Append changed its argument")
		saved := b.signer.Save(p.Bank, 1, tree)
		tree = b.signer.Resume(p, 1, func(int) []byte { return saved })
	}
}

// An auditor's own verifier needs only the documented format.
func TestCheckpointFormat(t *testing.T) {
	b, key := newBank(t, nil), filepath.Join(t.TempDir(), "key")
	public := must(base64.StdEncoding.DecodeString(strings.SplitN(must(CreateKey(key)), "+", 3)[2]))[1:]
	b.signer = must(NewSigner(key, b.signed))
	b.pay(testPayment{id: 1, from: 1, amount: 5, text: "rent"})
	b.open("ann:eur", "EUR", "")
	b.split()
	p := b.backUp()

	// The checkpoint has the documented text, and a plain Ed25519 signature.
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
	require.Equal(t, want, text)
	require.True(t, ed25519.Verify(public, []byte(text), must(base64.StdEncoding.DecodeString(strings.TrimSpace(signature)))[4:]), "the signature is invalid")
}

func TestABackupHashesOnlyNewRows(t *testing.T) {
	b := newBank(t, nil)
	for id := range byte(20) {
		b.pay(testPayment{id: id + 1, from: 1, amount: 1})
	}
	before := b.backUp()
	b.split()
	after := b.backUp()
	// The row of the split is new to both parent and child.
	require.Equal(t, after.Rows()-before.Rows()+1, b.hashed)

	// One payment adds one row.
	b.pay(testPayment{id: 21, from: 600, amount: 1})
	b.backUp()
	require.Equal(t, uint64(1), b.hashed)

	// Without usable saved trees, all rows are hashed again.
	b.saved[1][9] ^= 1 // changed in the store
	b.saved[2] = b.saved[3]
	b.saved[3] = nil // the parent's tree has rows that the child lacks
	p := b.backUp()
	require.Equal(t, p.Shards[0].Rows+p.Shards[1].Rows+p.Shards[2].Rows, b.hashed)

	// The result is still proven.
	b.saved[3] = nil
	b.backUp()
	report := b.audit(b)
	require.True(t, report.Proven, "%+v", report)
}

func TestKeysAreNeitherReplacedNorConfused(t *testing.T) {
	key := filepath.Join(t.TempDir(), "key")
	must(CreateKey(key))
	secret := must(os.ReadFile(key))

	// An existing key is not replaced.
	_, err := CreateKey(key)
	require.ErrorIs(t, err, fs.ErrExist)
	require.Equal(t, secret, must(os.ReadFile(key)))

	// Neither key is accepted in place of the other, and the secret is not shown.
	_, err = ReadPublicKeys(key)
	require.Error(t, err)
	require.NotContains(t, err.Error(), "PRIVATE")
	_, err = NewSigner(key+PublicSuffix, nil)
	require.Error(t, err, "a public key was accepted for signing")
}
