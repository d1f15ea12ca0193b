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

	"raftbank/client"
)

var restarts = flag.Int("restarts", 3, "how often TestRevokedTokenThroughRestarts restarts the bank")

// TestRevokedTokenThroughRestarts keeps retrying with a revoked token while all processes restart in
// random order.
func TestRevokedTokenThroughRestarts(t *testing.T) {
	b := newProtectedBank(t)
	revoked, valid := b.token("former"), b.token("current")
	b.want(0, "token revoke former --key-file "+b.keyFile)
	port := b.freePort()
	url := fmt.Sprintf("http://127.0.0.1:%d/v1/", port)
	gateway := b.serve(port, "", "--plain-http")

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
		return admitted(call(http.DefaultClient, revoked, "PUT", fmt.Sprint(url, "transfers/t", n), `{"parts":[{"from":"@world","to":"1","amount":"1"}]}`))
	})
	keepTrying("read", func(int) bool { return admitted(call(http.DefaultClient, revoked, "GET", url+"accounts/1", "")) })
	keepTrying("read from a server", func(n int) bool {
		return b.readsDirectly(ctx, revoked, 1+n%3)
	})

	random := rand.New(rand.NewPCG(1, 2))
	for range *restarts {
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
			_, body := call(http.DefaultClient, valid, "GET", url+"accounts/1", "")
			return t.Failed() || strings.Contains(body, `"balance":"10"`), body
		})
	}
}

// readsDirectly reports whether a token gets a balance from one server, on a new connection.
func (b *protectedBank) readsDirectly(ctx context.Context, token string, server int) bool {
	ctx, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	c, err := client.OpenWith(ctx, b.Topology.Servers()[server-1].Addr, client.Options{Token: token})
	if err != nil {
		return false
	}
	defer func() { _ = c.Close() }()
	_, err = c.BalanceAt(ctx, server, 1)
	return err == nil
}
