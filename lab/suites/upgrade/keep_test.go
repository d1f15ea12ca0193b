package upgrade

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
)

// farEnd is when holds end that are still there when the directory is read.
var farEnd = time.Date(9000, 1, 1, 0, 0, 0, 0, time.UTC)

// keepDirectory makes NAME.tar.gz with a bank that has everything at least twice: in a checkpoint, and in the log behind it. NAME.json says what it holds.
func keepDirectory(t *testing.T, name string) {
	dir := t.TempDir()
	b, about := openBank(t, dir), &facts{}
	b.business(about, "first")
	must(t, b.RevokeToken(context.Background(), "stolen", farEnd))
	b.fill("every cluster has a checkpoint", 200, func(s *opsapi.ServerStatus) bool { return s.Counters["checkpoint_index"] > 0 })
	b.business(about, "second")
	b.fill("every log has hashes behind it", 4, func(s *opsapi.ServerStatus) bool { return s.Commit > 200 })
	b.leavePrepared(about)
	s, err := b.Status(context.Background())
	must(t, err)
	for _, c := range s.Shards {
		about.Clusters = append(about.Clusters, cluster{Newest: c.Servers[0].Commit})
	}
	b.close()
	pack(t, dir, name+".tar.gz")
	must(t, os.WriteFile(name+".json", []byte(encode(t, look(t, unpack(t, name+".tar.gz"), about))), 0o600))
}

// pay sends a transfer that must end as wanted, and notes it.
func (b *bank) pay(about *facts, want error, x client.Transfer) {
	b.t.Helper()
	x.ID = client.NewID()
	if _, err := b.Transfer(context.Background(), x); !errors.Is(err, want) {
		b.t.Fatalf("%+v: %v, want %v", x, err, want)
	}
	about.Transfers = append(about.Transfers, client.TransferRecord{ID: x.ID.String()})
}

// business does everything that leaves something behind.
func (b *bank) business(about *facts, round string) {
	ctx, n := context.Background(), client.Units
	names := []string{"anna-" + round + ":eur", "hotel-" + round + ":eur", "old-" + round + ":eur"}
	var all []client.Account
	for _, name := range names {
		a, err := b.OpenAccount(ctx, client.Opening{Name: name, Currency: "EUR", CreditLine: n(5)})
		must(b.t, err)
		all = append(all, a)
	}
	anna, hotel, old := all[0], all[1], all[2]
	must(b.t, b.ChangeAccount(ctx, old, client.Settings{Version: 0, State: client.AccountClosed}))
	b.pay(about, nil, client.Transfer{From: client.World, To: anna, Amount: n(1000), Note: client.Note{Reference: "Card top-up", Metadata: map[string]string{"card": "4242"}}})
	b.pay(about, nil, client.Transfer{From: anna, To: hotel, Amount: n(100), UserData: 7, Code: 8, And: []client.Part{{From: hotel, To: client.Fees, Amount: n(2)}}})
	b.pay(about, client.ErrAccountClosed, client.Transfer{From: anna, To: old, Amount: n(1)})
	b.pay(about, client.ErrInsufficientFunds, client.Transfer{From: hotel, To: anna, Amount: n(1_000_000)})
	b.pay(about, nil, client.Transfer{From: 1, To: 2, Amount: n(3)})
	b.pay(about, nil, client.Transfer{From: 1, To: 11, Amount: n(4), Note: client.Note{Reference: "Between clusters"}})
	b.pay(about, client.ErrInsufficientFunds, client.Transfer{From: 11, To: 1, Amount: n(1_000_000)})
	secret := client.NewID()
	_, err := b.Transfer(ctx, client.Transfer{ID: secret, From: anna, To: hotel, Amount: n(1), Note: client.Note{Reference: "Secret"}})
	must(b.t, err)
	_, err = b.Erase(ctx, client.Erasure{IDs: []client.ID{secret}})
	must(b.t, err)
	about.Transfers = append(about.Transfers, client.TransferRecord{ID: secret.String()})
	cancelled := client.NewID()
	_, err = b.Cancel(ctx, cancelled)
	must(b.t, err)
	about.Transfers = append(about.Transfers, client.TransferRecord{ID: cancelled.String()})

	for i, end := range []time.Time{farEnd, farEnd, time.Now().Add(2 * time.Second)} {
		h := client.Hold{ID: client.NewID(), From: anna, To: hotel, Amount: n(50), End: end, Note: client.Note{Reference: "Booking"}}
		_, err := b.PlaceHold(ctx, h)
		must(b.t, err)
		if end == farEnd {
			_, err = b.CaptureHold(ctx, client.Capture{ID: client.NewID(), Hold: h.ID, Amount: n(20)})
			must(b.t, err)
		}
		if i == 1 {
			_, err = b.ReleaseHold(ctx, h.ID)
			must(b.t, err)
		}
		b.await("a hold ends at its time", func(opsapi.Status) bool {
			info, err := b.FindHold(ctx, h.ID)
			return err == nil && (end == farEnd || info.Status == "ended")
		})
		about.Holds = append(about.Holds, client.HoldInfo{ID: h.ID.String()})
	}
	backup, err := b.BackupTo(ctx, backup.Plain(backup.Dir(b.t.TempDir())), opsapi.BackupOptions{}) // with an audit
	must(b.t, err)
	if !backup.Noted {
		b.t.Fatalf("the backup was not noted: %+v", backup)
	}
	for _, a := range []client.Account{anna, hotel, 11} {
		about.Statements = append(about.Statements, client.History{Account: fmt.Sprint(uint64(a))})
	}
}

// fill moves money to and fro in batches, four transfers or a multiple, until both servers are as wanted.
func (b *bank) fill(what string, batch int, done func(*opsapi.ServerStatus) bool) {
	b.t.Helper()
	b.await(what, func(s opsapi.Status) bool {
		var many []client.Transfer
		for i := range client.Account(batch) {
			first := 3 + 10*(i%2)
			many = append(many, client.Transfer{ID: client.NewID(), From: first + i/2%2, To: first + 1 - i/2%2, Amount: client.Units(1)})
		}
		_, err := b.TransferBatch(context.Background(), many)
		must(b.t, err)
		return done(&s.Cluster(1).Servers[0]) && done(&s.Cluster(2).Servers[0])
	})
}

// leavePrepared lets a client die when both clusters have voted. They finish its transfer whenever they run again.
func (b *bank) leavePrepared(about *facts) {
	crashed, forever := make(chan struct{}), make(chan struct{})
	var once sync.Once
	ctx := clienthook.With(context.Background(), clienthook.Hook{Topology: b.topology, CrashPoint: 4, Crash: func() {
		once.Do(func() { close(crashed) })
		<-forever
	}})
	c, err := client.Open(ctx, "")
	must(b.t, err)
	id := client.NewID()
	go func() {
		_, _ = c.Transfer(context.Background(), client.Transfer{ID: id, From: 5, To: 15, Amount: client.Units(9)})
	}() // it never returns
	<-crashed
	about.Transfers = append(about.Transfers, client.TransferRecord{ID: id.String()})
}
