package backupcmd_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"raftbank/internal/storage/agestore"
	"raftbank/internal/storage/backup"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

// TestPruneAndRedact runs the commands that prune and redact encrypted backups. Failures during a
// prune are tested in package prune.
func TestPruneAndRedact(t *testing.T) {
	if testing.Short() {
		t.Skip("starts servers")
	}
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	c := clitest.OpenBank(t, served.Topology)
	run := func(want int, words string, args ...string) {
		t.Helper()
		code, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", map[string]string{"COLUMNS": "200"}, append(args, "-o", "table")...)
		if text := strings.Join(strings.Fields(out+errs), " "); code != want || !strings.Contains(text, words) {
			t.Fatalf("%s: exit %d, want %d with %q:\n%s%s", strings.Join(args, " "), code, want, words, out, errs)
		}
	}
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	//lint:ignore SA1019 existing backups use X25519 keys
	key, err := age.GenerateX25519Identity()
	check(err)
	//lint:ignore SA1019 existing backups use X25519 keys
	other, err := age.GenerateX25519Identity()
	check(err)
	check(os.WriteFile(in("identity"), []byte(key.String()), 0o600))
	identity, recipient := "--identity="+in("identity"), "--recipient="+key.Recipient().String()
	wantWords := func(name string, keys agestore.Keys, want string) {
		t.Helper()
		store, err := agestore.Wrap(backup.Dir(in(name)), keys)
		check(err)
		points, err := backup.Points(t.Context(), store)
		check(err)
		rows, err := backup.ListRows(t.Context(), store)
		check(err)
		var all []byte
		for _, f := range rows.Files() {
			check(f.Read(t.Context(), store, points[0].Bank, func(raw []byte) error { all = append(all, raw...); return nil }))
		}
		for _, word := range []string{"ann:eur", "Aardvark", "Beaver", "Cheetah"} {
			if has := bytes.Contains(all, []byte(word)); has != strings.Contains(want, word) {
				t.Fatalf("%s contains %s: %t; want %t", name, word, has, !has)
			}
		}
	}
	backUp := func() {
		run(0, "", "backup", in("b"), recipient, "--signing-key", in("key"), "--checkpoints", in("signed"))
	}
	run(0, "", "backup", "keygen", in("key"))
	run(0, "", "account", "open", "ann:eur", "--currency", "EUR", "--metadata", "a=Cheetah")
	run(0, "", "transfer", "@world", "ann:eur", "50", "--id", "one", "--reference", "Aardvark")
	backUp()
	run(0, "", "erase", "--account", "ann:eur")
	run(0, "", "transfer", "@world", "ann:eur", "50", "--id", "two", "--reference", "Beaver")
	backUp()

	run(2, "--identity", "backup", "prune", in("b"), recipient)
	run(2, "--recipient", "backup", "prune", in("b"), identity, "--keep-last=1")
	run(2, `no secret key for any --recipient ["`+other.Recipient().String(), "backup", "prune", in("b"), identity, "--keep-last=1", "--recipient", other.Recipient().String())
	run(2, "invalid --keep-within", "backup", "prune", in("b"), identity, recipient, "--keep-within=6m")
	run(0, "2 backups kept, 0 removed", "backup", "prune", in("b"), identity, "--keep-within=1d12h", "--dry-run")
	wantWords("b", agestore.Keys{IdentityFile: in("identity")}, "ann:eur Aardvark Beaver Cheetah")
	run(0, "1 backup kept, 1 removed", "backup", "prune", in("b"), identity, recipient, "--keep-last=1")
	wantWords("b", agestore.Keys{IdentityFile: in("identity")}, "ann:eur Beaver")

	run(0, "", "transfer", "@world", "ann:eur", "1")
	backUp()
	run(0, "rows copied", "backup", "redact", in("b"), in("copy"), identity)
	run(2, "is not empty", "backup", "redact", in("b"), in("copy"), identity)
	wantWords("copy", agestore.Keys{}, "ann:eur")
	run(0, "the whole history is proven", "backup", "verify", in("copy"), "--checkpoints", in("signed"), "--public-key", in("key.pub"))

	files, err := filepath.Glob(in("copy/C1-*"))
	check(err)
	check(os.Remove(files[0]))
	run(7, "nothing was pruned", "backup", "prune", in("copy"))
}
