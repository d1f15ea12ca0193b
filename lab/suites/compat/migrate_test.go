//go:build compat

package compat

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/process"
)

// busyTransfers is the number of payments in the files early.txt and late.txt of busy.tar.zst.
const busyTransfers = 4000

// TestMigration migrates a bank in which raftbank 0.1 paid two files while servers were killed, clients
// crashed and audits ran. Many payments were refused. The archive's books.json has what books returned
// from that release: every row, statement and id. There is no checkpoint, so every row comes from the
// rules in package legacy.
func TestMigration(t *testing.T) {
	t.Parallel()
	b := storedBank(t, first.file("busy.tar.zst"))
	var want map[string][]map[string]any
	b.readJSON("books.json", &want)

	b.migrateIfNeeded()
	b.do("start")
	got, compared := b.books(), 0
	for what, records := range want {
		if len(got[what]) != len(records) {
			t.Fatalf("%s: %d records, want %d", what, len(got[what]), len(records))
		}
		for i, record := range records {
			for field, value := range record {
				if !reflect.DeepEqual(got[what][i][field], value) {
					t.Fatalf("%s: record %d differs in %s:\n got %v\nwant %v", what, i, field, got[what][i], record)
				}
			}
		}
		compared += len(records)
	}
	t.Logf("compared %d ids, rows and statement lines", compared)
	require.GreaterOrEqual(t, compared, 3*busyTransfers)
	for _, line := range []string{"transfer 1 2 1", "transfer 11 21 1", "check conservation"} {
		b.expect(0, "", line)
	}

	// A migration loses nothing, so holds expire on time.
	b.expect(0, "", "hold 2 1 1 --for 2s")
	_, err := process.Await(time.Minute, "the hold expires", func() (bool, string) {
		var account struct{ Held string }
		b.ask(&account, "balance", "2")
		return account.Held == "0", account.Held
	})
	require.NoError(t, err)
}

// books returns everything that the bank has stored, as lists of JSON objects. It also sends the
// payment files again, which must change nothing in a migrated bank.
func (b *bank) books() map[string][]map[string]any {
	books := map[string][]map[string]any{}
	for _, batch := range []string{"early", "late"} {
		o := b.run("file-transfer", batch+".txt", "--batch", batch, "--unordered", "-o", "jsonl")
		if o.Code != 0 {
			b.t.Fatalf("%.2000s", o)
		}
		byLine := make([]map[string]any, 2*busyTransfers)
		for text := range strings.Lines(o.Out) {
			var v map[string]any
			must(b.t, json.Unmarshal([]byte(text), &v))
			if line, ok := v["line"].(float64); ok {
				byLine[int(line)] = map[string]any{"id": v["id"], "outcome": v["outcome"], "reason": v["reason"], "amount": v["amount"]}
			}
		}
		for _, v := range byLine {
			if v != nil {
				books["ids of "+batch] = append(books["ids of "+batch], v)
			}
		}
	}
	b.awaitIdle()
	for _, servers := range founding {
		var v struct {
			Servers []struct{ Entries []map[string]any }
		}
		b.ask(&v, "datastore", "--all", "--server", strconv.Itoa(servers[0]))
		rows := v.Servers[0].Entries
		delete(rows[0], "from")   // the opening balances now come from @world
		rows = rows[:len(rows)-1] // legacy.Marker
		books[fmt.Sprint("rows of server ", servers[0])] = rows
	}
	for account := range 10 * len(founding) {
		what := fmt.Sprint("statement of ", account+1)
		for cursor := []string{}; cursor != nil; {
			var page struct {
				Lines []map[string]any
				Next  string
			}
			b.ask(&page, append([]string{"history", strconv.Itoa(account + 1), "--limit", "10000"}, cursor...)...)
			books[what], cursor = append(books[what], page.Lines...), nil
			if page.Next != "" {
				cursor = []string{"--cursor", page.Next}
			}
		}
	}
	return books
}

// oldBank returns a stopped bank with the stored data of raftbank 0.1, for this version.
func oldBank(t *testing.T) *bank { return storedBank(t, first.file("log.tar.zst")) }

func (b *bank) edit(name string, change func(string) string) {
	if !filepath.IsAbs(name) {
		name = filepath.Join(b.dir, name)
	}
	text, err := os.ReadFile(name)
	must(b.t, err)
	must(b.t, os.WriteFile(name, []byte(change(string(text))), 0o600))
}

