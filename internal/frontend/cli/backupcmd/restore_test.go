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
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/backupcmd"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/storage/backup"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/sessiontest"
	"raftbank/lab/fixtures/skip"
)

// generation is a running bank of two clusters: an original, or one that was restored.
type generation struct {
	*testing.T
	c *clitest.Client
}

func newGeneration(t *testing.T) generation {
	if testing.Short() {
		t.Skip("waits for timers")
	}
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	return generation{t, clitest.OpenBank(t, served.Topology)}
}

func (g generation) must(err error) {
	g.Helper()
	if err != nil {
		g.Fatal(err)
	}
}

func (g generation) run(want int, words string, args ...string) {
	g.Helper()
	code, out, errs := clitest.Run(clitest.StaysOpen{Backend: g.c}, "", nil, args...)
	if code != want || !strings.Contains(out+errs, words) {
		g.Fatalf("%s: exit %d, want %d with %q:\n%s%s", strings.Join(args, " "), code, want, words, out, errs)
	}
}

func (g generation) backUp() (dir string) {
	dir = g.TempDir()
	g.run(0, "", "backup", dir)
	return dir
}

// restore starts a bank from a backup, on other ports. The output of the command must contain
// words.
func (g generation) restore(backups, words string, flags ...string) generation {
	g.Helper()
	return g.start(g.restoreToDir(backups, words, flags...))
}

// restoreToDir is restore without the start. It returns the new bank's directory.
func (g generation) restoreToDir(backups, words string, flags ...string) string {
	g.Helper()
	p, err := backupcmd.PointOf(g.Context(), backup.Dir(backups), "")
	g.must(err)
	topology, _, err := config.Parse([]byte(p.Configuration), "backup")
	g.must(err)
	ports, err := freeport.Take(len(topology.Clusters))
	g.must(err)
	for i := range topology.Clusters {
		topology.Clusters[i].Servers[0].Addr = fmt.Sprint("127.0.0.1:", ports[i])
	}
	file, to := filepath.Join(g.TempDir(), "bank.toml"), g.TempDir()
	g.must(os.WriteFile(file, []byte(config.Format(topology)), 0o600))
	g.run(0, words, append([]string{"restore", backups, "--config", file, "--to", to}, flags...)...)
	return to
}

// start runs the bank that restore has written to dir.
func (g generation) start(dir string) generation {
	g.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "bank.toml"))
	g.must(err)
	topology, _, err := config.Parse(text, "bank.toml")
	g.must(err)
	g.Cleanup(clitest.RunServers(g.T, topology, dir))
	next := generation{g.T, clitest.OpenBank(g.T, topology)}
	_, err = process.Await(time.Minute, "the restored bank serves", func() (bool, string) {
		_, err := next.c.Events(g.Context(), client.Now)
		return err == nil, fmt.Sprint(err)
	})
	g.must(err)
	return next
}

// pay sends payments with the given references within a cluster, and returns the position after them.
func (g generation) pay(from client.Account, references ...string) (position string) {
	g.Helper()
	for _, r := range references {
		_, err := g.c.Transfer(g.Context(), client.Transfer{From: from, To: from + 1, Amount: client.Units(1), Note: client.Note{Reference: r}})
		g.must(err)
	}
	page, err := g.c.Events(g.Context(), client.Now)
	g.must(err)
	return page.Next
}

// wantEvents reads the event feed from a position, and compares the events' references with want.
// want starts with "resume:" if the reader must go back to an earlier position, and is "other bank"
// if the position must be refused.
func (g generation) wantEvents(position, want string) {
	g.Helper()
	var got []string
	page, err := g.c.Events(g.Context(), position)
	if err == client.ErrOtherBank { // released programs may compare it
		got = []string{"other bank"}
		if page.Resume != "" {
			g.run(3, "--after "+page.Resume, "events", "--after", position)
			g.run(3, `"resume":"`+page.Resume, "events", "--after", position, "-o", "json")
			got = []string{"resume:"}
			page, err = g.c.Events(g.Context(), page.Resume)
			g.must(err)
		} else {
			g.run(3, "belongs to another bank", "events", "--after", position)
		}
	} else {
		g.must(err)
	}
	for _, e := range page.Events {
		got = append(got, e.Note.Reference)
	}
	if text := strings.Join(got, " "); text != want {
		g.Errorf("from %s: %q, want %q", position, text, want)
	}
}

// statementCursor returns the cursor after the newest line of account 1.
func (g generation) statementCursor(o client.HistoryOptions) string {
	o.Limit = 1
	h, err := g.c.History(g.Context(), 1, o)
	g.must(err)
	return h.Next
}

