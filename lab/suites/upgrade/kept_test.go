package upgrade

import (
	"archive/tar"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/store"
)

var keep = flag.String("keep", "", "make testdata/NAME.tar.gz: data directories as this version writes them")

// facts are what a bank must know, whichever version reads its directories.
type facts struct {
	Clusters   []cluster
	Accounts   []client.AccountInfo
	Bank       []client.AccountInfo // its own accounts
	Statements []client.History
	Holds      []client.HoldInfo
	Transfers  []client.TransferRecord
}

// cluster is what its checkpoint and its log say.
type cluster struct {
	Newest  uint64       // entry when the directory was kept
	Marks   ledger.Marks // in the checkpoint
	Revoked []string     // tokens, likewise
	Hashes  []opsapi.HashAt
}

// TestKept opens the data directories that earlier versions have written, and compares what they hold.
func TestKept(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	if *keep != "" {
		keepDirectory(t, filepath.Join("testdata", *keep))
	}
	kept, err := filepath.Glob("testdata/*.tar.gz")
	must(t, err)
	if len(kept) == 0 {
		t.Fatal("no directory was kept")
	}
	for _, name := range kept {
		name = strings.TrimSuffix(name, ".tar.gz")
		t.Run(filepath.Base(name), func(t *testing.T) {
			text, err := os.ReadFile(name + ".json")
			must(t, err)
			var want facts
			must(t, json.Unmarshal(text, &want))
			got := look(t, unpack(t, name+".tar.gz"), &want)
			lines := strings.Split(encode(t, got), "\n")
			for i, line := range strings.Split(string(text), "\n") {
				if i >= len(lines) || lines[i] != line {
					t.Fatalf("%s.json:%d: the directory holds\n%s\nand this version reads\n%s", name, i+1, line, strings.Join(lines[min(i, len(lines)):min(i+5, len(lines))], "\n"))
				}
			}
		})
	}
}

func encode(t *testing.T, f *facts) string {
	text, err := json.MarshalIndent(f, "", " ")
	must(t, err)
	return string(text) + "\n"
}

// look asks a bank for the facts of about, and for all accounts.
func look(t *testing.T, dir string, about *facts) *facts {
	f := &facts{}
	for i := range 2 {
		f.Clusters = append(f.Clusters, readCheckpoint(t, dir, i+1))
	}
	ctx, b := context.Background(), openBank(t, dir)
	defer b.close()
	b.await("nothing is prepared", func(s opsapi.Status) bool {
		return !slices.ContainsFunc(s.Shards, func(c opsapi.ShardStatus) bool { return c.Servers[0].Prepared > 0 })
	})
	check, err := b.CheckConservation(ctx)
	must(t, err)
	if check.OK == nil || !*check.OK {
		t.Errorf("the bank's sums: %+v", check)
	}
	for i := range f.Clusters {
		c := &f.Clusters[i]
		c.Newest = about.Clusters[i].Newest
		for _, h := range check.Shards[i].Servers[0].Hashes {
			if h.Index <= c.Newest {
				c.Hashes = append(c.Hashes, h)
			}
		}
	}
	var numbers []client.Account
	for n := range client.Account(20) {
		numbers = append(numbers, n+1)
	}
	f.Accounts, err = b.Describe(ctx, numbers...)
	must(t, err)
	named, _, err := b.Accounts(ctx, client.AccountQuery{})
	must(t, err)
	f.Accounts = append(f.Accounts, named...)
	for _, a := range []client.Account{client.World, client.Fees} {
		own, err := b.BankAccount(ctx, a)
		must(t, err)
		f.Bank = append(f.Bank, own...)
	}
	for _, s := range about.Statements {
		a, err := client.ParseAccount(s.Account)
		must(t, err)
		h, err := b.History(ctx, a, client.HistoryOptions{})
		must(t, err)
		h.Freshness, h.Next = api.Freshness{}, ""
		for i := range h.Lines { // 0.2.0 did not report them; see TestAvailableAtAnEarlierMoment
			l := &h.Lines[i]
			l.CreditLine, l.State, l.Hold = "", "", ""
			if l.CommitNs == l.TimeNs { // a payment that 0.2.0 stored has the time of its line
				l.CommitNs = 0
			}
		}
		f.Statements = append(f.Statements, h)
	}
	for _, h := range about.Holds {
		id, err := client.ParseID(h.ID)
		must(t, err)
		info, err := b.FindHold(ctx, id)
		must(t, err)
		if (info.EndedBy != "") != (info.Status == "ended") {
			t.Errorf("hold %s is %s, and ended by %q", h.ID, info.Status, info.EndedBy)
		}
		info.PlacedNs, info.EndedBy = 0, "" // 0.2.0 did not report them
		f.Holds = append(f.Holds, info)
	}
	for _, x := range about.Transfers {
		id, err := client.ParseID(x.ID)
		must(t, err)
		r, err := b.GetTransfer(ctx, id)
		must(t, err)
		if r.CommittedAt.IsZero() != (r.Outcome != client.Committed) {
			t.Errorf("transfer %s is %s, with the commit time %s", x.ID, r.Outcome, r.CommittedAt)
		}
		r.CommittedAt = time.Time{} // 0.2.0 did not report it
		for i := range r.Shards {
			r.Shards[i].Freshness = api.Freshness{}
			// How an unfinished one ends is known; when, each run decides anew.
			r.Shards[i].Entries = slices.DeleteFunc(r.Shards[i].Entries, func(e api.Entry) bool { return e.Index > f.Clusters[r.Shards[i].Shard-1].Newest })
		}
		f.Transfers = append(f.Transfers, r)
	}
	return f
}

