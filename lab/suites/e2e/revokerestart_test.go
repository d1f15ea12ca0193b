//go:build e2e && linux

package e2e

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/internals"
)

var restarts = flag.Int("restarts", 3, "how often TestRevokedTokenThroughRestarts restarts the bank")

// TestRevokedTokenThroughRestarts keeps retrying with a revoked token while all processes restart in
// random order. During a restart, a request may fail in any way. After it, the revoked token must be
// refused as unauthorised, where the same request succeeds with a valid token.
func TestRevokedTokenThroughRestarts(t *testing.T) {
	b := newProtectedBank(t)
	revoked, valid := b.token("former"), b.token("current")
	b.want(0, "token revoke "+revoked+" --key-file "+b.keyFile)
	port := b.freePort()
	url := fmt.Sprintf("http://127.0.0.1:%d/v1/", port)
	gateway := b.serve(port, "", "--plain-http")
	pay := func(token, id, payee string) (int, string) {
		return call(http.DefaultClient, token, "PUT", url+"transfers/"+id, `{"parts":[{"from":"@world","to":"`+payee+`","amount":"1"}]}`)
	}
	read := func(token string) (int, string) { return call(http.DefaultClient, token, "GET", url+"accounts/1", "") }

	// The revoked token keeps trying in the background.
	ctx, stop := context.WithCancel(t.Context())
	var retrying sync.WaitGroup
	defer retrying.Wait()
	defer stop()
	keepTrying := func(what string, succeeds func(n int) bool) {
		retrying.Go(func() {
			pace := time.Tick(5 * time.Millisecond)
			for n := 0; ctx.Err() == nil; n++ {
				if succeeds(n) {
					t.Errorf("the revoked token could %s", what)
					return
				}
				<-pace
			}
		})
	}
	admitted := func(status int, body string) bool {
		if status == 0 || status == 401 || status == 503 {
			return false
		}
		t.Log(status, body)
		return true
	}
	keepTrying("pay", func(n int) bool {
		return admitted(pay(revoked, fmt.Sprint("t", n), "1"))
	})
	keepTrying("read", func(int) bool { return admitted(read(revoked)) })
	keepTrying("read from a server", func(n int) bool {
		ctx, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
		defer cancel()
		return b.readDirectly(ctx, revoked, 1+n%3) == nil
	})

	random := rand.New(rand.NewPCG(1, 2))
	for round := range *restarts {
		gateway.Kill()
		for _, server := range b.All() {
			b.Kill(server)
		}
		for _, server := range random.Perm(len(b.All()) + 1) {
			if server == 0 {
				gateway = b.serve(port, "", "--plain-http")
			} else {
				b.must(b.Start(server))
			}
		}
		b.until("a valid token reads the old balance", func() (bool, string) {
			_, body := read(valid)
			return t.Failed() || strings.Contains(body, `"balance":"10"`), body
		})
		b.until("a valid token pays", func() (bool, string) {
			_, body := pay(valid, fmt.Sprint("valid", round), "2")
			return strings.Contains(body, `"committed"`), body
		})

		// The client server works, so it must refuse the revoked token.
		status, body := read(revoked)
		require.Equal(t, http.StatusUnauthorized, status, body)
		status, body = pay(revoked, fmt.Sprint("revoked", round), "1")
		require.Equal(t, http.StatusUnauthorized, status, body)

		// So must each server of the account's cluster.
		for server := 1; server <= 3; server++ {
			b.until(fmt.Sprintf("server %d serves a valid token", server), func() (bool, string) {
				err := b.readDirectly(ctx, valid, server)
				return err == nil, fmt.Sprint(err)
			})
			require.ErrorIs(t, b.readDirectly(ctx, revoked, server), client.ErrUnauthorised, "server %d", server)
		}
	}
}

// readDirectly reads a balance with a token from one server, on a new connection.
func (b *protectedBank) readDirectly(ctx context.Context, token string, server int) error {
	c, err := client.OpenWith(ctx, b.Topology.Servers()[server-1].Addr, client.Options{Token: token})
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	_, err = internals.Of(c).BalanceAt(ctx, internals.Of(c).View(), server, 1)
	return err
}
