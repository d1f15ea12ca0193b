package ledger

import (
	"encoding/base64"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
)

// replay records the expected statement of every account: one line for each change of the account
// in the reference.
type replay struct {
	*naive
	lines map[shard.Account][]replayLine // oldest first
}

type replayLine struct {
	id   TransferID // zero for the account's opening
	sums Sums
}

func newReplay(balance int64) *replay {
	r := &replay{naive: newNaive(1, balance), lines: map[shard.Account][]replayLine{}}
	r.note(TransferID{})
	return r
}

func (r *replay) note(id TransferID) {
	for a, w := range r.acc {
		now := Sums{
			DebitsPosted: testAmount(w.debits.String()), CreditsPosted: testAmount(w.credits.String()),
			DebitsPending: testAmount(w.out.String()), CreditsPending: testAmount(w.in.String()),
		}
		if l := r.lines[a]; len(l) == 0 || l[len(l)-1].sums != now {
			r.lines[a] = append(l, replayLine{id, now})
		}
	}
}

func testAmount(text string) Amount {
	if text == "0" {
		return Amount{}
	}
	a, err := ParseAmount(text)
	if err != nil {
		panic(err)
	}
	return a
}

// idOf returns the id of the transfer that a command concerns. Call it before applying the command.
func (r *replay) idOf(c *Command) TransferID {
	switch c.Kind {
	case CmdTransfer, CmdPrepare:
		return c.Records[0].ID()
	case CmdFinish:
		return c.Finishes[0].ID
	case CmdFinishVotes:
		if o := r.votes[c.Votes[0].First]; o != nil {
			return o.record.ID()
		}
	case CmdGenesis, CmdPoison, CmdCancel, CmdBarrier, CmdVoid, CmdRelease, CmdAllocate:
	}
	return TransferID{}
}

// statementOf reads a whole statement in pages of n lines. It formats and parses each cursor.
func statementOf(t *testing.T, s *State, a shard.Account, n int) []StatementLine {
	t.Helper()
	var all []StatementLine
	var from *Cursor
	for {
		lines, next, err := s.Statement(a, 0, from, n)
		require.NoError(t, err, "account %s, %d lines read", a, len(all))
		all = append(all, lines...)
		if next == nil {
			return all
		}
		require.Len(t, lines, n, "account %s", a)
		from, err = ParseCursor(next.String())
		require.NoError(t, err)
		require.Equal(t, *next, *from)
	}
}

// check compares every account's statement with the reference's.
func (r *replay) check(t *testing.T, s *State, n int) {
	t.Helper()
	for a, want := range r.lines {
		got := statementOf(t, s, a, n)
		require.Len(t, got, len(want), "account %s", a)
		for i := range got {
			l, w := &got[i], &want[len(want)-1-i]
			require.Equal(t, w.sums, l.After.Sums, "account %s, line %d", a, i)
			require.Equal(t, w.id, l.Row.Record.ID(), "account %s, line %d", a, i)
			require.Equal(t, i == len(got)-1, l.Opening, "account %s, line %d", a, i)
			if !l.Opening {
				require.Equal(t, TransferOf(&l.Row.Record).Debit == a, l.Debit, "account %s, line %d", a, i)
			}
		}
		now, _ := s.Account(a)
		require.Equal(t, now, got[0].After, "the newest line of account %s", a)
	}
}

