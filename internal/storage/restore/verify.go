package restore

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"math/big"
	"slices"
	"sync"
	"sync/atomic"

	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/backup"
)

// Progress is called now and then with the rows that are worked out, and how many there are. It may come from several goroutines.
type Progress func(done, of uint64)

// source gives rows of a cluster, as backup.Rows.Read does.
type source func(shard int, from, to uint64, each func(raw []byte) error) error

// until is a source that ends with a context.
func until(ctx context.Context, rows source) source {
	return func(shard int, from, to uint64, each func(raw []byte) error) error {
		return rows(shard, from, to, func(raw []byte) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return each(raw)
		})
	}
}

// books are the rows of all clusters up to one moment, and what they say.
type books struct {
	rows     source
	point    *backup.Point
	topology *shard.Topology
	// ofBackup says that the histories end at one cut. Data directories do not, and have other checks.
	ofBackup bool
	// lost are what clusters have lost of transfers that others have committed.
	lost map[shard.ID][]ledger.Lost
	// endings say for each shard how what was prepared ends.
	endings map[shard.ID][]ledger.Ending
	ended   map[shard.ID][]ledger.Operation // what the endings commit; only of a backup
	last    uint64                          // highest account number of any series
	newest  int64                           // Unix nanoseconds of the newest row: no single clock can move it
	bookNs  int64                           // the latest book time of any cluster
	marks   ledger.Marks
	chart   *ledger.Chart // the longest lists of any cluster
	// shared has, for each cluster, the rows that the old bank is known to have had as they are here.
	// It is nil in a migration, which renumbers the rows.
	shared     []uint64
	currencies []shard.Currency // that have accounts, in no order
	chosen     Choices
	single     *Single          // nil: all servers are written
	decimals   []shard.Decimals // that the new bank records
	overdue    overdueHolds

	// onCommit, unless it is nil, gets each committed transfer of the bank once. The clusters call it
	// concurrently.
	onCommit func(*commit)

	progress Progress
	done     atomic.Uint64
	of       uint64
}

// Verify works out every balance of a backup from the rows that led to it, and compares the totals with those that the audit has proven. It needs about
// as much memory as a server of each cluster. It also checks that every transfer is committed on all of its
// clusters or on none.
// Errors: say what is damaged, missing or wrong; the end of ctx.
func Verify(ctx context.Context, store backup.Store, p *backup.Point, progress Progress) error {
	b, err := open(ctx, store, p, progress)
	if err != nil {
		return err
	}
	return b.work()
}

// Inspect is Verify, and looks for warnings in the same pass over the rows.
// Errors: those of Verify; ErrTemporaryFiles.
func Inspect(ctx context.Context, store backup.Store, p *backup.Point, progress Progress) (Warnings, error) {
	b, err := open(ctx, store, p, progress)
	if err != nil {
		return Warnings{}, err
	}
	return b.inspect(ctx, partitionRows)
}

func open(ctx context.Context, store backup.Store, p *backup.Point, progress Progress) (*books, error) {
	t, _, err := config.Parse([]byte(p.Configuration), "configuration of backup "+p.Name())
	if err != nil {
		return nil, err
	}
	if !slices.EqualFunc(t.Clusters, p.Shards, func(c shard.Cluster, s backup.Shard) bool {
		return int(c.Shard) == s.Shard && int(c.Parent) == s.Parent
	}) {
		return nil, fmt.Errorf("backup %s is damaged: its clusters differ from those of its configuration", p.Name())
	}
	rows, err := backup.ListRows(ctx, store)
	if err != nil {
		return nil, err
	}
	b := &books{point: p, topology: t, ofBackup: true, progress: progress, rows: until(ctx, func(shard int, from, to uint64, each func(raw []byte) error) error {
		return rows.Read(ctx, p, backup.Range{Shard: shard, From: from, To: to}, each)
	})}
	for _, s := range p.Shards {
		b.shared = append(b.shared, s.Rows)
	}
	return b, nil
}

