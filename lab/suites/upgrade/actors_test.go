//go:build upgrade

package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
)

// TestActorsWaitForTheUpgrade also checks that 0.4.0 can read, back up and sign a history with actors.
func TestActorsWaitForTheUpgrade(t *testing.T) {
	fromReleases(t, []release{lastOfLevel4}, actorsWaitForTheUpgrade)
}

func actorsWaitForTheUpgrade(t *testing.T, u *upgrade) {
	if u.oldLevel != ledger.LevelCorrections {
		t.Fatalf("the release has format level %d; use the last one of level 4", u.oldLevel)
	}
	in := func(name string) string { return filepath.Join(u.Dir, name) }
	u.discardData()
	u.runOld(0, "init --data-dir "+u.DataDir(1))
	token := u.startProtected()
	ctx, err := client.ActingFor(t.Context(), "ann")
	u.must(err)
	pay := func(text string, want client.Actor) {
		t.Helper()
		id, _ := client.TransferID(text) // it is valid
		_, err := u.Client.Transfer(ctx, client.Transfer{ID: id, From: 1, To: 1001, Amount: client.Units(1)})
		u.must(err)
		if r, err := u.Client.GetTransfer(ctx, id); err != nil || r.Actor != want {
			t.Fatalf("payment %s has the actor %q, want %q: %v", text, r.Actor, want, err)
		}
	}

	pay("old", client.Actor{})
	u.run(3, "find --actor ann"+token, "cannot search by actor")
	for _, n := range u.All() {
		u.restart(n, u.new)
	}
	pay("unfinished", client.Actor{})
	u.restart(1, u.old) // it must be able to read its log
	u.restart(1, u.new)
	u.run(0, "upgrade finish"+token)
	pay("finished", client.Actor{By: "ann", Via: "admin"})

	u.runOld(0, "transfer 1 1001 2 --id released"+token)
	u.run(0, "get-transfer released -o json"+token, `"actor":{"by":"admin","via":"admin"}`)
	u.run(0, "token create leaver --rights read --key-file "+in("bank.key"))
	u.run(0, "token revoke leaver --key-file "+in("bank.key")+token)
	u.runOld(0, "history 1001 -o json"+token, `"balance":"15"`)
	for _, line := range []string{"audit", "events", "find", "datastore", "books journal", "books trial-balance", "check conservation", "check ids"} {
		u.runOld(0, line+token)
	}

	u.runOld(0, "backup keygen "+in("key"))
	signed := in("backups") + " --checkpoints " + in("signed")
	u.runOld(0, "backup "+signed+" --signing-key "+in("key")+token)
	u.run(0, "backup verify "+signed+" -o table --public-key "+in("key.pub"), "the whole history is proven")
	u.runOld(7, "backup verify "+in("backups"), "written by a newer version")
	u.discardData()
	u.run(0, "restore "+in("backups")+" --to "+in("restored"))
	u.Dir = in("restored")
	u.run(0, "get-transfer finished -o json"+u.startProtected(), `"actor":{"by":"ann","via":"admin"}`)
}

// discardData ends the servers, and deletes their data and their key.
func (u *upgrade) discardData() {
	u.must(u.Kill(u.All()...))
	for _, n := range u.All() {
		u.must(os.RemoveAll(u.DataDir(n)))
	}
	u.must(os.Remove(filepath.Join(u.Dir, "bank.key")))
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
	u.must(u.Start(u.All()...))
	u.serving(u.All()...)
	return " --token-file " + file
}
