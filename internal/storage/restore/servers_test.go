package restore

import (
	"context"
	"crypto/sha256"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/store"
	"raftbank/internal/support/platform"
	"raftbank/lab/fixtures/skip"
)

// smallStorage fills a history file with 62 rows, and writes ids to the table in runs of 32.
var smallStorage = store.Options{HistoryBytes: 2 * 4096, Window: 32}

// openRestored opens a server of a restored bank until the test ends.
func openRestored(t *testing.T, dir string, r Restored, server shard.ServerID) *member {
	t.Helper()
	path := filepath.Join(dir, server.String())
	id, err := datadir.ReadIdentity(datadir.Disk(), path)
	require.NoError(t, err)
	m, err := openMember(path, id, r.Topology.Map())
	require.NoError(t, err)
	t.Cleanup(func() { _ = m.close() })
	return m
}

// onlyServer restores one server, which is quicker than a whole bank.
func onlyServer(server shard.ServerID) *Single {
	return &Single{Server: server, Bank: [16]byte{9}, Time: time.Now()}
}

// restoreFirstServer restores server 1 from a backup.
func restoreFirstServer(t *testing.T, from backup.Store, p *backup.Point) *ledger.State {
	t.Helper()
	to := t.TempDir()
	r, err := Restore(t.Context(), Options{From: from, Point: p, To: to, Single: onlyServer(1), storage: smallStorage})
	require.NoError(t, err)
	return openRestored(t, to, r, 1).state
}

func (b *grownBank) change(s shard.ID, c ledger.Change) {
	b.log(s, 2, ledger.Command{Kind: ledger.CmdChange, Changes: []ledger.Change{c}})
}

// restoreSurvivors restores the bank's whole logs.
func (b *grownBank) restoreSurvivors(to string, hosts ...string) (Restored, error) {
	l, err := OpenSurvivors([]string{b.whole(1), b.whole(2), b.whole(3)}, b.grown)
	require.NoError(b.t, err)
	defer l.Close()
	l.Hosts = hosts
	l.books.storage = smallStorage
	return l.Restore(b.t.Context(), to, nil)
}

// scatteredPayments returns payments on C1 whose ids are hashes, like those of text ids.
func scatteredPayments(n int) (records []ledger.Record) {
	for i := range n {
		hash := sha256.Sum256([]byte{byte(i)})
		payer := shard.Account(100 + i)
		records = append(records, ledger.Transfer{ID: ledger.TransferID(hash[:]), Debit: payer, Credit: 99, Amount: ledger.Units(1)}.Record())
	}
	return records
}

func historyOf(s *ledger.State) string { return string(s.RawRows(0, int(s.RowCount()))) }

func TestEveryRestoredServerHasTheHistoryAndItsIndexes(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("writes many data directories")
	}

	// C1 has an erasure, a refund and a change of settings, followed by three files of payments.
	b := newGrownBank(t)
	refunded := pay(testPayment{id: 10, from: 20, to: 21, amount: 5})
	refund, _ := ledger.NewRefund(ledger.TransferID{15: 11}, refunded, []ledger.Amount{ledger.Units(2)})
	payments := scatteredPayments(200)
	b.transfer(1, refunded)
	b.transfer(1, refund)
	b.transfer(1, pay(testPayment{id: 12, from: 22, to: 23, amount: 1}).WithText("public"))
	b.transfer(1, pay(testPayment{id: 13, from: 22, to: 23, amount: 1}).WithText("secret"))
	b.change(1, ledger.Settings{Account: 30, CreditLine: ledger.Units(7)}.Change())
	b.transfer(1, payments)
	b.change(1, ledger.EraseText(ledger.TransferID{15: 13}))

	// The backup has copied the text before its erasure.
	from, point := b.forge(func(r *ledger.Row) {
		secret := pay(testPayment{id: 13, from: 22, to: 23, amount: 1}).WithText("secret")[1]
		blank := secret
		ledger.EraseRow(blank[:])
		if r.Record == blank {
			r.Record = secret
		}
	})
	hosts := []string{"a", "b", "c"}

	for name, c := range map[string]struct {
		servers []shard.ServerID // of C1
		restore func(to string) (Restored, error)
	}{
		"backup": {[]shard.ServerID{1, 2, 3}, func(to string) (Restored, error) {
			return Restore(t.Context(), Options{From: from, Point: point, To: to, Hosts: hosts, storage: smallStorage})
		}},
		"one server": {[]shard.ServerID{1}, func(to string) (Restored, error) {
			return Restore(t.Context(), Options{From: from, Point: point, To: to, Single: onlyServer(1), storage: smallStorage})
		}},
		"survivors": {[]shard.ServerID{1, 2, 3}, func(to string) (Restored, error) { return b.restoreSurvivors(to, hosts...) }},
	} {
		t.Run(name, func(t *testing.T) {
			to := t.TempDir()
			r, err := c.restore(to)
			require.NoError(t, err)
			for _, server := range c.servers {
				m := openRestored(t, to, r, server)

				// The state belongs to the new bank and its servers.
				founders, _ := m.dir.Members()
				require.EqualValues(t, m.dir.Identity().Bank, m.state.Genesis().Bank)
				require.Equal(t, founders, m.state.Genesis().Members)
				require.Equal(t, r.Topology.Splits(), m.state.Table().Splits())

				// The full files are packed and intact, and lack only the erased text.
				if platform.ReplacesOpenFiles {
					require.EqualValues(t, m.state.RowCount()/62, m.store.Metrics()["history_files_packed"])
				}
				require.Empty(t, m.store.Damage())
				require.Contains(t, historyOf(m.state), "public")
				require.NotContains(t, historyOf(m.state), "secret")

				// The refund and the change of settings are indexed.
				require.Equal(t, 1, m.state.RefundCount(refunded.ID()))
				settings, _ := m.state.SettingsBefore(30, m.state.RowCount())
				require.Equal(t, ledger.Units(7), settings.CreditLine)

				// The old ids are in the table, so the start has read few of them from the history.
				require.LessOrEqual(t, m.store.Metrics()["index_puts"], uint64(smallStorage.Window))

				// Of the old payments and a new one, only the new one is paid.
				again := ledger.Command{Kind: ledger.CmdTransfer, Version: 2, Records: scatteredPayments(len(payments) + 1)}
				index, term := m.state.Applied()
				m.state.Apply(index+1, term, &ledger.Entry{Commands: []ledger.Command{again}})
				payee, _ := m.state.Account(99)
				require.EqualValues(t, 10+len(payments)+1, payee.Balance().Int64())
			}
		})
	}
}

