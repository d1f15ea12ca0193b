//go:build upgrade

package upgrade

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
	"raftbank/lab/fixtures/process"
)

// protectedBank is a bank with tokens on its way from release 0.5.0.
type protectedBank struct {
	*upgrade
	admin string // the flag with the operator's token
}

func TestTokensAcrossTheUpgrade(t *testing.T) {
	fromReleases(t, []release{lastOfLevel5}, func(t *testing.T, u *upgrade) {
		u.discardData()
		u.runOld(0, "init --data-dir "+u.DataDir(1))
		b := &protectedBank{upgrade: u}
		b.admin = u.startProtected()
		b.upgradeWithOldClientServer()
		b.omitCustomersNames()
		b.freeTheList()
		b.replaceLostKey()
	})
}

func (b *protectedBank) keyFile() string { return filepath.Join(b.Dir, "bank.key") }

// create returns a new token, and writes it to the file NAME.token.
func (b *protectedBank) create(name, flags string) string {
	b.t.Helper()
	o := b.command(b.new, "token create -q "+name+" "+flags)
	b.expect(o, 0, nil)
	b.must(os.WriteFile(filepath.Join(b.Dir, name+".token"), []byte(o.Out), 0o600))
	return keys.Clean(o.Out)
}

// omits runs a command that must succeed without printing a word.
func (b *protectedBank) omits(line, word string) {
	b.t.Helper()
	if o := b.command(b.new, line); o.Code != 0 || strings.Contains(o.Out+o.Err, word) {
		b.t.Fatalf("want exit 0 and no %q\n%s", word, o)
	}
}

func (b *protectedBank) await(what string, done func() (bool, string)) {
	b.t.Helper()
	_, err := process.Await(runBound, what, done)
	b.must(err)
}

// serveHTTP starts a client server, and waits until it accepts its own token.
func (b *protectedBank) serveHTTP(program string) {
	own := b.create("http", "--rights read")
	var err error
	b.door, err = process.Start(program, filepath.Join(b.Dir, "door.log"), nil, "client", "--serve", "--request-log", "off",
		"--port", fmt.Sprint(b.Ports[0]), "--config", b.Config, "--token-file", filepath.Join(b.Dir, "http.token"))
	b.must(err)
	b.t.Cleanup(b.door.Kill)
	b.await("the client server is ready", func() (bool, string) {
		status, err := b.get("/readyz", own)
		return status == http.StatusOK, fmt.Sprint(status, err)
	})
}

// get returns the status of a request to the client server.
func (b *protectedBank) get(path, token string) (int, error) {
	request, err := http.NewRequestWithContext(b.t.Context(), http.MethodGet, fmt.Sprintf("https://localhost:%d%s", b.Ports[0], path), nil)
	b.must(err)
	request.Header.Set("Authorization", "Bearer "+token)
	selfSigned := http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	response, err := selfSigned.RoundTrip(request)
	if err != nil {
		return 0, err
	}
	return response.StatusCode, response.Body.Close()
}

func (b *protectedBank) upgradeWithOldClientServer() {
	const revoke = "token revoke --all --no-wait "
	b.serveHTTP(b.old)
	b.create("first", "--rights read")
	b.run(0, revoke+"first"+b.admin, "still accept these tokens", "whose clients are unknown")
	b.restartAll()
	b.create("second", "--rights read")
	b.run(0, revoke+"second"+b.admin, "revoked: all tokens named second")

	const listed = "0.5.0 or older are connected: token http at 127.0.0.1"
	b.await("the idle client server is listed", func() (bool, string) {
		o := b.command(b.new, "status -o table"+b.admin)
		return o.Code == 0 && strings.Contains(o.Out, listed), o.String()
	})
	b.run(0, "upgrade finish"+b.admin, "The upgrade is finished", listed)
	b.run(0, "upgrade -o json"+b.admin, `"outdated_clients":[{"token":"http","host":"127.0.0.1"}]`)
	b.run(0, revoke+"third"+b.admin, "still accept these tokens", listed)

	b.door.Stop(syscall.SIGTERM)
	b.serveHTTP(b.new)
	b.omits("status -o table"+b.admin, "0.5.0")
	b.omits(revoke+"third"+b.admin, "warning")
	b.door.Stop(syscall.SIGTERM)
	b.must(b.Kill(9))
	b.run(0, revoke+"third"+b.admin, "One may be connected to server 9")
	b.must(b.Start(9))
	b.serving(9)
}

