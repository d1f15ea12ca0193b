package restore

import (
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/backup"
)

func TestClaimsOfABackupAreChecked(t *testing.T) {
	b := newGrownBank(t)
	b.log(2, 2, ledger.Command{Kind: ledger.CmdBarrier, Numbers: []uint32{5}})
	b.log(2, 2, ledger.Command{Kind: ledger.CmdVoid, Numbers: []uint32{5}})
	b.transfer(2, pay(testPayment{id: 8, from: 1010, to: 1011, amount: 1}))
	store, honest := b.forge(nil)
	honest.Cut = 6
	rows := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	dated := func(taken, book time.Time) func(*backup.Point) {
		return func(p *backup.Point) { p.Time, p.Shards[1].BookNs = taken, book.UnixNano() }
	}
	const sound = "[] <nil>"
	for name, c := range map[string]struct {
		edit func(*backup.Point)
		want string
	}{
		"within a day of the rows": {dated(rows.AddDate(-1, 0, 0), rows.Add(23*time.Hour)), sound},
		"an idle bank":             {dated(time.Now(), time.Now()), sound},
		"over a day ahead":         {dated(rows, rows.Add(25*time.Hour)), "book_time"},
		"both times in the future": {dated(rows.AddDate(90, 0, 0), rows.AddDate(90, 0, 0)), "book_time"},
		"a used cut":               {func(p *backup.Point) { p.Cut = 5 }, "C2 has rows from after cut 5"},
		"the last cut":             {func(p *backup.Point) { p.Cut = math.MaxUint32 }, "run out of audit numbers"},
		"impossible decimals":      {func(p *backup.Point) { p.Decimals = map[string]int{"EUR": 99} }, "decimal places are damaged"},
		"other decimals":           {func(p *backup.Point) { p.Decimals = map[string]int{"EUR": 0} }, "records 0 decimal places for EUR"},
	} {
		p := *honest
		p.Shards = slices.Clone(p.Shards)
		c.edit(&p)
		w, err := Inspect(t.Context(), store, &p, nil)
		require.Contains(t, fmt.Sprint(w.List, err), c.want, name)
	}
}

func TestOperatorKeepsOrDropsABookTimeThatIsFarAhead(t *testing.T) {
	b := newGrownBank(t)
	store, p := b.forge(nil)
	p.Shards[0].BookNs = time.Date(2030, 2, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	_, err := Restore(t.Context(), Options{From: store, Point: p, To: t.TempDir()})
	require.ErrorAs(t, err, &InputError{}, "without a choice")
	for choice, year := range map[BookTimeChoice]int{KeepBookTime: 2030, DropBookTime: 2026} {
		to := t.TempDir()
		_, err := Restore(t.Context(), Options{From: store, Point: p, To: to, BookTime: choice})
		require.NoError(t, err)
		l, err := OpenSurvivors([]string{filepath.Join(to, "1"), filepath.Join(to, "2"), filepath.Join(to, "3")}, b.grown)
		require.NoError(t, err)
		defer l.Close()
		for _, h := range l.histories {
			require.Equal(t, year, time.Unix(0, h.State.BookNs()).UTC().Year(), "%s", choice)
		}
	}
}
