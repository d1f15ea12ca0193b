//go:build e2e

package e2e

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/lab/fixtures/process"
)

// paidAccounts are those of C1 and C2.
const paidAccounts = 2000

// nthPayment moves 1 between two accounts. Each account pays and is paid once in paidAccounts payments.
func nthPayment(n int64) (from, to client.Account) {
	return client.Account(1 + n*37%paidAccounts), client.Account(1 + (n*53+500)%paidAccounts)
}

// pacedBackup is a backup with the numbers of payments that it must have and can have.
type pacedBackup struct {
	opsapi.Backup
	least, most int64
	clusters    int
}

// TestBackupsAroundASplit takes incremental backups before, during and after a split, while one caller
// pays. Each must restore to exactly the balances after some number of these payments.
func TestBackupsAroundASplit(t *testing.T) {
	t.Parallel()
	b, dir := newBank(t), t.TempDir()
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	var paid atomic.Int64
	running.Go(func() { payInOrder(ctx, b.Client, &paid) })
	take := func() pacedBackup {
		p := pacedBackup{least: paid.Load()}
		var err error
		p.Backup, err = opsclient.Wrap(b.Client).BackupTo(ctx, backup.Plain(backup.Dir(dir)), opsapi.BackupOptions{})
		p.most = paid.Load() + 1
		b.must(err)
		points, err := backup.Points(t.Context(), backup.Dir(dir))
		b.must(err)
		p.clusters = len(points[len(points)-1].Shards)
		return p
	}
	_, err := process.Await(runBound, "some payments are made", func() (bool, string) { return paid.Load() >= 200, fmt.Sprint(paid.Load()) })
	b.must(err)
	before := take()

	s, err := b.NextSplit(1)
	b.must(err)
	b.write("bank.toml", config.Format(b.Topology))
	b.must(b.Start(10, 11))
	running.Go(func() { _, _ = b.Client.Grow(ctx, deploy.ToClient(s), nil) }) // the backups show whether it works
	_, err = process.Await(runBound, "two learners have caught up", func() (bool, string) {
		split := b.Status().Split
		return split != nil && split.Learners[0].Percent == 100 && split.Learners[1].Percent == 100, fmt.Sprint(split)
	})
	b.must(err)
	copying := take()

	b.must(b.Start(12))
	lastOld, firstNew := copying, copying
	_, err = process.Await(runBound, "a backup has the new cluster", func() (bool, string) {
		lastOld, firstNew = firstNew, take()
		return firstNew.clusters == 4, firstNew.Point
	})
	b.must(err)
	if firstNew.New != firstNew.Rows-lastOld.Rows {
		t.Errorf("the backup after the split copied %d rows, but has only %d more", firstNew.New, firstNew.Rows-lastOld.Rows)
	}
	stop()
	running.Wait()
	b.must(b.Kill(b.All()...))

	for _, p := range []pacedBackup{before, copying, lastOld, firstNew} {
		wantRestored(b, dir, p)
	}
}

// payInOrder sends the payments one after the other, and counts those that are committed.
func payInOrder(ctx context.Context, c *client.Client, paid *atomic.Int64) {
	for attempt := 0; ctx.Err() == nil; {
		from, to := nthPayment(paid.Load())
		id, _ := client.TransferID(fmt.Sprint("payment-", attempt)) // the text is valid
		switch _, err := c.Transfer(ctx, client.Transfer{ID: id, From: from, To: to, Amount: client.Units(1)}); {
		case err == nil:
			paid.Add(1)
			attempt++
		case errors.Is(err, client.ErrRefused): // it timed out, which uses up the id
			attempt++
		}
	}
}

// wantRestored restores a backup with one server for each cluster, and reads every balance.
func wantRestored(old *bank, backups string, p pacedBackup) {
	small := *old.Topology
	small.Clusters = slices.Clone(small.Clusters)
	for i := range small.Clusters {
		c := &small.Clusters[i]
		c.Servers = []shard.Server{{ID: shard.ServerID(i + 1), Addr: c.Servers[0].Addr}}
	}
	old.write("bank.toml", config.Format(&small))
	dir := filepath.Join(old.t.TempDir(), "restored")
	old.want(0, "restore "+backups+" --point "+p.Point+" --to "+dir)
	files, err := process.NewBank(binary, dir, small.At(shard.Version(p.clusters-2)))
	old.must(err)
	b := &bank{files, old.t}
	defer func() { b.must(b.Close()) }()
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)

	got, want := make([]int, paidAccounts), slices.Repeat([]int{10}, paidAccounts)
	for i := range got {
		balance, err := b.Client.Balance(b.t.Context(), client.Account(i+1))
		b.must(err)
		got[i], err = strconv.Atoi(balance.Balance)
		b.must(err)
	}
	for n := range p.most + 1 {
		if n >= p.least && slices.Equal(got, want) {
			return
		}
		from, to := nthPayment(n)
		want[from-1], want[to-1] = want[from-1]-1, want[to-1]+1
	}
	b.t.Errorf("backup %s with %d clusters does not have the balances after %d to %d payments", p.Point, p.clusters, p.least, p.most)
}
