package restore

import (
	"fmt"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
)

// commitOn commits an operation on one cluster, with a vote of the other that was never cast.
func (b *grownBank) commitOn(s, other shard.ID, op ledger.Operation) {
	yes := b.vote(s, 2, op)
	yes.Shard = other
	b.commit(s, 2, op, yes)
}

func (b *grownBank) transfer(s shard.ID, op ledger.Operation) {
	b.log(s, 2, ledger.Command{Kind: ledger.CmdTransfer, Records: op})
}

// forge writes a backup without totals of the bank's logs. edit, unless nil, may change any row.
func (b *grownBank) forge(edit func(*ledger.Row)) (backup.Store, *backup.Point) {
	l, err := OpenSurvivors([]string{b.whole(1), b.whole(2), b.whole(3)}, b.grown)
	require.NoError(b.t, err)
	defer l.Close()
	store, ctx := backup.Dir(b.t.TempDir()), b.t.Context()
	p := &backup.Point{Bank: l.Bank(), Cut: 1, Configuration: config.Format(b.grown)}
	for i, h := range l.histories {
		s := backup.Shard{Shard: int(h.Shard), Rows: h.Rows, Parent: int(b.grown.Clusters[i].Parent), Inherited: h.State.FirstOwnRow()}
		var raw []byte
		for _, row := range h.State.Rows(s.Inherited, int(s.Rows-s.Inherited)) {
			if edit != nil {
				edit(&row)
			}
			raw = append(raw, make([]byte, ledger.RowSize)...)
			row.Encode(raw[len(raw)-ledger.RowSize:])
		}
		w := backup.NewWriter(store, p.Bank, s.Shard, s.Inherited)
		require.NoError(b.t, w.Write(ctx, raw))
		require.NoError(b.t, w.Close(ctx))
		p.Shards = append(p.Shards, s)
	}
	return store, p
}

func TestOneSidedTransfersAreNamed(t *testing.T) {
	for name, c := range map[string]struct {
		story func(*grownBank)
		want  string // empty: the backup is sound
	}{
		"still prepared on the other cluster": {story: func(b *grownBank) {
			b.vote(2, 2, pay(testPayment{id: 8, from: 10, to: 1010, amount: 1}))
			b.commitOn(1, 2, pay(testPayment{id: 8, from: 10, to: 1010, amount: 1}))
		}},
		"prepared on one cluster only": {story: func(b *grownBank) { b.vote(2, 2, pay(testPayment{id: 8, from: 10, to: 1010, amount: 1})) }},
		"between parent and child": {
			func(b *grownBank) { b.commitOn(3, 1, pay(testPayment{id: 8, from: 10, to: 910, amount: 1})) }, `on C3 (row`,
		},
		"the totals balance": {func(b *grownBank) {
			b.commitOn(1, 2, pay(testPayment{id: 8, from: 10, to: 1010, amount: 1}))
			b.commitOn(2, 3, pay(testPayment{id: 9, from: 910, to: 1011, amount: 1}))
		}, "but not on C"},
		"another payee under the same id": {func(b *grownBank) {
			b.commitOn(1, 2, pay(testPayment{id: 8, from: 10, to: 1010, amount: 1}))
			b.commitOn(2, 1, pay(testPayment{id: 8, from: 10, to: 1011, amount: 1}))
		}, "but not on C"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newGrownBank(t)
			c.story(b)
			store, p := b.forge(nil)
			w, err := Inspect(t.Context(), store, p, nil)
			if c.want == "" {
				require.NoError(t, err)
				require.Zero(t, w.Count)
				return
			}

			// Both the inspection and a restore fail, and name the transfer.
			_, restoring := Restore(t.Context(), Options{From: store, Point: p, To: filepath.Join(t.TempDir(), "new")})
			for _, err := range []error{err, restoring} {
				text := fmt.Sprint(err)
				require.Contains(t, text, c.want)
				require.Contains(t, text, ledger.TransferID{15: 8}.String())
			}
		})
	}
}

