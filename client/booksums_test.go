package client

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/replica"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/sumstore"
	"raftbank/lab/fixtures/skip"
)

// TestCachedSumsEqualTheFullScan asks each shard for random reports and past balances while its
// history grows, with one cache and one store throughout, and compares them with scans of every row.
func TestCachedSumsEqualTheFullScan(t *testing.T) {
	skip.Slow(t)
	for seed := range uint64(2) {
		withBooks(t, func(t *testing.T, n *network, c *Client) {
			m := &booksModel{t: t, n: n, c: c, random: rand.New(rand.NewPCG(seed, 2)), now: booksStart}
			m.open()
			accounts := ok[[]Account](t)(c.FindAll(t.Context(), m.names...))
			views := map[*ledger.State]*view.View{}
			compare := func(stage string, stateOf func(shard.ID) *ledger.State) {
				n.mu.Lock()
				defer n.mu.Unlock()
				for _, s := range n.bank.Topology.Map().Shards() {
					state := stateOf(s)
					if views[state] == nil {
						store := sumstore.New(vfs.NewMem(), "/", datadir.Identity{})
						views[state] = &view.View{State: state, Sums: view.NewSumCache(), SumStore: store, ScanBudget: []int{13, 70}[seed]}
					}
					k := sumsCheck{m, *views[state]}
					k.compare(fmt.Sprintf("seed %d, %s after %s", seed, s, stage), accounts)
				}
			}
			m.pay(70)
			compare("payments", n.bank.State)
			ok[Erased](t)(c.Erase(t.Context(), Erasure{Account: accounts[3]}))
			m.pay(20)
			compare("an erasure", n.bank.State)
			n.set(func() { n.bank.Split(shard.ID(1 + seed)) })
			n.set(func() { commitUntimed(t, n.bank.State(1)) })
			m.pay(40)
			compare("a split", n.bank.State)
			compare("a restore", func(s shard.ID) *ledger.State { return restoredState(t, n.bank.State(s)) })
		})
	}
}

// commitUntimed posts a transfer from the second shard without a commit time, as version 0.2.0 did.
func commitUntimed(t *testing.T, s *ledger.State) {
	here, _ := s.Table().Range(s.Shard())
	there, _ := s.Table().Range(2)
	op := ledger.Operation{ledger.Transfer{ID: ledger.TransferID{9}, Debit: there.First, Credit: here.First, Amount: ledger.Units(3)}.Record()}
	facts := []ledger.ShardFact{{Shard: 2, Fact: ledger.FactYes}}
	index, _ := s.Applied()
	results := s.Apply(index+1, 1, &ledger.Entry{Commands: []ledger.Command{
		{Kind: ledger.CmdPrepare, Version: s.Version(), Records: op, Digests: []ledger.Digest{op.Digest()}},
		{Kind: ledger.CmdFinish, Version: s.Version(), Finishes: []ledger.Finish{{ID: op[0].ID(), Digest: op.Digest(), Commit: true, Facts: facts}}},
	}})
	assert.Equal(t, ledger.Committed, results[1].State)
}

// restoredState replays a shard's rows as a restore does, and commits what is prepared.
func restoredState(t *testing.T, old *ledger.State) *ledger.State {
	genesis := *old.Genesis()
	genesis.Shard, genesis.Map = old.Shard(), old.Table()
	replay := ledger.NewReplay(ledger.New(old.Shard()), genesis)
	for rows := old.Rows(0, int(old.RowCount())); len(rows) > 0; {
		n := 1
		for n < len(rows) && rows[n].Continuation {
			n++
		}
		require.NoError(t, replay.Add(rows[:n]))
		rows = rows[n:]
	}
	var endings []ledger.Ending
	for _, vote := range replay.Votes() {
		endings = append(endings, ledger.Ending{ID: vote.ID, Commit: true, Epoch: vote.Epoch, CommitNs: vote.TimeNs})
	}
	require.NoError(t, replay.End(1000, endings))
	replay.State().SetMarks(old.Marks())
	return replay.State()
}

// sumsCheck queries one shard through its cache.
type sumsCheck struct {
	*booksModel
	cached view.View
}

