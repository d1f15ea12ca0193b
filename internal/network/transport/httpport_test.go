package transport

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

func TestHTTPAddressIsExplained(t *testing.T) {
	bank := keys.New(&txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 1, Secret: [32]byte{7}}}})
	signed, err := bank.Sign(keys.Token{Name: "shop", ID: "1", Rights: keys.Read, From: time.Now(), Until: time.Now().Add(time.Hour)})
	require.NoError(t, err)
	for _, start := range []func(*httptest.Server){(*httptest.Server).Start, (*httptest.Server).StartTLS} {
		web := httptest.NewUnstartedServer(http.NotFoundHandler())
		web.Config.ErrorLog = log.New(io.Discard, "", 0)
		start(web)
		defer web.Close()
		for _, addr := range []string{web.Listener.Addr().String(), web.URL} {
			for _, token := range []string{"", signed} {
				_, _, err := Dial(t.Context(), addr, wire.Hello{Token: token})
				require.ErrorIs(t, err, ErrHTTPPort, "%s, with a token: %t", addr, token != "")
			}
		}
	}
}
