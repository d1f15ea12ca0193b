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

// Progress is called periodically with the number of rows processed so far and their total. It may
// be called from several goroutines at once.
type Progress func(done, of uint64)

// A source reads rows of a cluster, like backup.Rows.Read.
type source func(shard int, from, to uint64, each func(raw []byte) error) error

// withContext returns a source that stops with an error when ctx ends.
func withContext(ctx context.Context, rows source) source {
	return func(shard int, from, to uint64, each func(raw []byte) error) error {
		return rows(shard, from, to, func(raw []byte) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return each(raw)
		})
	}
}

// books holds the histories of all clusters, and the results of replaying them. A backup, surviving
// directories and a migration each provide rows, point and topology. verify then fills in the
// results, and write creates the new bank.
type books struct {
	rows     source
	point    *backup.Point
	topology *shard.Topology
	// ofBackup is set if all histories end at the same cut. Those of data directories do not, and
	// are checked differently.
	ofBackup bool
	// lost lists, for each cluster, the transfers that it has lost although another has committed
	// them.
	lost map[shard.ID][]ledger.Lost
	// endings lists, for each cluster, the outcomes of the transfers that are still prepared.
	endings map[shard.ID][]ledger.Ending
	ended   map[shard.ID][]ledger.Operation // the operations that the endings commit; set only for a backup
	last    uint64                          // highest account number of any series
	newest  int64                           // time of the newest row, in Unix nanoseconds; no single clock can move it
	bookNs  int64                           // the latest book time of any cluster
	marks   ledger.Marks
	chart   *ledger.Chart // the most complete chart, combined from all clusters
	// shared has, for each cluster, the number of leading rows that are certain to be the same in
	// the old bank. It is nil in a migration, which renumbers the rows.
	shared     []uint64
	currencies []shard.Currency // those that have accounts, in no particular order
	chosen     Choices
	single     *Single          // nil: all servers are written
	decimals   []shard.Decimals // the table that the new bank records
	overdue    overdueHolds

	// onCommit, if not nil, is called once for each committed transfer of the bank. The replays of
	// different clusters call it concurrently.
	onCommit func(*commit)

	progress Progress
	done     atomic.Uint64 // rows processed, for progress
	total    uint64        // rows to process, for progress
}

// Verify recomputes every balance of a backup from its rows, and compares the totals with those
// that the audit recorded. It also checks that every transfer is committed on all of its clusters
// or on none. It needs about as much memory as one server of each cluster together.
//
// The error describes what is damaged, missing or wrong, or is that of ctx.
func Verify(ctx context.Context, store backup.Store, p *backup.Point, progress Progress) error {
	b, err := open(ctx, store, p, progress)
	if err != nil {
		return err
	}
	return b.verify()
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
	b := &books{point: p, topology: t, ofBackup: true, progress: progress, rows: withContext(ctx, func(shard int, from, to uint64, each func(raw []byte) error) error {
		return rows.Read(ctx, p, backup.Range{Shard: shard, From: from, To: to}, each)
	})}
	for _, s := range p.Shards {
		b.shared = append(b.shared, s.Rows)
	}
	return b, nil
}