// readCheckpoint reads what no client is told.
func readCheckpoint(t *testing.T, dir string, n int) (c cluster) {
	path := filepath.Join(dir, string(rune('0'+n)))
	keys, err := datadir.KeyFile(vfs.Default, filepath.Join(dir, "bank.key"), path)
	must(t, err)
	d, err := datadir.Open(vfs.Default, path, datadir.Identity{Bank: keys.Bank, Shard: shard.ID(n), Server: shard.ServerID(n), Incarnation: 1})
	must(t, err)
	s, err := store.Open(d, store.Options{})
	must(t, err)
	state, err := s.State(shard.ID(n))
	must(t, err)
	c.Marks = state.Marks()
	for _, r := range state.Revoked() {
		c.Revoked = append(c.Revoked, r.Token)
	}
	must(t, errors.Join(s.Close(), d.Close()))
	return c
}

// unpack unpacks directories where nobody else needs them.
func unpack(t *testing.T, name string) string {
	dir := t.TempDir()
	file, err := os.Open(name)
	must(t, err)
	defer file.Close()
	zipped, err := gzip.NewReader(file)
	must(t, err)
	for packed := tar.NewReader(zipped); ; {
		h, err := packed.Next()
		if err == io.EOF {
			return dir
		}
		must(t, err)
		path := filepath.Join(dir, filepath.FromSlash(h.Name))
		must(t, os.MkdirAll(filepath.Dir(path), 0o700))
		content, err := io.ReadAll(packed)
		must(t, err)
		must(t, os.WriteFile(path, content, 0o600))
	}
}

// pack is the opposite of unpack.
func pack(t *testing.T, dir, name string) {
	file, err := os.Create(name)
	must(t, err)
	zipped, err := gzip.NewWriterLevel(file, gzip.BestCompression)
	must(t, err)
	packed := tar.NewWriter(zipped)
	must(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		if err := packed.WriteHeader(&tar.Header{Name: filepath.ToSlash(rel), Mode: 0o600, Size: int64(len(content))}); err != nil {
			return err
		}
		_, err = packed.Write(content)
		return err
	}))
	must(t, errors.Join(packed.Close(), zipped.Close(), file.Close()))
}
