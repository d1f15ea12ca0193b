//go:build upgrade

package upgrade

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
	"raftbank/internal/opsclient"
	"raftbank/lab/fixtures/process"
)

// protectedBank is a bank with tokens on its way from release 0.5.0.
type protectedBank struct {
	*upgrade
	admin string // the flag with the operator's token
}

func TestTokensAcrossTheUpgrade(t *testing.T) {
	u := newUpgrade(t, unpackLevel(t, "5-protected"), nil)
	b := &protectedBank{upgrade: u}
	b.admin = u.startProtected()
	b.create("unfinished", "--rights read")
	b.run(0, "token revoke --all --no-wait unfinished"+b.admin, "revoked: all tokens named unfinished")
	b.run(0, "upgrade finish"+b.admin, "The upgrade is finished")
	b.omitCustomersNames()
	b.freeTheList()
	b.replaceLostKey()
}

// startProtected starts the servers, and gives the client a token. It returns the flag for commands.
func (u *upgrade) startProtected() string {
	created := u.command(u.new, "token create admin -q --rights accounts,operate --key-file "+filepath.Join(u.Dir, "bank.key"))
	u.expect(created, 0, nil)
	file := filepath.Join(u.Dir, "admin.token")
	u.must(os.WriteFile(file, []byte(created.Out), 0o600))
	u.must(u.Client.Close())
	var err error
	u.Client, err = client.OpenWith(clienthook.Topology(u.Topology), "", client.Options{Token: strings.TrimSpace(created.Out), Deadline: runBound})
	u.must(err)
	u.startAll()
	return " --token-file " + file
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

func (b *protectedBank) omitCustomersNames() {
	b.create("emma-app", "--rights read --owner emma")
	b.create("leaver", "--rights read")
	for _, name := range []string{"emma-app", "created-elsewhere", "leaver"} {
		b.run(0, "token revoke --all --no-wait "+name+b.admin)
	}
	b.run(0, "datastore -o json"+b.admin, `all tokens of \"stored\"`, `all tokens of \"unfinished\"`, `all tokens of \"leaver\"`, "all tokens of a name")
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
				errs[caller] = opsclient.Wrap(b.Client).RevokeToken(b.t.Context(), fmt.Sprint(caller, "-", n), time.Now().Add(time.Hour))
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
	b.run(0, "token revoke "+b.create("stolen", "--rights read"))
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
	b.run(0, "token revoke "+b.create("next", "--rights read"), "revoked: token next")

	b.must(os.WriteFile(b.keyFile(), bothKeys, 0o600))
	b.restartAll(b.new)
	b.run(6, "balance 1 --token-file "+filepath.Join(b.Dir, "next.token"), "was revoked")
	b.run(6, "balance 1 --token-file "+filepath.Join(b.Dir, "stolen.token"), "has retired")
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