func TestRestoreReadsEachRowTwiceForAnyNumberOfServers(t *testing.T) {
	from, point := newGrownBank(t).forge(nil)
	rows := point.Shards[0].Rows + point.Shards[1].Rows + point.Shards[2].Rows

	// The progress counts the rows that are replayed or copied.
	var mu sync.Mutex
	var read, totals []uint64
	progress := func(done, of uint64) {
		mu.Lock()
		defer mu.Unlock()
		read = append(read, done)
		totals = append(totals, of)
	}
	_, err := Restore(t.Context(), Options{From: from, Point: point, To: t.TempDir(), Hosts: []string{"a", "b", "c"}, Progress: progress, storage: smallStorage})
	require.NoError(t, err)
	require.Equal(t, 2*rows, slices.Max(read))
	require.Equal(t, []uint64{2 * rows}, slices.Compact(totals))
}

// changingStore is a backup whose files are those of another once a restore has begun to write.
type changingStore struct {
	backup.Store
	to    string // the restore's directory
	later func() backup.Store
}

func (s changingStore) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	if IsDataDir(filepath.Join(s.to, restoring, "1")) {
		return s.later().Open(ctx, name)
	}
	return s.Store.Open(ctx, name)
}

func TestRestoreThatFailsWhileWritingLeavesNothing(t *testing.T) {
	b := newGrownBank(t)
	verified, point := b.forge(nil)
	changed, _ := b.forge(func(r *ledger.Row) {
		if r.Record == pay(testPayment{id: 4, from: 3, to: 4, amount: 4})[0] {
			r.Record = pay(testPayment{id: 4, from: 3, to: 4, amount: 9})[0]
		}
	})
	for name, c := range map[string]struct {
		later  backup.Store
		cancel bool
		want   string
	}{
		"an amount changes": {later: changed, want: "C1: its rows changed after they were verified"},
		"the files vanish":  {later: backup.Dir(t.TempDir()), want: ".rows"},
		"it is interrupted": {later: verified, cancel: true, want: context.Canceled.Error()},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			to := filepath.Join(t.TempDir(), "new")
			from := changingStore{verified, to, func() backup.Store {
				if c.cancel {
					cancel()
				}
				return c.later
			}}
			_, err := Restore(ctx, Options{From: from, Point: point, To: to, storage: smallStorage})
			require.ErrorContains(t, err, c.want)
			require.NoDirExists(t, to)
		})
	}
}

func TestPruneMayBlankTextDuringARestore(t *testing.T) {
	b := newGrownBank(t)
	payment := pay(testPayment{id: 10, from: 20, to: 21, amount: 1}).WithText("secret")
	b.transfer(1, payment)
	verified, point := b.forge(nil)

	// A later backup has erased the text, and a prune blanks it between the two readings.
	pruned, _ := b.forge(func(r *ledger.Row) {
		if r.Record == payment[1] {
			ledger.EraseRow(r.Record[:])
		}
	})
	to := t.TempDir()
	from := changingStore{verified, to, func() backup.Store { return pruned }}
	r, err := Restore(t.Context(), Options{From: from, Point: point, To: to, Single: onlyServer(1)})
	require.NoError(t, err)
	require.NotContains(t, historyOf(openRestored(t, to, r, 1).state), "secret")
}