func TestWarningsStopNothing(t *testing.T) {
	b := newGrownBank(t)
	b.transfer(2, pay(testPayment{id: 4, from: 1020, to: 1021, amount: 1})) // C1 has used this id
	payments := []ledger.Operation{pay(testPayment{id: 10, from: 20, to: 21, amount: 5}), pay(testPayment{id: 11, from: 22, to: 23, amount: 5})}
	for i, payment := range payments {
		refund, _ := ledger.NewRefund(ledger.TransferID{15: 20 + byte(i)}, payment, []ledger.Amount{ledger.Units(5)})
		b.transfer(1, payment)
		b.transfer(1, refund)
	}

	// Forge the second payment to be smaller than its refund.
	store, p := b.forge(func(r *ledger.Row) {
		if r.Record == payments[1][0] {
			r.Record = pay(testPayment{id: 11, from: 22, to: 23, amount: 3})[0]
		}
	})

	// The inspection warns of that refund, and of the reused id.
	got, err := Inspect(t.Context(), store, p, nil)
	require.NoError(t, err)
	require.Equal(t, 2, got.Count)
	require.Equal(t, ExcessRefund, got.List[0].Kind)
	require.Equal(t, payments[1].ID().String(), got.List[0].ID)
	require.Contains(t, got.List[0].Message, "paid 3 minor units, and 5")
	require.Equal(t, ReusedID, got.List[1].Kind)
	require.Equal(t, (ledger.TransferID{15: 4}).String(), got.List[1].ID)

	// With partitions of any size, it finds the same, and reads no more rows than a replay.
	verifying, verified := openCounting(t, store, p)
	require.NoError(t, verifying.verify())
	for _, rowsPerPartition := range []uint64{1, 10, partitionRows} {
		inspecting, read := openCounting(t, store, p)
		w, err := inspecting.inspect(t.Context(), rowsPerPartition)
		which := fmt.Sprintf("with %d rows per partition", rowsPerPartition)
		require.NoError(t, err, which)
		require.Equal(t, got.List, w.List, which)
		require.Equal(t, verified.Load(), read.Load(), which)
	}

	// The backup can still be restored.
	_, err = Restore(t.Context(), Options{From: store, Point: p, To: filepath.Join(t.TempDir(), "new")})
	require.NoError(t, err)
}

func TestReusedIDOfATransferThatAnEndingCommits(t *testing.T) {
	b := newGrownBank(t)
	b.vote(1, 2, pay(testPayment{id: 8, from: 10, to: 1010, amount: 1}))
	b.vote(2, 2, pay(testPayment{id: 8, from: 10, to: 1010, amount: 1}))
	b.transfer(3, pay(testPayment{id: 8, from: 910, to: 911, amount: 1}))
	store, p := b.forge(nil)
	w, err := Inspect(t.Context(), store, p, nil)
	want := fmt.Sprintf("2 transfers: C1 row %d, C3 row", p.Shards[0].Rows)
	require.NoError(t, err)
	require.Equal(t, 1, w.Count)
	require.Contains(t, w.List[0].Message, want)
}

// openCounting opens a backup, and counts the rows that are read from it.
func openCounting(t *testing.T, store backup.Store, p *backup.Point) (*books, *atomic.Uint64) {
	b, err := open(t.Context(), store, p, nil)
	require.NoError(t, err)
	var read atomic.Uint64
	rows := b.rows
	b.rows = func(shard int, from, to uint64, each func([]byte) error) error {
		read.Add(to - from)
		return rows(shard, from, to, each)
	}
	return b, &read
}

// wantSound checks the histories of a restored bank as if they were a backup of it.
func wantSound(t *testing.T, dir string, r Restored) {
	t.Helper()
	var paths []string
	for _, c := range r.Topology.Clusters {
		paths = append(paths, filepath.Join(dir, c.Servers[0].ID.String()))
	}
	l, err := OpenSurvivors(paths, r.Topology)
	require.NoError(t, err)
	defer l.Close()
	l.books.rows, l.books.ofBackup = l.rows, true
	w, err := l.books.inspect(t.Context(), partitionRows)
	require.NoError(t, err)
	require.Zero(t, w.Count)
}
