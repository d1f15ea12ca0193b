package wire

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzDecodeManifest checks that an accepted manifest is encoded to the same bytes again.
func FuzzDecodeManifest(f *testing.F) {
	m := Manifest{Index: 9, Term: 2, Rows: 300, Pages: 4, HeadBytes: 70, HeadSum: [32]byte{1}}
	f.Add(m.AppendTo(nil))
	f.Add(append(m.AppendTo(nil), 0))
	f.Fuzz(func(t *testing.T, data []byte) {
		if got, ok := DecodeManifest(data); ok {
			require.Equal(t, data, got.AppendTo(nil))
		}
	})
}