func TestRestoreRefusesRowsThatNoServerWrites(t *testing.T) {
	b := newGrownBank(t)
	b.transfer(1, pay(testPayment{id: 10, from: 20, to: 21, amount: 1}).WithText("secret"))
	b.change(1, ledger.EraseText(ledger.TransferID{15: 10}))
	erasing := func(position uint64) func(*ledger.Row) {
		return func(r *ledger.Row) {
			if r.Kind == ledger.RowErase {
				erasure := ledger.TransferOf(&r.Record)
				erasure.UserData = position
				r.Record = erasure.Record()
			}
		}
	}
	for want, edit := range map[string]func(*ledger.Row){
		"row 1 is erased, but has no erasable text": erasing(1),
		"an erasure follows its text":               erasing(1 << 60),
		"both have the outcome of": func(r *ledger.Row) {
			if r.Record == pay(testPayment{id: 4, from: 3, to: 4, amount: 4})[0] {
				r.Record = pay(testPayment{id: 1, from: 3, to: 4, amount: 4})[0]
			}
		},
	} {
		from, point := b.forge(edit)
		_, err := Restore(t.Context(), Options{From: from, Point: point, To: t.TempDir(), Single: onlyServer(1)})
		require.ErrorContains(t, err, want)
	}
}

// outcomesOf returns the kinds of the rows that have an outcome of an id.
func outcomesOf(s *ledger.State, id ledger.TransferID) string {
	var kinds []string
	for _, r := range s.Rows(0, int(s.RowCount())) {
		if r.Outcome() && r.Record.ID() == id {
			kinds = append(kinds, r.Kind.String())
		}
	}
	return strings.Join(kinds, " ")
}

// endHold logs a hold of account 20 and its release.
func (b *grownBank) endHold(id ledger.TransferID) {
	b.transfer(1, ledger.Operation{ledger.Transfer{ID: id, Debit: 20, Credit: 1020, Amount: ledger.Units(3), UserData: 2e9, Kind: ledger.KindHold}.Record()})
	b.transfer(1, ledger.Operation{ledger.Transfer{ID: id, Debit: 20, Kind: ledger.KindRelease}.Record()})
}

// lastCapture returns a forced capture from account 20 to C2 that releases the rest of a hold.
func lastCapture(id byte, hold ledger.TransferID) ledger.Operation {
	op := pay(testPayment{id: id, from: 20, to: 1020, amount: 1})
	op.SetTerms(ledger.Terms{Force: true})
	return op.WithHoldLink(ledger.HoldLink{Hold: hold, ReleaseRest: true})
}

func TestUnfinishedForcedCaptureCancelsOnlyAnUnusedHold(t *testing.T) {
	b := newGrownBank(t)
	ended, missing := ledger.TransferID{15: 50}, ledger.TransferID{15: 51}
	b.endHold(ended)

	// Three captures are prepared on both clusters. Two name a hold that has never arrived.
	for _, op := range []ledger.Operation{lastCapture(10, ended), lastCapture(11, missing), lastCapture(12, missing)} {
		b.vote(1, 2, op)
		b.vote(2, 2, op)
	}
	from, point := b.forge(nil)

	// The restore commits them, and each hold's id has one outcome.
	state := restoreFirstServer(t, from, point)
	require.Equal(t, "commit", outcomesOf(state, ledger.TransferID{15: 10}))
	require.Equal(t, "hold-end", outcomesOf(state, ended))
	require.Equal(t, "tombstone", outcomesOf(state, missing))
}

func TestLostTransferReplacesItsRefusal(t *testing.T) {
	b := newGrownBank(t)
	hold := ledger.TransferID{15: 50}
	b.endHold(hold)

	// C2 has committed a capture. The survivor of C1 lacks its vote, and has cancelled its id.
	capture := lastCapture(10, hold)
	b.vote(2, 2, capture)
	b.commit(2, 2, capture, ledger.ShardFact{Shard: 1, Fact: ledger.FactYes, SignedTerm: 2, Entry: ledger.EntryID{Index: 100, Term: 2}})
	b.log(1, 2, ledger.Command{Kind: ledger.CmdCancel, Cancels: []ledger.TransferID{capture.ID()}})

	// In the new bank, the capture has only its commit, and the hold only its end.
	to := t.TempDir()
	r, err := b.restoreSurvivors(to)
	require.NoError(t, err)
	state := openRestored(t, to, r, 1).state
	require.Equal(t, "commit", outcomesOf(state, capture.ID()))
	require.Equal(t, "hold-end", outcomesOf(state, hold))
}
