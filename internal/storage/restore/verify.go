package restore

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"math/big"
	"slices"
	"sync"

	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/store"
)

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
	verified []*verifiedCluster // parallel to point.Shards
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
	bookTime   BookTimeChoice
	storage    store.Options
	single     *Single          // nil: all servers are written
	decimals   []shard.Decimals // the table that the new bank records
	overdue    overdueHolds
	noGrace    bool // holds expire on time, without HoldGracePeriod

	// onCommit, if not nil, is called once for each committed transfer of the bank. The replays of
	// different clusters call it concurrently.
	onCommit func(*commit)

	progress meter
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
	b := &books{point: p, topology: t, ofBackup: true, progress: meter{report: progress}, rows: withContext(ctx, func(shard int, from, to uint64, each func(raw []byte) error) error {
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
		b.progress.total += s.Rows
	}
	replays, votes := make([]*ledger.Replay, len(p.Shards)), map[shard.ID][]ledger.Vote{}
	committedBy, seed := make([]*sides, len(p.Shards)), maphash.MakeSeed()
	b.verified = make([]*verifiedCluster, len(p.Shards))
	if err := inParallel(len(p.Shards), func(i int) (err error) {
		committedBy[i] = newSides(seed)
		b.verified[i], err = b.replay(&p.Shards[i], b.recorder(&p.Shards[i], committedBy[i]))
		return err
	}); err != nil {
		return err
	}
	for i := range p.Shards {
		replays[i] = b.verified[i].replay
		if recorded := replays[i].State().BankAccounts(); len(recorded) > 0 {
			if err := shard.CompareBankAccounts(b.topology.BankAccounts, recorded); err != nil {
				return fmt.Errorf("%s: %w", shard.ID(p.Shards[i].Shard), err)
			}
		}
		votes[shard.ID(p.Shards[i].Shard)] = replays[i].Votes()
		b.last, b.newest = max(b.last, replays[i].State().LastNumber()), max(b.newest, replays[i].State().TimeNs())
		b.bookNs = max(b.bookNs, b.newest, p.Shards[i].BookNs)
	}
	b.dropBookTime(b.now())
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

// genesis returns a cluster's GENESIS, without the bank's id and the members.
func (b *books) genesis(id shard.ID) ledger.Genesis {
	return ledger.Genesis{
		Shard: id, Map: b.topology.Map(), OpeningBalance: b.topology.OpeningBalance,
		Currency: b.topology.Currency, BankAccounts: len(b.topology.BankNames()),
	}
}

// verifiedCluster is the result of replaying a cluster's history. Together with a second reading of
// the rows, it is enough to write the cluster's servers.
type verifiedCluster struct {
	shard  shard.ID
	replay *ledger.Replay
	digest rowDigest // of the rows that were replayed
	edits  historyEdits
}

// replay replays a cluster's rows. commits receives each operation that is accepted.
func (b *books) replay(s *backup.Shard, commits *commitFilter) (*verifiedCluster, error) {
	c := &verifiedCluster{shard: shard.ID(s.Shard), edits: historyEdits{oldRows: s.Rows}}
	c.replay = ledger.NewReplay(ledger.NewUnindexed(c.shard, &c.edits), b.genesis(c.shard))
	c.replay.SetLost(b.lost[c.shard])
	return c, b.operations(c.digest.of(b.rows), s, func(rows []ledger.Row) error {
		if err := c.replay.Add(rows); err != nil {
			return err
		}
		commits.rows(rows)
		return nil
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
	outcomes, err := b.findOutcomes(s, r.IDsToLookUp(b.endings[shard.ID(s.Shard)]))
	if err != nil {
		return err
	}
	r.UseOutcomes(outcomes)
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