// Event positions and statement cursors from before a backup stay valid in the restored bank. Later
// positions make the reader resume from the backup, and later cursors are refused.
func TestPositionsAcrossRestores(t *testing.T) {
	skip.Slow(t)
	// Bank a makes payments before and after its backup.
	a := newGeneration(t)
	early := a.pay(1, "a1")
	a.pay(1, "a2")
	atBackup, oldCursor := a.pay(1001, "a3"), a.statementCursor(client.HistoryOptions{})
	first := a.backUp()
	late := a.pay(1, "lost1", "lost2", "lost3", "lost4")
	lostCursor := a.statementCursor(client.HistoryOptions{})

	// Bank b is restored from it, and lacks the later ones.
	b := a.restore(first, "leave out its conditions")
	b.wantEvents(late, "resume:") // beyond the end of the new history
	inB := b.pay(1, "b1")
	b.pay(1001, "b2")
	b.wantEvents(early, "a2 b1 a3 b2")
	b.wantEvents(atBackup, "b1 b2")
	b.wantEvents(late, "resume: b1 b2")
	b.wantEvents(late[:strings.LastIndex(late, ".")]+".0", "resume: b1 a3 b2") // only C1 is ahead
	b.wantEvents(atBackup+".0", "b1 b2")                                       // the old bank has split since
	b.wantEvents(atBackup+".40", "resume: b1 b2")
	b.wantEvents(strings.Repeat("0", 32)+".999.999", "other bank")
	a.wantEvents(inB, "other bank")
	second := b.backUp()
	lateInB := b.pay(1, "b3", "b4")

	// The row of lostCursor is now another payment of the same account.
	period := client.HistoryOptions{From: time.Unix(1, 0)}
	for cursor, valid := range map[string]bool{oldCursor: true, lostCursor: false, b.statementCursor(client.HistoryOptions{}): true, b.statementCursor(period): true} {
		h, err := b.c.History(t.Context(), 1, client.HistoryOptions{Cursor: cursor, Limit: 1})
		if valid {
			require.NoError(t, err, cursor)
			require.Len(t, h.Lines, 1, cursor)
		} else {
			require.ErrorIs(t, err, client.ErrRefused, cursor)
			require.ErrorContains(t, err, "before this bank was restored", cursor)
		}
	}

	// After a second restore, the positions of both earlier banks work.
	c := b.restore(second, "")
	c.wantEvents(early, "a2 b1 a3 b2")
	c.wantEvents(late, "resume: b1 b2")
	c.wantEvents(inB, "b2")
	c.wantEvents(lateInB, "resume:")

	// Another restore of the first backup does not know the positions of b.
	sibling := a.restore(first, "")
	sibling.wantEvents(early, "a2 a3")
	sibling.wantEvents(inB, "other bank")
}

func TestRestoreRecordsDecimalPlaces(t *testing.T) {
	a := newGeneration(t)
	a.run(0, "", "account", "open", "ann:jpy", "--currency", "JPY")
	a.run(0, "", "account", "open", "ann:eur", "--currency", "EUR")
	backups := a.backUp()
	// rewrite replaces the backup's table.
	rewrite := func(backups string, table map[string]int, listed []shard.Decimals) {
		p, err := backupcmd.PointOf(t.Context(), backup.Dir(backups), "")
		a.must(err)
		topology, _, err := config.Parse([]byte(p.Configuration), "backup")
		a.must(err)
		topology.Decimals = listed
		p.Decimals, p.Configuration = table, config.Format(topology)
		data, err := json.Marshal(p)
		a.must(err)
		a.must(os.WriteFile(filepath.Join(backups, p.Name()+".json"), data, 0o600))
	}
	rewrite(backups, map[string]int{"": 0, "EUR": 2, "JPY": 0}, nil)
	a.run(2, "EUR is already recorded with 2 decimal places", "restore", backups, "--decimals", "EUR=3", "--to", t.TempDir())

	// 0.2.0 wrote no table. Clients without a configuration must now find it in the bank.
	rewrite(backups, nil, []shard.Decimals{{Currency: shard.CurrencyOf("PTS"), Digits: 1}})
	b := a.restore(backups, "recorded EUR = 2, JPY = 3, PTS = 1 permanently", "--decimals", "JPY=3")
	b.run(0, "", "account", "open", "ann:pts", "--currency", "PTS")
	again := b.backUp()
	p, err := backupcmd.PointOf(t.Context(), backup.Dir(again), "")
	a.must(err)
	if got := fmt.Sprint(p.Decimals); got != "map[:0 EUR:2 JPY:3 PTS:1]" {
		t.Errorf("the restored bank has recorded %s; want map[:0 EUR:2 JPY:3 PTS:1]", got)
	}

	rewrite(again, nil, nil)
	to := filepath.Join(t.TempDir(), "new")
	a.run(2, "--decimals PTS=N", "restore", again, "--to", to)
	a.run(2, "between 0 and 18", "restore", again, "--to", to, "--decimals", "PTS=19")
	a.run(0, "PTS = 4", "restore", again, "--to", to, "--decimals", "PTS=4")
	if text, err := os.ReadFile(filepath.Join(to, "bank.toml")); err != nil || !strings.Contains(string(text), "PTS = 4") {
		t.Errorf("the new configuration lacks PTS = 4 (error %v):\n%s", err, text)
	}
}

func TestReversalKeepsItsKeyAfterARestore(t *testing.T) {
	g := newGeneration(t)
	file := clitest.NewFile(t, "pay.csv", "1,2,3\n")
	g.run(exit.OK, "", "file-transfer", file)
	backups := g.backUp()
	var keys []client.ID
	for range 2 {
		restored := g.restore(backups, "payments and erasures")
		restored.run(exit.OK, "reversed", "reverse", "--file", file)
		page, err := restored.c.Events(t.Context(), "")
		g.must(err)
		for _, e := range page.Events {
			if !e.RefundOf.IsZero() {
				keys = append(keys, e.ID)
			}
		}
	}
	if len(keys) != 2 || keys[0] != keys[1] {
		t.Errorf("the reversals have the keys %v, want the same one twice", keys)
	}
}
