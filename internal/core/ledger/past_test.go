package ledger

import (
	"errors"
	"math"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// dated is a payment to account 1 with the date that it must have.
type dated struct {
	dateNs, amount int64
}

// lateCommits returns a shard on which account 1 is paid locally and from another shard. All votes
// stay prepared until the end, and finish in a random order, so their rows are far from their dates.
func lateCommits(votes int) (m *machine, want []dated) {
	m, rng := open(1, 1000), rand.New(rand.NewPCG(1, uint64(votes)))
	m.do(Command{Kind: CmdChange, Changes: []Change{RaiseLevel(Level)}})
	var prepared []Record
	voteNs := map[TransferID]int64{}
	for i := range uint64(votes) {
		r := transfer{id: 2*i + 1, from: 11, to: 1, amount: 10 + i}.record()
		m.prepare(r)
		prepared, voteNs[r.ID()] = append(prepared, r), m.BookNs()
		m.transfer(transfer{id: 2*i + 2, from: 2, to: 1, amount: 1}.record())
		want = append(want, dated{m.BookNs(), 1})
	}
	rng.Shuffle(votes, func(i, j int) { prepared[i], prepared[j] = prepared[j], prepared[i] })
	for _, r := range prepared {
		otherNs := voteNs[r.ID()] + rng.Int64N(7) - 2
		m.finish(r, true, ShardFact{Shard: 2, Fact: FactYes, TimeNs: otherNs})
		want = append(want, dated{max(otherNs, voteNs[r.ID()]), int64(r.amount().Lo)})
	}
	slices.SortStableFunc(want, func(a, b dated) int { return int(a.dateNs - b.dateNs) })
	return m, want
}

func balanceAt(payments []dated, atNs int64) *big.Int {
	sum := int64(1000)
	for _, p := range payments {
		if p.dateNs <= atNs {
			sum += p.amount
		}
	}
	return big.NewInt(sum)
}

// rewound returns the state of accounts a and 2 at the past time atNs. Between requests it formats
// and parses the cursor, so the cursor's text must hold all the progress.
func rewound(t *testing.T, s *State, a shard.Account, atNs int64) []PastAccount {
	t.Helper()
	for w := s.Rewind([]shard.Account{a, 2}); ; {
		rows, done, err := s.Archive().Rewind(w, atNs, 50, nil)
		require.NoError(t, err)
		if done {
			return s.PastAccounts(w, rows)
		}
		w, err = ParseRewind(w.String())
		require.NoError(t, err)
	}
}

// readPeriod returns the posted lines of account 1, oldest first, and the statement's last page.
func readPeriod(t *testing.T, s *State, q Period) (got []dated, page PeriodPage) {
	t.Helper()
	for cursor := ""; ; cursor = page.Next.String() {
		from, err := s.PeriodCursor(1, 0, cursor)
		require.NoError(t, err, "%+v", q)
		page, err = s.Archive().Period(from, q)
		require.NoError(t, err, "%+v", q)
		require.LessOrEqual(t, len(cursor), 1000, "%+v", q)
		require.LessOrEqual(t, len(page.Lines), q.Lines, "%+v", q)
		for _, l := range page.Lines {
			if l.Row.State == Committed && !l.Opening {
				got = append(got, dated{l.Row.DateNs(), int64(l.Amount.Lo)})
			}
		}
		if page.Next == nil {
			slices.Reverse(got)
			return got, page
		}
	}
}

func TestPastBalancesCountCommitsThatFinishedLater(t *testing.T) {
	m, want := lateCommits(20)
	require.Empty(t, rewound(t, m.State, 1, 0), "before the shard was opened")
	for atNs := int64(1); atNs <= m.BookNs(); atNs++ {
		wantBig(t, balanceAt(want, atNs), rewound(t, m.State, 1, atNs)[0].Balance(), "at %d", atNs)
	}
}

func TestPeriodsAreSortedByDateAcrossPages(t *testing.T) {
	// In the second case, more commits wait to be listed than a cursor can hold (maxWaiting).
	for _, votes := range []int{5, 3 * maxWaiting} {
		m, all := lateCommits(votes)
		for _, q := range []Period{
			{FromNs: 2, ToNs: math.MaxInt64, Lines: 7, Budget: 1},
			{FromNs: 2, ToNs: math.MaxInt64, Lines: 256, Budget: 1 << 20},
			{FromNs: 6, ToNs: 11, Lines: 1, Budget: 1},
			{FromNs: int64(votes), ToNs: int64(2 * votes), Lines: 50, Budget: 30},
			{FromNs: 1 << 40, ToNs: 1 << 41, Lines: 1, Budget: 1},
		} {
			want := slices.DeleteFunc(slices.Clone(all), func(p dated) bool { return p.dateNs < q.FromNs || p.dateNs >= q.ToNs })
			got, last := readPeriod(t, m.State, q)
			wantList(t, want, got, "%d votes, %+v", votes, q)
			opening, closing := balanceAt(all, q.FromNs-1), balanceAt(all, q.ToNs-1)
			wantBig(t, opening, last.Opening, "%d votes, %+v", votes, q)
			wantBig(t, closing, last.Closing, "%d votes, %+v", votes, q)
		}
	}
}

// If a shard has lost its side of a committed transfer, a restore writes that side again, with a
// vote that is later than the commit time. Past balances and statements must still show the
// transfer at its commit time.
func TestPastOfALostSide(t *testing.T) {
	m := open(1, 1000)

	// The shard has a payment at time 50, and has lost one that committed at time 20.
	m.next = 50
	m.index = 49
	m.transfer(transfer{id: 1, from: 2, to: 1, amount: 1}.record())
	p := NewReplay(New(1), *m.Genesis())
	p.SetLost([]Lost{{Operation: Operation{transfer{id: 2, from: 11, to: 1, amount: 7}.record()}, CommitNs: 20}})
	for _, row := range m.Rows(0, 2) {
		require.NoError(t, p.Add([]Row{row}))
	}
	require.NoError(t, p.End(1, nil))

	// Each counts from its own commit time.
	want := []dated{{20, 7}, {50, 1}}
	for _, atNs := range []int64{19, 20, 49, 50} {
		got := rewound(t, p.State(), 1, atNs)[0]
		wantBig(t, balanceAt(want, atNs), got.Balance(), "at %d", atNs)
		require.Zero(t, got.CreditsPending, "at %d", atNs)
	}
	got, _ := readPeriod(t, p.State(), Period{ToNs: 100, Lines: 1, Budget: 1})
	require.Equal(t, want, got)
}

// FuzzPastCursors checks that a cursor with a valid checksum and any content causes no panic.
func FuzzPastCursors(f *testing.F) {
	m, _ := lateCommits(5)
	start, _ := m.PeriodCursor(1, 0, "")
	page, _ := m.Archive().Period(start, Period{ToNs: 100, Lines: 2, Budget: 100})
	f.Add(openCursor(page.Next.String()[len(periodPrefix):]).Rest())
	f.Add(openCursor(m.Rewind([]shard.Account{1, shard.World}).String()).Rest())
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, content []byte) {
		text := sealCursor(content)
		w, err := ParseRewind(text)
		if err == nil {
			_, _, err = m.Archive().Rewind(w, 3, 100, nil)
			m.PastAccounts(w, 2)
		}
		from, periodErr := m.PeriodCursor(1, 0, periodPrefix+text)
		if periodErr == nil {
			_, periodErr = m.Archive().Period(from, Period{ToNs: 100, Lines: 9, Budget: 100})
		}
		for _, err := range []error{err, periodErr} {
			if err != nil && !errors.Is(err, ErrCursor) {
				require.ErrorIs(t, err, ErrStatement)
			}
		}
	})
}
