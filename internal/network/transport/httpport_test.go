package transport

import (
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
)

func TestHTTPAddressIsExplained(t *testing.T) {
	bank := keys.New(&txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 1, Secret: [32]byte{7}}}})
	signed, err := bank.Sign(keys.Token{Name: "shop", ID: "1", Rights: keys.Read, From: time.Now(), Until: time.Now().Add(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	for _, start := range []func(*httptest.Server){(*httptest.Server).Start, (*httptest.Server).StartTLS} {
		web := httptest.NewUnstartedServer(http.NotFoundHandler())
		web.Config.ErrorLog = log.New(io.Discard, "", 0)
		start(web)
		defer web.Close()
		for _, addr := range []string{web.Listener.Addr().String(), web.URL} {
			for _, token := range []string{"", signed} {
				if _, _, err := Dial(t.Context(), addr, wire.Hello{Token: token}); !errors.Is(err, ErrHTTPPort) {
					t.Errorf("%s as %s, with a token %t: %v", web.URL, addr, token != "", err)
				}
			}
		}
	}
}
