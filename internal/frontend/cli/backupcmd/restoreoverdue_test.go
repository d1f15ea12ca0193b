package backupcmd_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/backupcmd"
	"raftbank/internal/frontend/report"
	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// newOverdueBank returns a bank in which eva:eur has 100.00. It was restored itself, so it accepts
// holds whose expiry has passed, and no backup has to race against their end.
func newOverdueBank(t *testing.T) generation {
	g := newGeneration(t)
	g = g.restore(g.backUp(), "")
	g.run(0, "", "account", "open", "eva:eur", "--currency", "EUR")
	g.run(0, "", "transfer", "@world", "eva:eur", "100")
	return g
}

// holdUntil places a hold and returns its key.
func (g generation) holdUntil(payer string, units uint64, end time.Time) string {
	g.Helper()
	from, err := app.FindAccount(g.Context(), g.c, payer)
	g.must(err)
	to, err := app.FindAccount(g.Context(), g.c, "@world")
	g.must(err)
	r, err := g.c.PlaceHold(g.Context(), client.Hold{From: from, To: to, Amount: client.Units(units), End: end})
	g.must(err)
	return r.Transfer.ID.String()
}

// A restore brings back a hold of 60.00 that had ended before a payout of "all". Sending the payout
// again then pays only 40.00. To pay the original 100.00, the operator must release the hold first.
func TestResentPayoutAfterAnOverdueHold(t *testing.T) {
	skip.Slow(t)
	g := newOverdueBank(t)
	key := g.holdUntil("eva:eur", 60_00, time.Now().Add(-time.Minute))
	backups := g.backUp()
	payout := func(amount string) []string {
		return []string{"transfer", "eva:eur", "@world", amount, "--id", "payout"}
	}
	g.run(0, "", "hold", "release", key) // in place of its expiry
	g.run(0, "100.00", payout("all")...)
	g.run(3, "id_conflict", append(payout("100.00"), "-o", "json")...)

	careless := g.restore(backups, "1 overdue hold,")
	careless.run(0, "40.00", payout("all")...)

	careful := g.restore(backups, key)
	careful.run(0, "", "hold", "release", key, "--from", "eva:eur")
	careful.run(0, "100.00", payout("100.00")...)
	careful.run(3, "id_conflict", append(payout("all"), "-o", "json")...)
}

func TestRestoreListsOverdueHolds(t *testing.T) {
	g := newOverdueBank(t)
	first := time.Now().Add(-time.Hour).UTC().Truncate(time.Second)
	soon := first.Add(24 * time.Hour)
	expiring := g.holdUntil("eva:eur", 1, soon)
	g.holdUntil("eva:eur", 1, soon.Add(2*time.Hour))
	g.run(0, "", "hold", "release", g.holdUntil("eva:eur", 1, first))
	keys := []string{g.holdUntil("eva:eur", 60_00, first)}
	g.run(0, "", "hold", "capture", keys[0], "10")
	for i := 1; i < backupcmd.MaxOverdueShown+2; i++ {
		payer := []string{"1", "11"}[i%2] // on both clusters
		keys = append(keys, g.holdUntil(payer, 1, first.Add(time.Duration(i)*time.Second)))
	}
	backups := g.backUp()
	firstLines := fmt.Sprintf("key,from,rest,currency,expires_at\n%s,eva:eur,50.00,EUR,%s\n", keys[0], first.Format(time.RFC3339))
	restore := func(listed int, flags ...string) string {
		t.Helper()
		to := t.TempDir()
		code, out, errs := clitest.Run(clitest.StaysOpen{Backend: g.c}, "", nil, append([]string{"restore", backups, "--to", to}, flags...)...)
		for i, key := range keys {
			if code != 0 || strings.Contains(out+errs, key) != (i < listed) {
				t.Fatalf("%v: exit %d, want the first %d holds:\n%s%s", flags, code, listed, out, errs)
			}
		}
		file, err := os.ReadFile(filepath.Join(to, "overdue-holds.csv"))
		g.must(err)
		if !strings.HasPrefix(string(file), firstLines) || strings.Count(string(file), "\n") != 1+len(keys) {
			t.Errorf("%v: the file has:\n%s\nwant %d holds, and the first lines %q", flags, file, len(keys), firstLines)
		}
		file, err = os.ReadFile(filepath.Join(to, "expiring-holds.csv"))
		g.must(err)
		if string(file) != fmt.Sprintf("key,from,rest,currency,expires_at\n%s,eva:eur,0.01,EUR,%s\n", expiring, soon.Format(time.RFC3339)) {
			t.Errorf("%v: the file of expiring holds has:\n%s\nwant only the hold %s", flags, file, expiring)
		}
		return out
	}
	for format, want := range map[string]string{"table": "and 2 more", "plain": "\t12\t1\n", "csv": ",12,1"} {
		if out := restore(backupcmd.MaxOverdueShown, "-o", format); !strings.Contains(out, want) {
			t.Errorf("%s lacks %q:\n%s", format, want, out)
		}
	}
	var v report.Restored
	g.must(json.Unmarshal([]byte(restore(len(keys), "-o", "json")), &v))
	want := report.OverdueHold{Key: keys[0], From: "eva:eur", Rest: "5000", Currency: "EUR", ExpiresAt: first}
	if v.Overdue[0] != want {
		t.Errorf("got %+v, want %+v", v.Overdue[0], want)
	}
	if len(v.Expiring) != 1 || v.Expiring[0].Key != expiring {
		t.Errorf("the expiring holds are %+v, want %s", v.Expiring, expiring)
	}
	keyFile := filepath.Join(t.TempDir(), "new.key")
	g.run(0, "", "init", "--key-file", keyFile)
	restore(len(keys), "--only-server", "1", "--point", v.Point, "--new-key-file", keyFile, "--restore-time", time.Now().Format(time.RFC3339))
}

