//go:build offsite

package offsite

import (
	"bytes"
	"context"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
)

var pairs = flag.Int("pairs", 3, "the pairs of one-minute runs with and without backups")

// payBatch sends payments between all clusters that leave the balances about as they are, and
// returns how many have committed.
func payBatch(ctx context.Context, c *client.Client, round, size int) (committed int) {
	batch := make([]client.Transfer, size)
	for i := range batch {
		n := round*size + i
		batch[i] = client.Transfer{From: client.Account(1 + n*37%3000), To: client.Account(1 + (n*37+500)%3000), Amount: client.Units(1)}
	}
	tally, _ := c.TransferMany(ctx, batch) // the tally has the outcomes
	for _, c := range tally.Committed {
		committed += c.Count
	}
	return committed
}

// BenchmarkOneMoreBackup times a backup of 100 new payments into directories with 100 and with
// 10,000 earlier backups, in turns. The service skips the listing, and a single command does not.
func BenchmarkOneMoreBackup(b *testing.B) {
	c, ctx := newBank(b).Client, b.Context()
	for round := range 50 {
		payBatch(ctx, c, round, 1000)
	}
	full := backup.Dir(b.TempDir())
	_, err := opsclient.Wrap(c).BackupTo(ctx, full, opsapi.BackupOptions{})
	must(b, err)
	counts := []int{100, 10_000}
	stores := []backup.Dir{divide(b, full, counts[0]), divide(b, full, counts[1])}
	for _, skipListing := range []bool{true, false} {
		var took [2][]time.Duration
		for round := range 21 {
			payBatch(ctx, c, round, 100)
			for i := range stores {
				i = (i + round) % len(stores)
				began := time.Now()
				taken, err := opsclient.Wrap(c).BackupTo(ctx, stores[i], opsapi.BackupOptions{SkipListing: skipListing})
				must(b, err)
				if taken.New == 0 || taken.New > 1000 {
					b.Fatalf("the backup copied %d rows for 100 payments", taken.New)
				}
				took[i] = append(took[i], time.Since(began).Round(100*time.Microsecond))
			}
		}
		for i, all := range took {
			slices.Sort(all)
			b.Logf("after %5d backups, listing %-5t: median %v (%v to %v)", counts[i], !skipListing, all[len(all)/2], all[0], all[len(all)-1])
		}
	}
}

// divide returns a directory with as many files as if a backup's rows had been copied by n backups.
func divide(b *testing.B, full backup.Dir, n int) backup.Dir {
	ctx, to := b.Context(), unsynced{backup.Dir(b.TempDir())}
	points, err := backup.Points(ctx, full)
	must(b, err)
	rows, err := backup.ListRows(ctx, full)
	must(b, err)
	p := points[0]
	for _, s := range p.Shards {
		var raw []byte
		must(b, rows.Read(ctx, &p, backup.Range{Shard: s.Shard, To: s.Rows}, func(some []byte) error {
			raw = append(raw, some...)
			return nil
		}))
		count, w := int(s.Rows), backup.NewWriter(to, p.Bank, s.Shard, 0)
		size := len(raw) / count
		for i := range n {
			must(b, w.Write(ctx, raw[count*i/n*size:count*(i+1)/n*size]))
			must(b, w.Close(ctx))
		}
	}
	for range n {
		must(b, backup.Add(ctx, to, p))
		p.Time = p.Time.Add(-time.Minute)
	}
	head, err := backup.ReadHead(ctx, full)
	must(b, err)
	must(b, backup.WriteHead(ctx, to, head))
	return to.Dir
}

// unsynced is a directory that is filled without waiting for the disk.
type unsynced struct{ backup.Dir }

func (u unsynced) Create(context.Context) (backup.Draft, error) {
	return &buffer{dir: string(u.Dir)}, nil
}

type buffer struct {
	bytes.Buffer
	dir string
}

func (f *buffer) Commit(_ context.Context, name string) error {
	return os.WriteFile(filepath.Join(f.dir, name), f.Bytes(), 0o600)
}

func (f *buffer) Discard() error { return nil }

// BenchmarkPaymentsDuringBackups keeps a bank saturated, and compares minutes without a backup and
// with one, in turns. Each backup has two minutes of payments to copy, which overstates its cost.
func BenchmarkPaymentsDuringBackups(b *testing.B) {
	bank, dir := newBank(b), b.TempDir()
	ctx, stop := context.WithCancel(b.Context())
	var paying sync.WaitGroup
	defer paying.Wait()
	defer stop()
	var rounds, paid atomic.Int64
	for range 4 {
		paying.Go(func() {
			for ctx.Err() == nil {
				paid.Add(int64(payBatch(ctx, bank.Client, int(rounds.Add(1)), 100)))
			}
		})
	}
	minute := func() float64 {
		before, began := paid.Load(), time.Now()
		<-time.After(time.Minute - time.Second) // before the service's second backup
		return float64(paid.Load()-before) / time.Since(began).Seconds()
	}
	for range *pairs {
		without := minute()
		service := startService(b, "backup "+dir+" --every 1m --config "+bank.Config)
		with := minute()
		awaitLog(b, service, "took the first backup", 1)
		service.Kill()
		b.Logf("%.0f payments/s without a backup, %.0f with one: %.2f\n%s", without, with, with/without, service.Log())
	}
}