// TestStatementEqualsReplay applies random commands to a shard that is often restored from
// checkpoints. Every statement must equal the one recorded from the reference.
func TestStatementEqualsReplay(t *testing.T) {
	cross, votes, aborted, restored := 0, 0, 0, 0
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 4))
		m, ref := open(1, 1000), newReplay(1000)
		pages, fresh := pagesOfCheckpoints{}, uint64(1000)
		for range 400 {
			c := drawCommand(rng.IntN)
			if rng.IntN(4) > 0 && (c.Kind == CmdTransfer || c.Kind == CmdPrepare) { // most ids are new
				fresh++
				c.Records[0].SetID(testID(fresh))
				if c.Kind == CmdPrepare {
					c.Digests[0] = DigestOf(c.Records[0])
				}
			}

			// Make most FINISH commands refer to an existing transfer.
			if c.Kind == CmdFinish && rng.IntN(8) > 0 {
				if open := m.Prepared(); len(open) > 0 {
					c.Finishes[0].ID = open[rng.IntN(len(open))]
				}
				ref.useKnownDigest(&c)
			}
			if open := m.Prepared(); c.Kind == CmdFinishVotes && rng.IntN(8) > 0 && len(open) > 0 {
				o, _ := m.Lookup(open[rng.IntN(len(open))])
				c.Votes[0].First = o.VotePos
			}

			// Apply the command to the shard and to the reference.
			id := ref.idOf(&c)
			m.do(c)
			code, o := ref.apply(&c)
			ref.note(id)
			if (c.Kind == CmdFinish || c.Kind == CmdFinishVotes) && o != nil && o.cross {
				cross++
				if o.state == Aborted {
					aborted++
				}
				if c.Kind == CmdFinishVotes && code == ResultState {
					votes++
				}
			}

			// Sometimes restore the shard from a checkpoint, or compare its statements.
			switch rng.IntN(60) {
			case 0:
				m.State = viaCheckpoint(t, m.State)
			case 1:
				f := m.Freeze()
				for !f.Step(1) {
				}
				m.State = restoreFrom(t, m.State, f.Rows, pages.take(f))
				restored++
			case 2:
				ref.check(t, m.State, 1+rng.IntN(7))
			}
		}
		ref.check(t, m.State, 1+rng.IntN(50))
	}

	// The seeds have covered each kind of finish, and many restores.
	require.GreaterOrEqual(t, cross, 400)
	require.GreaterOrEqual(t, votes, 100)
	require.GreaterOrEqual(t, aborted, 100)
	require.GreaterOrEqual(t, restored, 100)
}

func TestCursorStaysValidAfterNewTransfers(t *testing.T) {
	m := open(1, 100)
	for i := range uint64(10) {
		m.transfer(transfer{id: i + 1, from: 1, to: 2, amount: i + 1}.record())
	}
	want := statementOf(t, m.State, 1, 100)
	first, next, err := m.Statement(1, 0, nil, 4)
	require.NoError(t, err)
	require.NotNil(t, next)

	// More transfers arrive between the first page and the rest.
	for i := range uint64(5) {
		m.transfer(transfer{id: i + 100, from: 2, to: 1, amount: 3}.record())
		m.prepare(transfer{id: i + 200, from: 1, to: 11, amount: 1}.record())
	}
	rest, next, err := m.Statement(1, 0, next, 100)
	require.NoError(t, err)
	require.Nil(t, next)

	// The two pages are the statement from before those transfers.
	got := append(first, rest...)
	require.Len(t, got, len(want))
	for i := range want {
		require.Equal(t, want[i].Row, got[i].Row, "line %d", i)
		require.Equal(t, want[i].After.Sums, got[i].After.Sums, "line %d", i)
	}
}