// verify replays the histories of all clusters, decides the outcome of each transfer that is still
// prepared, and checks the result.
func (b *books) verify() error {
	p := b.point
	for _, s := range p.Shards {
		b.total += s.Rows
	}
	replays, votes := make([]*ledger.Replay, len(p.Shards)), map[shard.ID][]ledger.Vote{}
	committedBy, seed := make([]*sides, len(p.Shards)), maphash.MakeSeed()
	if err := inParallel(len(p.Shards), func(i int) (err error) {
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
	if b.ofBackup { // before the totals, whose errors cannot name the wrong transfer
		if err := b.checkClaims(replays); err != nil {
			return err
		}
		if err := b.checkSides(replays, committedBy); err != nil {
			return err
		}
	}
	sums := map[shard.Currency]*big.Int{}
	for i := range p.Shards {
		if err := b.finishPrepared(replays[i], &p.Shards[i]); err != nil {
			return err
		}
		b.overdue.add(replays[i].State(), b.graceEnd(b.now()))
		for _, t := range replays[i].State().Totals() {
			if sums[t.Currency] == nil {
				sums[t.Currency], b.currencies = new(big.Int), append(b.currencies, t.Currency)
			}
			sums[t.Currency].Add(sums[t.Currency], t.Customers.Add(t.Customers, t.Bank))
		}
	}
	for currency, sum := range sums { // order does not matter: any one error will do
		if sum.Sign() != 0 {
			return fmt.Errorf("the balances of all accounts in %q add up to %s instead of 0", currency, sum)
		}
	}
	return nil
}

// inParallel calls f for 0 to n-1 concurrently, and returns the error with the lowest index.
func inParallel(n int, f func(i int) error) error {
	errs := make([]error, n)
	var wg sync.WaitGroup
	for i := range n {
		wg.Go(func() { errs[i] = f(i) })
	}
	wg.Wait()
	return cmp.Or(errs...)
}

// genesis returns a cluster's GENESIS for the given bank id and members. The rest is as in the old
// bank.
func (b *books) genesis(s *backup.Shard, bank [16]byte, members []uint64) ledger.Genesis {
	return ledger.Genesis{
		Bank: bank, Members: members, Shard: shard.ID(s.Shard), Map: b.topology.Map(), OpeningBalance: b.topology.OpeningBalance,
		Currency: b.topology.Currency, BankAccounts: len(b.topology.BankNames()),
	}
}

// replay applies a cluster's rows to r. If commits is not nil, it receives each operation that r
// accepts.
func (b *books) replay(r *ledger.Replay, s *backup.Shard, commits *commitFilter) error {
	r.SetLost(b.lost[shard.ID(s.Shard)])
	return b.operations(s, func(rows []ledger.Row) error {
		err := r.Add(rows)
		if err == nil && commits != nil {
			commits.rows(rows)
		}
		return err
	})
}

// recorder returns a filter that adds a cluster's commits to its sides. It passes a commit to
// onCommit only on the transfer's first cluster, so that each transfer is reported once.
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

// finishPrepared applies a cluster's endings, and compares its totals with those that the audit
// recorded.
func (b *books) finishPrepared(r *ledger.Replay, s *backup.Shard) error {
	r.ResumeAfter(b.bookNs)
	r.CompleteChart(b.chart)
	if err := r.End(b.point.Cut, b.endings[shard.ID(s.Shard)]); err != nil {
		return fmt.Errorf("%s: %w", shard.ID(s.Shard), err)
	}
	if s.Totals == nil { // only a backup has audited totals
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
	for currency, want := range proven { // order does not matter: any one error will do
		if want.Customers != "0" || want.Bank != "0" {
			return fmt.Errorf("%s: there are no rows in %q, but the audit recorded %s and %s", shard.ID(s.Shard), currency, want.Customers, want.Bank)
		}
	}
	return nil
}

// scanRows is how many rows are searched for commits at a time. The search runs backwards, because
// a transfer that is still prepared on another cluster was usually committed recently.
const scanRows = 1 << 22

// committed finds, for each cluster, the commits of transfers that are still prepared on another
// participant but not on this one.
func (b *books) committed(votes map[shard.ID][]ledger.Vote) (map[shard.ID]map[ledger.TransferID]ledger.Commit, error) {
	wanted := map[shard.ID]map[ledger.TransferID]bool{}
	prepared := map[shard.ID]map[ledger.TransferID]bool{}
	for id, list := range votes { // order does not matter: maps are filled
		prepared[id], wanted[id] = map[ledger.TransferID]bool{}, map[ledger.TransferID]bool{}
		for _, v := range list {
			prepared[id][v.ID] = true
		}
	}
	for _, list := range votes { // order does not matter: likewise
		for _, v := range list {
			for _, other := range v.Shards {
				if !prepared[other][v.ID] {
					wanted[other][v.ID] = true
				}
			}
		}
	}
	found := make([]map[ledger.TransferID]ledger.Commit, len(b.point.Shards))
	err := inParallel(len(found), func(i int) error {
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

// scan searches a range of rows for the commits of wanted ids, and moves those ids from wanted to
// found. It starts a little before from, in case an operation with several rows straddles the
// boundary.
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
			if len(op) == 0 && (!final || !wanted[id]) { // the common case: skip the row without decoding it
				continue
			}
			var row ledger.Row
			if err := row.Decode(raw[:ledger.RowSize]); err != nil {
				return err
			}
			if !row.Continuation {
				take()
				if row.Kind != ledger.RowCommit || !wanted[row.Record.ID()] {
					continue
				}
				first = row
			}
			if row.Continuation && len(op) == 0 {
				continue
			}
			op = append(slices.Clip(op), row.Record)
		}
		return nil
	})
	take()
	return err
}
