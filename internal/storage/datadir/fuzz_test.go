package datadir

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzKeyFile(f *testing.F) {
	f.Add(encodeKeyFile(testRing()))
	f.Add([]byte("format = 2\n"))
	f.Add([]byte("format = 1\nbank = \"00\"\n[[key]]\nid = 1\n"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		ring, err := decodeKeyFile("bank.key", raw)
		if err != nil {
			return
		}
		again, err := decodeKeyFile("bank.key", encodeKeyFile(ring))
		require.NoError(t, err)
		require.Equal(t, ring, again)
	})
}

func FuzzHeader(f *testing.F) {
	f.Add(appendHeader(nil, identityMagic, testIdentity(), []byte{1}))
	f.Fuzz(func(t *testing.T, raw []byte) {
		id, body, err := decodeHeader("file", raw, identityMagic)
		if err != nil {
			return
		}
		id2, body2, err := decodeHeader("file", appendHeader(nil, identityMagic, id, body), identityMagic)
		require.NoError(t, err)
		require.Equal(t, id, id2)
		require.Equal(t, string(body), string(body2))
	})
}
