package proof

import (
	"crypto/ed25519"
	"encoding/base64"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"

	"raftbank/internal/core/ledger"
)

const sampleCheckpoint = `raftbank/01000000000000000000000000000000/C3
7
47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=
backup 2026-12-01T01-01-00.000Z
opening-balance 100
currency USD
bank-accounts @world @fees @fx
clusters C1=1-1000 C2=1001-2000
split 1 C1 C3
decimals USD 2
`

// fixedKeys returns the same keys every time, because the fuzzer's processes share their inputs.
func fixedKeys(f *testing.F) (*Signer, PublicKeys) {
	secret, public, err := note.GenerateKey(rand.NewChaCha8([32]byte{}), keyName)
	require.NoError(f, err)
	return &Signer{key: must(note.NewSigner(secret))}, PublicKeys{note.VerifierList(must(note.NewVerifier(public)))}
}

// FuzzParseCheckpoint checks that the parser neither drops nor changes anything that was signed.
func FuzzParseCheckpoint(f *testing.F) {
	must(parseCheckpoint(sampleCheckpoint))
	f.Add(sampleCheckpoint)
	f.Add(sampleCheckpoint + "interest 5\n")
	f.Add(strings.Replace(sampleCheckpoint, "\n7\n", "\n99999999999999999999\n", 1))
	f.Fuzz(func(t *testing.T, text string) {
		c, err := parseCheckpoint(text)
		if err != nil {
			return
		}

		// Base64 has several spellings of one hash, so compare the third line by its value.
		lines := strings.Split(text, "\n")
		require.Equal(t, must(base64.StdEncoding.DecodeString(lines[2])), c.root[:])
		lines[2] = c.root.String()
		require.Equal(t, strings.Join(lines, "\n"), c.text())
	})
}

// FuzzOpenCheckpoint checks that no file opens as anything but the one checkpoint that was signed.
func FuzzOpenCheckpoint(f *testing.F) {
	signer, keys := fixedKeys(f)
	signed := must(note.Sign(&note.Note{Text: sampleCheckpoint}, signer.key))
	must(openCheckpoint(signed, keys))
	f.Add(string(signed))
	f.Add(strings.Replace(string(signed), "\n7\n", "\n8\n", 1))
	f.Add(strings.Replace(string(signed), "— "+keyName, "— other", 1))
	f.Add(sampleCheckpoint)
	f.Fuzz(func(t *testing.T, file string) {
		if c, err := openCheckpoint([]byte(file), keys); err == nil {
			require.Equal(t, sampleCheckpoint, c.text())
		}
	})
}

// FuzzLoadTree checks that a saved tree is accepted only if it is complete, and is exactly what Save
// would have written.
func FuzzLoadTree(f *testing.F) {
	const bank, cluster = "bank", 1
	signer, _ := fixedKeys(f)
	var tree Tree
	tree.Append(make([]byte, 5*ledger.RowSize))
	saved := signer.Save(bank, cluster, &tree)
	require.Equal(f, &tree, signer.load(bank, cluster, saved))
	unsigned := saved[:len(saved)-ed25519.SignatureSize]
	f.Add(saved, false)
	f.Add(signer.Save(bank, cluster+1, &tree), false)
	f.Add(unsigned, true)
	f.Add(unsigned[:8], true) // a size without its hashes
	f.Fuzz(func(t *testing.T, data []byte, sign bool) {
		// Signing the input gets it past the check of the signature.
		if sign {
			data = slices.Concat(data, signer.seal(bank, cluster, data))
		}
		if got := signer.load(bank, cluster, data); got != nil {
			require.Len(t, got.edge, bits.OnesCount64(got.size))
			require.Equal(t, data, signer.Save(bank, cluster, got))
		}
	})
}
