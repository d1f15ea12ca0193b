package backupcmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/cli/backupcmd"
	"raftbank/internal/storage/backup"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

// backupOperator runs commands on a small bank and one directory of backups.
type backupOperator struct {
	*testing.T
	bank *clitest.Client
	dir  string
}

func newBackupOperator(t *testing.T) backupOperator {
	if testing.Short() {
		t.Skip("starts servers")
	}
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.Level)
	return backupOperator{t, clitest.OpenBank(t, served.Topology), t.TempDir()}
}

// run runs a command, and checks that it exits with want and prints words. The output may contain a
// warning only if words contains "warning:".
func (o backupOperator) run(want int, words string, args ...string) {
	o.Helper()
	code, out, errs := clitest.Run(clitest.StaysOpen{Backend: o.bank}, "", map[string]string{"COLUMNS": "200"}, args...)
	text := strings.Join(strings.Fields(out+errs), " ")
	require.Equal(o, want, code, "%q: %s", args, text)
	require.Contains(o, text, words, "%q", args)
	require.Equal(o, strings.Contains(words, "warning:"), strings.Contains(text, "warning:"), "%q: %s", args, text)
}

func (o backupOperator) check(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

func (o backupOperator) newKey() (public, secret string) {
	//lint:ignore SA1019 existing backups use X25519 keys
	key, err := age.GenerateX25519Identity()
	o.check(err)
	return key.Recipient().String(), key.String()
}

// identity returns the flag for a file of secret keys.
func (o backupOperator) identity(secrets ...string) string {
	file := filepath.Join(o.TempDir(), "identity")
	o.check(os.WriteFile(file, []byte(strings.Join(secrets, "\n")), 0o600))
	return "--identity=" + file
}

func TestChangedRecipientsWarnUntilAPruneReencrypts(t *testing.T) {
	o := newBackupOperator(t)
	a, secretA := o.newKey()
	b, secretB := o.newKey()
	spare, secretSpare := o.newKey()
	backUp := func(recipients, words string) {
		t.Helper()
		o.run(0, "", "transfer", "1", "2", "1")
		o.run(0, words, "backup", o.dir, "--recipient", recipients)
	}
	const changed = "warning: the recipients have changed"
	needed := `a restore needs the secret key of "` + b + `", and that of "` + a + `"`
	backUp(a, "")
	first, err := filepath.Glob(filepath.Join(o.dir, "*.json.age"))
	o.check(err)
	backUp(b, changed)
	backUp(a, changed+", and backups share their files, so "+needed)
	o.run(2, needed, "backup", "verify", o.dir, o.identity(secretA))
	o.run(0, "", "restore", o.dir, o.identity(secretA), "--point", strings.TrimSuffix(filepath.Base(first[0]), ".json.age"), "--to", t.TempDir())
	o.run(0, "", "backup", "prune", o.dir, o.identity(secretA, secretB), "--recipient", a, "--drop-recipient", b)
	backUp(a, "")
	o.run(0, "", "backup", "verify", o.dir, o.identity(secretA))

	backUp(a+","+spare, changed)
	prune := []string{"backup", "prune", o.dir, o.identity(secretA), "--recipient", spare + "," + a, "-o", "table"}
	o.run(0, "6 more files re-encrypted", append(prune, "--dry-run")...)
	o.run(2, "not encrypted for any key", "backup", "verify", o.dir, o.identity(secretSpare))
	o.run(0, "6 more files re-encrypted", prune...)
	backUp(a+","+spare+","+a, "")
	o.run(0, "", "backup", "verify", o.dir, o.identity(secretSpare))
}

func TestPruneDropsOnlyTheRecipientsThatAreNamed(t *testing.T) {
	o := newBackupOperator(t)
	a, secretA := o.newKey()
	b, secretB := o.newKey()
	backUp := []string{"backup", o.dir, "--recipient", a + "," + b}
	prune := func(flags ...string) []string {
		return append([]string{"backup", "prune", o.dir, o.identity(secretA), "--keep-last=1", "--recipient", a}, flags...)
	}
	o.run(0, "", backUp...)
	o.run(0, "", "transfer", "1", "2", "1")
	o.run(0, "", backUp...)

	// A prune that leaves out a key changes nothing, also if it drops another one.
	before, err := os.ReadDir(o.dir)
	require.NoError(t, err)
	o.run(2, "--drop-recipient "+b, prune()...)
	o.run(2, "--drop-recipient "+b, prune("--dry-run")...)
	o.run(2, "--drop-recipient "+b, prune("--drop-recipient", a)...)
	after, err := os.ReadDir(o.dir)
	require.NoError(t, err)
	require.Equal(t, before, after)
	o.run(0, "", "backup", "verify", o.dir, o.identity(secretB))

	// With every recipient, both keys go on working.
	o.run(0, "", prune("--recipient", b)...)
	o.run(0, "", "backup", "verify", o.dir, o.identity(secretB))

	// The named key is dropped, and the same command can run again every day.
	o.run(0, `"dropped_recipients":["`+b, prune("--drop-recipient", b, "-o", "jsonl")...)
	o.run(2, "not encrypted for any key", "backup", "verify", o.dir, o.identity(secretB))
	o.run(0, "", prune("--drop-recipient", b)...)
}

func TestPruneCountsTheRecipientsThatAreNotRecorded(t *testing.T) {
	o := newBackupOperator(t)
	a, secretA := o.newKey()
	b, _ := o.newKey()
	prune := []string{"backup", "prune", o.dir, o.identity(secretA), "--recipient", a}
	o.run(0, "", "backup", o.dir, "--recipient", a+","+b)
	require.NoError(t, os.Remove(filepath.Join(o.dir, backup.HeadName)))

	// The files still show that they have two recipients.
	o.run(2, "--drop-recipient unknown", prune...)
	o.run(0, "", append(prune, "--recipient", b, "--dry-run")...)
	o.run(0, "", append(prune, "--drop-recipient", b, "--dry-run")...)
	o.run(0, "", append(prune, "--drop-recipient", "unknown")...)
	o.run(0, "", prune...)
}

func TestOlderBackupKeepsUnchangedMetadataAfterAPrune(t *testing.T) {
	g := newGeneration(t)
	g.run(0, "", "account", "open", "eva:eur", "--currency", "EUR", "--metadata", "crm=c-17", "--metadata", "tier=silver")
	backups := g.backUp()
	first, err := backupcmd.PointOf(t.Context(), backup.Dir(backups), "")
	require.NoError(t, err)
	g.run(0, "", "account", "set", "eva:eur", "--metadata", "crm=c-17", "--metadata", "tier=gold")
	g.run(0, "", "backup", backups)
	g.run(0, "", "backup", "prune", backups)

	// The first backup has lost only the value that was replaced.
	restored := g.restore(backups, "", "--point", first.Name())
	restored.run(0, `"metadata":{"crm":"c-17"}`, "account", "list", "--owner", "eva", "-o", "jsonl")
}

func TestBackupServiceExitsOnSettingsThatCannotWork(t *testing.T) {
	o := newBackupOperator(t)
	classic, _ := o.newKey()
	hybrid, err := age.GenerateHybridIdentity()
	o.check(err)
	file := filepath.Join(o.dir, "file")
	o.check(os.WriteFile(file, nil, 0o600))
	o.run(2, "location of the backups is empty", "backup", "", "--every=1m")
	o.run(2, "cannot encrypt for these recipients", "backup", o.dir, "--every=1m", "--recipient", classic+","+hybrid.Recipient().String())
	o.run(1, file, "backup", file, "--every=1m")
}

func TestRestoreReportsTheClosedDateAndAChangedBackup(t *testing.T) {
	o := newBackupOperator(t)
	o.run(0, "", "books", "zone", "UTC")
	o.run(0, "", "books", "close", "2025-10-31")
	o.run(0, "", "backup", o.dir)
	o.run(0, "", "books", "close", "2025-11-30")
	p, err := backupcmd.PointOf(t.Context(), backup.Dir(o.dir), "")
	o.check(err)
	p.Shards[0].BookNs += 1e17
	o.check(backup.Add(t.Context(), backup.Dir(o.dir), *p))
	o.run(0, "warning: the backup's book time", "backup", "verify", o.dir)
	o.run(2, "--book-time drop", "restore", o.dir, "--to", t.TempDir())
	o.run(2, "must be keep or drop", "restore", o.dir, "--to", t.TempDir(), "--book-time=yes")
	o.run(0, "The books are closed through 2025-10-31", "restore", o.dir, "--to", t.TempDir(), "--book-time=drop")

	o.run(0, "", "backup", o.dir)
	p.Cut += 1000
	o.check(backup.Add(t.Context(), backup.Dir(o.dir), *p))
	o.run(7, "has the highest cut, but fewer rows", "restore", o.dir, "--to", t.TempDir())
}

// damage cuts the last byte off the nth file that matches a pattern, and returns its name.
func (o backupOperator) damage(pattern string, n int) string {
	names, err := filepath.Glob(filepath.Join(o.dir, pattern))
	o.check(err)
	info, err := os.Stat(names[n])
	o.check(err)
	o.check(os.Truncate(names[n], info.Size()-1))
	return names[n]
}

func TestDamagedEncryptedFilesAreNamedAndOldOnesDoNotBlockARestore(t *testing.T) {
	o := newBackupOperator(t)
	public, secret := o.newKey()
	identity := o.identity(secret)
	for range 3 {
		o.run(0, "", "transfer", "1", "2", "1")
		o.run(0, "", "backup", o.dir, "--recipient", public)
	}
	oldest := o.damage("*.json.age", 0)
	o.run(7, oldest+" is damaged", "backup", "verify", o.dir, identity)
	o.run(7, "move it out of the directory", "backup", "prune", o.dir, identity, "--recipient", public)
	o.run(0, "warning: "+oldest, "restore", o.dir, identity, "--to", t.TempDir())
	newest := o.damage("*.json.age", 2)
	o.run(7, newest+" is damaged", "restore", o.dir, identity, "--to", t.TempDir())
	o.check(os.Remove(oldest))
	o.check(os.Remove(newest))
	o.run(0, "", "backup", "verify", o.dir, identity)
	o.run(7, o.damage("*.rows.age", 0)+" is damaged", "backup", "verify", o.dir, identity)
}