func (k *sumsCheck) compare(stage string, accounts []Account) {
	s := k.cached.State
	plain := &view.View{State: s}
	// The offset changes in the middle of a block, and is not a multiple of 15 minutes.
	calendars := []ledger.Calendar{nil, {{Seconds: 20700}}, {{Seconds: 20700}, {SinceNs: k.someTime(), Seconds: -40001}}}
	for range 20 {
		q := serverapi.ReportQuery{End: s.RowCount() - k.random.Uint64N(20),
			Calendar: calendars[k.random.IntN(len(calendars))],
			Patterns: []shard.Grouping{nil, {"*:wallet", "user-1*"}, {"user-1*", "*:wallet"}}[k.random.IntN(3)],
			KnownNs:  max(k.someTime(), k.someTime())}
		q.From = q.Calendar.DayOf(max(k.someTime(), booksStart.UnixNano())) - ledger.Day(k.random.IntN(4))
		q.To = q.From + ledger.Day(k.random.IntN(5))

		// The cached sums agree with a scan of all rows, for each kind of query.
		require.Equal(k.t, scannedTrial(s, &q), k.trial(q), "%s: %+v", stage, q)
		some := []shard.Account{shard.Fees, shard.Account(accounts[k.random.IntN(len(accounts))])}
		require.Equal(k.t, k.past(plain, some, q.KnownNs), k.past(&k.cached, some, q.KnownNs), "%s: %+v", stage, q)
		for _, a := range some {
			require.Equal(k.t, scannedBalance(s, a, &q.Span), k.dated(a, q), "%s: %+v", stage, q)
			require.Equal(k.t, k.period(plain, a, q.KnownNs), k.period(&k.cached, a, q.KnownNs), "%s: %+v", stage, q)
		}
		if q.Patterns == nil {
			k.compareUsersOfDefaultSums(stage, q)
		}
	}
}

// compareUsersOfDefaultSums checks the other reports that use the sums which q has stored.
func (k *sumsCheck) compareUsersOfDefaultSums(stage string, q serverapi.ReportQuery) {
	s := k.cached.State
	q.Patterns = shard.Grouping{"*"}
	require.Equal(k.t, scannedTrial(s, &q), k.trial(q), "%s: %+v", stage, q)

	// The journal of a single day skips the most blocks.
	for day := q.Calendar.DayOf(booksStart.UnixNano()); day <= q.Calendar.DayOf(q.KnownNs); day++ {
		q.From = day
		q.To = day
		require.Equal(k.t, k.journal(&view.View{State: s}, q), k.journal(&k.cached, q), "%s: %+v", stage, q)
	}
}

// journal returns the lines of all pages of a journal.
func (k *sumsCheck) journal(v *view.View, q serverapi.ReportQuery) (lines []serverapi.JournalLine) {
	q.Limit = 3
	for more := true; more; more = q.Row != 0 {
		page := scanPage(k.t, v, query.Journal.With(query.ReportArgs{Query: query.Encode(q)}))
		lines = append(lines, page.Lines...)
		q.Row = page.Next
	}
	return lines
}

// someTime returns a final time at the date of a row, or next to it.
func (k *sumsCheck) someTime() int64 {
	s := k.cached.State
	row := s.Rows(k.random.Uint64N(s.RowCount()), 1)[0]
	return min(row.DateNs()+k.random.Int64N(3), s.FinalBeforeNs()) - 1
}

func scanPage[T any](t *testing.T, v *view.View, request query.Request[T]) T {
	scan := ok[any](t)(replica.HandleQuery(v, request.Message(wire.Header{}, false))).(*view.Scan)
	scan.Run(v.State.Archive())
	return ok[T](t)(view.Decode[T](view.Encode(ok[any](t)(scan.Answer(v)))))
}

// trial returns the opening balance, debits and credits of each line of a trial balance.
func (k *sumsCheck) trial(q serverapi.ReportQuery) map[serverapi.TrialKey][3]int64 {
	lines := map[serverapi.TrialKey][3]int64{}
	for more := true; more; more = q.Row != 0 {
		page := scanPage(k.t, &k.cached, query.TrialBalance.With(query.ReportArgs{Query: query.Encode(q)}))
		for _, s := range page.Sums {
			l := lines[s.TrialKey]
			lines[s.TrialKey] = [3]int64{l[0] + s.Opening.Int64(), l[1] + s.Debits.Int64(), l[2] + s.Credits.Int64()}
		}
		q.Row = page.Next
	}
	return lines
}

