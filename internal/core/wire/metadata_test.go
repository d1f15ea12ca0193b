package wire

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

func FuzzMetadataOfABalance(f *testing.F) {
	f.Add([]byte(nil), "")
	f.Add([]byte(nil), `{"a":"b"}`)
	f.Add([]byte("a cap of sixteen"), `{"a":"b"}`)
	f.Fuzz(func(t *testing.T, body []byte, text string) {
		r := Reply{Balances: make([]Balance, 1), Body: body}
		r.Metadata() // any body can be read

		// The metadata follows the cap, if there is one, and does not change it.
		r.Body = nil
		if len(body) >= ledger.CapSize {
			r.Body = append(r.Body, body[:ledger.CapSize]...)
		}
		wantCap := r.Cap(0)
		r.Body = AppendMetadata(r.Body, text)
		got, included := r.Metadata()
		require.True(t, included)
		require.Equal(t, text, got)
		require.Equal(t, wantCap, r.Cap(0))
	})
}