// restartAll restarts all servers with the new program and the current key file.
func (b *protectedBank) restartAll() {
	b.must(b.Kill(b.All()...))
	b.Program = b.new
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)
}

func (b *protectedBank) omitCustomersNames() {
	b.create("emma-app", "--rights read --owner emma")
	b.create("leaver", "--rights read")
	for _, name := range []string{"emma-app", "created-elsewhere", "leaver"} {
		b.run(0, "token revoke --all --no-wait "+name+b.admin)
	}
	b.run(0, "datastore -o json"+b.admin, `all tokens of \"second\"`, `all tokens of \"leaver\"`, "all tokens of a name")
	b.omits("datastore -o json"+b.admin, "emma-app")
	b.omits("datastore -o json"+b.admin, "created-elsewhere")
}

// fillTheList revokes ids until the bank refuses.
func (b *protectedBank) fillTheList() {
	errs := make([]error, 50)
	var wg sync.WaitGroup
	for caller := range errs {
		wg.Go(func() {
			for n := 0; n < ledger.MaxRevoked && errs[caller] == nil; n++ {
				errs[caller] = b.Client.RevokeToken(b.t.Context(), fmt.Sprint(caller, "-", n), time.Now().Add(time.Hour))
			}
		})
	}
	wg.Wait()
	if err := errors.Join(errs...); err == nil || !strings.Contains(err.Error(), "limit of 1000") {
		b.t.Fatalf("a full list: %v", err)
	}
}

// freeTheList changes the key as the error advises, and then returns to an earlier key file.
func (b *protectedBank) freeTheList() {
	stolen := b.create("stolen", "--rights read")
	b.run(0, "token revoke stolen")
	b.fillTheList()
	filled := time.Now().Unix()
	b.run(0, "status -o table"+b.admin, "has 1000 of at most 1000 entries")
	b.refusesKeysOfClients()

	b.await("a later second", func() (bool, string) { return time.Now().Unix() > filled, "" })
	b.must(b.Kill(b.All()...))
	b.run(0, "key change", "Step 1")
	b.run(0, "key change", "Step 2")
	bothKeys, err := os.ReadFile(b.keyFile())
	b.must(err)
	b.run(0, "key change", "Step 3")
	b.admin = b.startProtected()
	b.omits("status -o table"+b.admin, "revoked tokens")
	b.create("next", "--rights read")
	b.run(0, "token revoke next", "revoked: token next")

	b.must(os.WriteFile(b.keyFile(), bothKeys, 0o600))
	b.restartAll()
	b.run(6, "balance 1 --token-file "+filepath.Join(b.Dir, "next.token"), "was revoked")
	b.run(6, "balance 1 --token-file "+filepath.Join(b.Dir, "stolen.token"), "has retired")
	b.serveHTTP(b.old)
	if status, err := b.get("/v1/status", stolen); status != http.StatusUnauthorized {
		b.t.Errorf("the released client server answers the stolen token with %d, %v", status, err)
	}
	b.run(0, "key change", "Step 3")
}

// replaceLostKey checks that the replacement of a lost key does not count as retired.
func (b *protectedBank) replaceLostKey() {
	b.must(b.Kill(b.All()...))
	b.must(os.Remove(b.keyFile()))
	b.run(0, "init --lost-key --data-dir "+b.DataDir(1)+" --key-file "+b.keyFile())
	b.run(0, "balance 1"+b.startProtected())
}

// refusesKeysOfClients sends the change with which only a leader may free the list.
func (b *protectedBank) refusesKeysOfClients() {
	token := b.create("operator", "--rights operate")
	c, _, err := transport.Dial(b.t.Context(), b.Topology.Servers()[0].Addr, wire.Hello{Token: token})
	b.must(err)
	defer c.Close()
	header := wire.Header{Request: 1, Shard: 1, Placement: shard.FirstVersion}
	b.must(c.Send(&wire.ChangeRequest{Header: header, Changes: []ledger.Change{ledger.KeyRange{Oldest: 1 << 31, Newest: 1 << 31}.Change()}}))
	m, err := c.Receive()
	b.must(err)
	if reply := m.(*wire.Reply); !strings.Contains(reply.Text, "only a leader") {
		b.t.Errorf("a client has sent keys: %+v", reply)
	}
}