// scannedTrial is the reference for trial.
func scannedTrial(s *ledger.State, q *serverapi.ReportQuery) map[serverapi.TrialKey][3]int64 {
	lines := map[serverapi.TrialKey][3]int64{}
	a := s.Archive()
	a.Payments(ledger.RowRange{To: q.End}, func(b *ledger.Booked) bool {
		day := q.DayOf(b)
		for _, side := range a.Sides(nil, b) {
			if q.After(b, day) || side.Amount.IsZero() {
				continue
			}
			key := serverapi.TrialKey{Account: side.Account, Currency: side.Currency}
			if !side.Account.OfBank() {
				key.Account, key.Group = 0, shard.GroupName(q.Patterns.Key(s.NameOf(side.Account)))
			}
			lines[key] = withSide(lines[key], side, day >= q.From)
			if b.Untimed {
				transit := serverapi.TrialKey{Currency: side.Currency}
				side.Debit = !side.Debit
				lines[transit] = withSide(lines[transit], side, day >= q.From)
			}
		}
		return true
	})
	return lines
}

// withSide adds a side to the net debit outside a period, or to the debits or the credits in it.
func withSide(sums [3]int64, side ledger.Side, during bool) [3]int64 {
	switch amount := int64(side.Amount.Lo); {
	case during && side.Debit:
		sums[1] += amount
	case during:
		sums[2] += amount
	case side.Debit:
		sums[0] += amount
	default:
		sums[0] -= amount
	}
	return sums
}

// dated returns an account's net debit after a span, and its debits and credits in it.
func (k *sumsCheck) dated(a shard.Account, q serverapi.ReportQuery) (sums [3]int64) {
	args := query.DatedArgs{Account: a, Currency: shard.CurrencyOf(Currency("EUR"))}
	for more := true; more; more = q.Row != 0 {
		args.Query = query.Encode(q)
		page := scanPage(k.t, &k.cached, query.Dated.With(args))
		sums = [3]int64{sums[0] - page.Later.Int64(), sums[1] + page.Debits.Int64(), sums[2] + page.Credits.Int64()}
		q.Row = page.Next
	}
	return sums
}

// scannedBalance is the reference for dated.
func scannedBalance(s *ledger.State, account shard.Account, span *ledger.Span) (sums [3]int64) {
	a := s.Archive()
	a.Payments(ledger.RowRange{To: a.Len()}, func(b *ledger.Booked) bool {
		later := span.After(b, span.DayOf(b))
		for _, side := range a.Sides(nil, b) {
			if side.Account == account && side.Currency.String() == "EUR" && (later || span.DayOf(b) >= span.From) {
				sums = withSide(sums, side, !later)
			}
		}
		return true
	})
	return sums
}

// past returns some accounts as they were at a time, in JSON.
func (k *sumsCheck) past(v *view.View, accounts []shard.Account, atNs int64) string {
	args := query.PastAccountsArgs{Accounts: accounts, AtNs: atNs}
	for {
		page := scanPage(k.t, v, query.PastAccounts.With(args))
		if page.Next == "" {
			return string(view.Encode(page))
		}
		args.Cursor = page.Next
	}
}

// period returns the newest lines before a time, or nil if the shard does not have the account.
func (k *sumsCheck) period(v *view.View, a shard.Account, toNs int64) (lines []HistoryLine) {
	const wanted = 3
	args := query.PeriodArgs{Account: a, Currency: shard.CurrencyOf(Currency("EUR")), Period: query.Interval{ToNs: toNs}}
	if _, has := v.State.Share(a, args.Currency); !has {
		return nil
	}
	for more := true; more; more = args.Cursor != "" && len(lines) < wanted {
		args.Limit = uint32(wanted - len(lines))
		page := scanPage(k.t, v, query.Period.With(args))
		lines = append(lines, page.Lines...)
		args.Cursor = page.Next
	}
	return lines
}