func TestRebuildWithoutHoldGrace(t *testing.T) {
	g := newOverdueBank(t)
	overdue := g.holdUntil("eva:eur", 60_00, time.Now().Add(-time.Minute))
	open := g.holdUntil("eva:eur", 10_00, time.Now().Add(time.Hour))
	backups := g.backUp()
	stopped := g.restoreToDir(backups, "")
	id, err := datadir.ReadIdentity(datadir.Disk(), filepath.Join(stopped, "1"))
	require.NoError(t, err)
	rebuild := func(to string, flags ...string) []string {
		return append([]string{"restore", stopped, "--config", filepath.Join(stopped, "bank.toml"), "--bank", fmt.Sprintf("%x", id.Bank), "--to", to}, flags...)
	}

	// A backup needs the grace period, and that has no other length.
	to := filepath.Join(t.TempDir(), "new")
	g.run(2, "a backup lacks the requests", "restore", backups, "--to", to, "--hold-grace", "0s")
	for _, grace := range []string{"1h", "48h", "-1s"} {
		g.run(2, "must be 0s or 24h", rebuild(to, "--hold-grace", grace)...)
	}
	require.NoDirExists(t, to)
	g.run(0, "1 overdue hold,", rebuild(t.TempDir(), "--hold-grace", "24h")...)
	g.run(0, "", rebuild(t.TempDir(), "--hold-grace", "0s")...)

	// By default, no hold is listed, and only the one that has not expired can be captured.
	g.run(0, "", rebuild(to)...)
	require.NoFileExists(t, filepath.Join(to, "overdue-holds.csv"))
	require.NoFileExists(t, filepath.Join(to, "expiring-holds.csv"))
	rebuilt := g.start(to)
	rebuilt.run(3, "aborted", "hold", "capture", overdue, "60")
	rebuilt.run(0, "", "hold", "capture", open, "10")

	// If a server's directory is missing, the default is the grace period.
	three := g.TempDir()
	g.run(0, "", "restore", backups, "--hosts", "127.0.0.1,127.0.0.2,127.0.0.3", "--to", three)
	require.NoError(t, os.RemoveAll(filepath.Join(three, "2")))
	id, err = datadir.ReadIdentity(datadir.Disk(), filepath.Join(three, "1"))
	require.NoError(t, err)
	stopped = three
	g.run(2, "missing or unusable", rebuild(t.TempDir(), "--hold-grace", "0s")...)
	g.run(0, "1 overdue hold,", rebuild(t.TempDir())...)
}