// work works out every balance, and how ends what was prepared.
func (b *books) work() error {
	p := b.point
	for _, s := range p.Shards {
		b.of += s.Rows
	}
	replays, votes := make([]*ledger.Replay, len(p.Shards)), map[shard.ID][]ledger.Vote{}
	committedBy, seed := make([]*sides, len(p.Shards)), maphash.MakeSeed()
	if err := each(len(p.Shards), func(i int) (err error) {
		replays[i] = ledger.NewReplay(nil, b.genesis(&p.Shards[i], [16]byte{}, nil))
		committedBy[i] = newSides(seed)
		return b.replay(replays[i], &p.Shards[i], b.recorder(&p.Shards[i], committedBy[i]))
	}); err != nil {
		return err
	}
	for i := range p.Shards {
		if recorded := replays[i].State().BankAccounts(); len(recorded) > 0 {
			if err := shard.CompareBankAccounts(b.topology.BankAccounts, recorded); err != nil {
				return fmt.Errorf("%s: %w", shard.ID(p.Shards[i].Shard), err)
			}
		}
		votes[shard.ID(p.Shards[i].Shard)] = replays[i].Votes()
		b.last, b.newest = max(b.last, replays[i].State().LastNumber()), max(b.newest, replays[i].State().TimeNs())
		b.bookNs = max(b.bookNs, b.newest, p.Shards[i].BookNs)
	}
	b.chart = ledger.LongestChart(replays)
	committed, err := b.committed(votes)
	if err != nil {
		return err
	}
	b.endings = ledger.Endings(votes, func(s shard.ID, id ledger.TransferID) (ledger.Commit, bool) {
		c, ok := committed[s][id]
		return c, ok
	})
	if b.ofBackup { // before the totals, which cannot say which transfer is wrong
		if err := b.checkClaims(replays); err != nil {
			return err
		}
		if err := b.checkSides(replays, committedBy); err != nil {
			return err
		}
	}
	sums := map[shard.Currency]*big.Int{}
	for i := range p.Shards {
		if err := b.end(replays[i], &p.Shards[i]); err != nil {
			return err
		}
		b.overdue.add(replays[i].State())
		for _, t := range replays[i].State().Totals() {
			if sums[t.Currency] == nil {
				sums[t.Currency], b.currencies = new(big.Int), append(b.currencies, t.Currency)
			}
			sums[t.Currency].Add(sums[t.Currency], t.Customers.Add(t.Customers, t.Bank))
		}
	}
	for currency, sum := range sums { // order does not show: any one is told
		if sum.Sign() != 0 {
			return fmt.Errorf("the balances of all accounts in %q add up to %s instead of 0", currency, sum)
		}
	}
	return nil
}