func TestStatementRejectsInvalidCursors(t *testing.T) {
	m := open(1, 100)
	m.transfer(transfer{id: 1, from: 1, to: 2, amount: 10}.record())
	m.transfer(transfer{id: 2, from: 3, to: 4, amount: 10}.record())
	m.transfer(transfer{id: 3, from: 1, to: 2, amount: 10}.record())
	_, good, err := m.Statement(1, 0, nil, 1)
	require.NoError(t, err)
	require.NotNil(t, good)

	// A cursor that does not fit the account's history is refused.
	change := func(f func(c *Cursor)) *Cursor {
		c := *good
		f(&c)
		return &c
	}
	for _, c := range []struct {
		name string
		from *Cursor
		want error
	}{
		{"another account", change(func(c *Cursor) { c.Account = 2 }), ErrCursor},
		{"another account's row", change(func(c *Cursor) { c.Row = 3 }), ErrCursor},
		{"a row that is not there yet", change(func(c *Cursor) { c.Row = 99 }), ErrCursor},
		{"no row", change(func(c *Cursor) { c.Row = 0 }), ErrStatement},
		{"too much money", change(func(c *Cursor) { c.Sums.CreditsPosted = Units(101) }), ErrStatement},
		{"too little paid", change(func(c *Cursor) { c.Sums.DebitsPosted = Units(9) }), ErrStatement},
	} {
		lines, next, err := m.Statement(1, 0, c.from, 10)
		require.ErrorIs(t, err, c.want, c.name)
		require.Nil(t, lines, c.name)
		require.Nil(t, next, c.name)
	}

	// An account that is not on this shard has no lines, which is not an error.
	lines, next, err := m.Statement(999, 0, nil, 10)
	require.Nil(t, lines)
	require.Nil(t, next)
	require.NoError(t, err)

	// A cursor's text does not parse if it is changed or truncated.
	text := good.String()
	raw, _ := base64.RawURLEncoding.DecodeString(text)
	for i := range raw {
		bad := slices.Clone(raw)
		bad[i]++
		_, err := ParseCursor(base64.RawURLEncoding.EncodeToString(bad))
		require.ErrorIs(t, err, ErrCursor, "byte %d changed", i)
		_, err = ParseCursor(base64.RawURLEncoding.EncodeToString(raw[:i]))
		require.ErrorIs(t, err, ErrCursor, "cut to %d bytes", i)
	}
	_, err = ParseCursor("what?")
	require.ErrorIs(t, err, ErrCursor)
}

// FuzzCursor checks that every cursor that parses survives a round trip through its text.
func FuzzCursor(f *testing.F) {
	f.Add((&Cursor{Account: 7, Row: 3, Sums: Sums{CreditsPosted: MaxAmount, DebitsPending: Units(300)}}).String())
	f.Add("AQ")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := ParseCursor(text)
		if err != nil {
			return
		}
		again, err := ParseCursor(c.String())
		require.NoError(t, err, "%q", text)
		require.Equal(t, *c, *again, "%q", text)
	})
}

// Any caller with read access can forge a cursor. This one points the payee's statement at the
// release of a hold, which belongs only to the payer's statement.
func TestForgedCursor(t *testing.T) {
	m := open(1, 10)
	m.transfer(Transfer{ID: testID(1), Debit: 1, Credit: shard.World, Amount: Units(3), UserData: 1 << 31, Kind: KindHold}.Record())
	end := m.transfer(Transfer{ID: testID(1), Debit: 1, Kind: KindRelease}.Record())
	require.Equal(t, Committed, end.State)
	lines, next, err := m.Statement(shard.World, 0, &Cursor{Account: shard.World, Row: end.Row + 1}, 10)
	if err == nil && next == nil {
		require.NotEmpty(t, lines, "neither lines nor an error")
	}
}

// The bytes of the payment's text record look like a debit of 5 from account 1.
func TestAuditDoesNotCountTextAsMoney(t *testing.T) {
	m := open(1, 10)
	m.do(Command{Kind: CmdAllocate, Numbers: []uint32{0}})
	m.do(Command{Kind: CmdBarrier, Numbers: []uint32{1}})
	before, _ := m.Snapshot(1)
	text := Record{63: byte(KindText)}
	binary.LittleEndian.PutUint64(text[16:], 1)
	text[32] = 5
	require.Equal(t, Committed, m.do(Command{Kind: CmdTransfer, Records: Link(transfer{id: 1, from: 1, to: 2, amount: 1}.record(), text)}).State)
	after, _ := m.Snapshot(1)
	wantBig(t, before.Totals[0].Customers, after.Totals[0].Customers)
}