func replacing(old, with string) func(string) string {
	return func(text string) string { return strings.ReplaceAll(text, old, with) }
}

// TestMigrationChecksItsInput gives the migration directories and configurations that it must not trust.
func TestMigrationChecksItsInput(t *testing.T) {
	const migrate = "restore data --to new"
	t.Run("start names the command", func(t *testing.T) {
		b := oldBank(t)
		b.expect(2, "restore data --to data-migrated", fmt.Sprint("start --data-dir data --port ", b.ports[0]))
	})
	t.Run("a minority is missing", func(t *testing.T) {
		b := oldBank(t)
		b.do("wipe 2")
		o := b.expect(2, "Server 2 of bank", migrate)
		b.expect(0, "", migrate+" --bank "+strings.Fields(o.Err)[4])
	})
	t.Run("a majority is missing or damaged", func(t *testing.T) {
		b := oldBank(t)
		b.do("wipe 2")
		must(t, process.FlipBit(filepath.Join(b.dir, "data", "3"), func(n int) int { return n / 4 }))
		b.expect(2, "C1 needs the directories of at least 2 of its 3 servers", migrate)
	})
	t.Run("another configuration", func(t *testing.T) {
		b := oldBank(t)
		b.edit(b.config, replacing("= 1000000", "= 10"))
		b.expect(2, "an opening balance of 1000000", migrate)
		if _, err := os.Stat(filepath.Join(b.dir, "new")); err == nil {
			t.Error("the target exists, and servers would found a new bank in it")
		}
	})
	t.Run("a migration that was killed", func(t *testing.T) {
		b := newBank(t, current)
		must(t, os.MkdirAll(filepath.Join(b.dir, "new", ".restoring"), 0o700))
		b.expect(2, "has not finished", "server 1 --data-dir new/1")
	})
	t.Run("a server was started on the bank's directory", func(t *testing.T) {
		b := oldBank(t)
		identity := readTree(t, filepath.Join(b.dir, "data"))["1/IDENTITY"]
		must(t, os.WriteFile(filepath.Join(b.dir, "data", "IDENTITY"), identity, 0o600))
		b.expect(2, "cannot be inside", "restore data --to data/1/new")
		b.expect(0, "The migration is complete", migrate)
	})
	t.Run("a bank beyond loopback gets keys", func(t *testing.T) {
		b := oldBank(t)
		b.edit(b.config, replacing("127.0.0.1", "bank.example"))
		b.expect(0, "token create", migrate)
		if key := readTree(t, filepath.Join(b.dir, "new"))["bank.key"]; len(key) == 0 || strings.Contains(string(key), "open = true") {
			t.Errorf("the key file is missing or open")
		}
	})
	t.Run("a server is running", func(t *testing.T) {
		b := oldBank(t)
		lock, err := datadir.Lock(datadir.Disk(), filepath.Join(b.dir, "data", "4"))
		must(t, err)
		defer lock.Close()
		b.expect(2, "stop all servers", migrate)
	})
	t.Run("copies from different times", func(t *testing.T) {
		// "earlier" is a copy of data/4 from before two transfers that cancel out, so the total is right.
		b := storedBank(t, first.file("copies.tar.zst"))
		b.expect(2, "copied at different times", "restore data/1 data/2 data/3 earlier data/5 --to new")
	})
}

// TestFileOfMigratedBank changes a payment file that raftbank 0.1 has sent, and sends it again.
func TestFileOfMigratedBank(t *testing.T) {
	t.Parallel()
	const again = "file-transfer payroll.txt --batch payroll-0 -o json"
	b := oldBank(t)
	b.migrateIfNeeded()
	b.do("start")
	b.expect(0, `"committed":0,`, again)

	b.edit("payroll.txt", func(text string) string { return text + "# New\n8 18 1\n" })
	b.expect(0, `"committed":1,`, again)
	b.expect(0, `"committed":0,`, again)

	b.do("kill 5")
	b.expect(4, "raftbank 0.1 may have sent", again+" --unchanged")
	b.do("start 5")

	// Removing a comment moves the line numbers.
	b.edit("payroll.txt", replacing("// Two equal lines are two payments.\n", ""))
	b.expect(2, "its ids depend on line numbers", again)

	b.expect(0, `"committed":6,`, "file-transfer payroll.txt --batch new --again -o json")
	b.expect(0, `"committed":0,`, "file-transfer payroll.txt --batch new -o json")
}