// each runs f for 0 to n-1, all at once, and returns the first error.
func each(n int, f func(i int) error) error {
	errs := make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { errs[i] = f(i) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

// genesis says how a cluster was opened, but for the bank.
func (b *books) genesis(s *backup.Shard, bank [16]byte, members []uint64) ledger.Genesis {
	return ledger.Genesis{
		Bank: bank, Members: members, Shard: shard.ID(s.Shard), Map: b.topology.Map(), OpeningBalance: b.topology.OpeningBalance,
		Currency: b.topology.Currency, BankAccounts: len(b.topology.BankNames()),
	}
}

// replay carries out the rows of a cluster. commits, unless it is nil, sees those that are valid.
func (b *books) replay(r *ledger.Replay, s *backup.Shard, commits *commitFilter) error {
	r.Lose(b.lost[shard.ID(s.Shard)])
	return b.operations(s, func(rows []ledger.Row) error {
		err := r.Add(rows)
		if err == nil && commits != nil {
			commits.rows(rows)
		}
		return err
	})
}

// recorder returns a filter that adds a cluster's commits to its sides, and passes to onCommit those
// of which it is the first cluster.
func (b *books) recorder(s *backup.Shard, own *sides) *commitFilter {
	return b.filter(s, func(c *commit) {
		own.add(c)
		if b.onCommit != nil && c.route.Shards()[0] == c.shard {
			b.onCommit(c)
		}
	})
}

// checkSides adds what the endings commit to the sides of each cluster, and compares them.
func (b *books) checkSides(replays []*ledger.Replay, all []*sides) error {
	b.ended = map[shard.ID][]ledger.Operation{}
	for i := range b.point.Shards {
		s := &b.point.Shards[i]
		id := shard.ID(s.Shard)
		for _, e := range b.endings[id] {
			if e.Commit {
				b.ended[id] = append(b.ended[id], replays[i].Prepared(e.ID))
			}
		}
		b.recorder(s, all[i]).ended(b.ended[id], s.Rows)
	}
	return b.compareSides(all)
}

// end ends what was prepared, and compares the totals with those that were proven.
func (b *books) end(r *ledger.Replay, s *backup.Shard) error {
	r.ResumeAfter(b.bookNs)
	r.CompleteChart(b.chart)
	if err := r.End(b.point.Cut, b.endings[shard.ID(s.Shard)]); err != nil {
		return fmt.Errorf("%s: %w", shard.ID(s.Shard), err)
	}
	if s.Totals == nil { // nobody has proven any
		return nil
	}
	proven := map[string]*serverapi.Total{}
	for i := range s.Totals {
		proven[s.Totals[i].Currency] = &s.Totals[i]
	}
	for _, t := range r.State().Totals() {
		want := proven[t.Currency.String()]
		if want == nil {
			want = &serverapi.Total{Customers: "0", Bank: "0"}
		}
		delete(proven, t.Currency.String())
		if t.Customers.String() != want.Customers || t.Bank.String() != want.Bank {
			return fmt.Errorf("%s: the rows add up to %s %s for customers and %s for the bank, but the audit recorded %s and %s", shard.ID(s.Shard), t.Customers, t.Currency, t.Bank, want.Customers, want.Bank)
		}
	}
	for currency, want := range proven { // order does not show: any one is told
		if want.Customers != "0" || want.Bank != "0" {
			return fmt.Errorf("%s: there are no rows in %q, but the audit recorded %s and %s", shard.ID(s.Shard), currency, want.Customers, want.Bank)
		}
	}
	return nil
}

// scanRows is how many rows are looked through at once for commits. What another cluster had still prepared was committed lately.
const scanRows = 1 << 22

// committed looks in each cluster for transfers that it does not have prepared, and others have.
func (b *books) committed(votes map[shard.ID][]ledger.Vote) (map[shard.ID]map[ledger.TransferID]ledger.Commit, error) {
	wanted := map[shard.ID]map[ledger.TransferID]bool{}
	prepared := map[shard.ID]map[ledger.TransferID]bool{}
	for id, list := range votes { // order does not show: maps are filled
		prepared[id], wanted[id] = map[ledger.TransferID]bool{}, map[ledger.TransferID]bool{}
		for _, v := range list {
			prepared[id][v.ID] = true
		}
	}
	for _, list := range votes { // order does not show: likewise
		for _, v := range list {
			for _, other := range v.Shards {
				if !prepared[other][v.ID] {
					wanted[other][v.ID] = true
				}
			}
		}
	}
	found := make([]map[ledger.TransferID]ledger.Commit, len(b.point.Shards))
	err := each(len(found), func(i int) error {
		s := &b.point.Shards[i]
		found[i] = map[ledger.TransferID]ledger.Commit{}
		for to := s.Rows; to > 0 && len(wanted[shard.ID(s.Shard)]) > 0; to -= min(to, scanRows) {
			if err := b.scan(s, to-min(to, scanRows), to, wanted[shard.ID(s.Shard)], found[i]); err != nil {
				return err
			}
		}
		return nil
	})
	all := map[shard.ID]map[ledger.TransferID]ledger.Commit{}
	for i := range found {
		all[shard.ID(b.point.Shards[i].Shard)] = found[i]
	}
	return all, err
}

// scan takes what it finds out of wanted. An operation of several parts may begin before from: then its rows are read again.
func (b *books) scan(s *backup.Shard, from, to uint64, wanted map[ledger.TransferID]bool, found map[ledger.TransferID]ledger.Commit) error {
	from -= min(from, ledger.MaxParts+1) // a refund has a link after its parts
	var op ledger.Operation
	var first ledger.Row
	take := func() {
		if len(op) > 0 && wanted[op.ID()] {
			found[op.ID()] = ledger.Commit{Digest: op.Digest(), Epoch: first.Epoch, TimeNs: first.CommitNs}
			delete(wanted, op.ID())
		}
		op = op[:0]
	}
	err := b.rows(s.Shard, from, to, func(raw []byte) error {
		for ; len(raw) > 0; raw = raw[ledger.RowSize:] {
			id, final := ledger.RowOutcome(raw[:ledger.RowSize])
			if len(op) == 0 && (!final || !wanted[id]) { // as nearly always
				continue
			}
			var row ledger.Row
			if err := row.Decode(raw[:ledger.RowSize]); err != nil {
				return err
			}
			if !row.Later {
				take()
				if row.Kind != ledger.RowCommit || !wanted[row.Record.ID()] {
					continue
				}
				first = row
			}
			if row.Later && len(op) == 0 {
				continue
			}
			op = append(slices.Clip(op), row.Record)
		}
		return nil
	})
	take()
	return err
}
