package restore

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/raftlog"
	"raftbank/lab/fixtures/skip"
)

// grownBank has the logs of a bank whose C1 (accounts 1-1000) was split into C1 and C3. Each
// cluster has one server, whose id is the cluster's number. marks has the length of a log at named
// moments.
type grownBank struct {
	t               *testing.T
	founding, grown *shard.Topology
	logs            map[shard.ID][]*raftpb.Entry
	marks           map[string]int
	now             time.Time // of the next entry
	// voters is recorded in the directories that dir writes. If nil, there is a single voter.
	voters []uint64
}

func raftID(s shard.ID) uint64 { return uint64(s)<<32 | 7 }

func (b *grownBank) log(s shard.ID, v shard.Version, c ledger.Command) ledger.ShardFact {
	c.Version = v
	index := uint64(len(b.logs[s]) + 1)
	data := ledger.EncodeEntry(&ledger.Entry{TimeNs: b.now.UnixNano(), Commands: []ledger.Command{c}})
	b.logs[s] = append(b.logs[s], &raftpb.Entry{Index: &index, Term: new(uint64(1)), Data: data})
	return ledger.ShardFact{Shard: s, Fact: ledger.FactYes, SignedTerm: 1, Entry: ledger.EntryID{Index: index, Term: 1}}
}

func (b *grownBank) step(s shard.ID, step ledger.Step) {
	b.log(s, 0, ledger.Command{Kind: ledger.CmdPlacement, Steps: []ledger.Step{step}})
}

func (b *grownBank) vote(s shard.ID, v shard.Version, op ledger.Operation) ledger.ShardFact {
	return b.log(s, v, ledger.Command{Kind: ledger.CmdPrepare, Records: op, Digests: []ledger.Digest{op.Digest()}})
}

func (b *grownBank) commit(s shard.ID, v shard.Version, op ledger.Operation, other ledger.ShardFact) {
	b.log(s, v, ledger.Command{Kind: ledger.CmdFinish, Finishes: []ledger.Finish{{ID: op.ID(), Digest: op.Digest(), Commit: true, Facts: []ledger.ShardFact{other}}}})
}

// A testPayment is a payment of one part.
type testPayment struct {
	id       byte // the last byte of its id
	from, to shard.Account
	amount   uint64
}

func pay(p testPayment) ledger.Operation {
	return ledger.Operation{ledger.Transfer{ID: ledger.TransferID{15: p.id}, Debit: p.from, Credit: p.to, Amount: ledger.Units(p.amount)}.Record()}
}

// newGrownBank builds the bank's logs. The records in more are logged in the same entry as the
// first payment.
func newGrownBank(t *testing.T, more ...ledger.Record) *grownBank {
	b := &grownBank{t: t, founding: &shard.Topology{OpeningBalance: 10, Clusters: shard.NewClusters(2)}, logs: map[shard.ID][]*raftpb.Entry{}, marks: map[string]int{}}
	b.now = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	b.founding.Place("127.0.0.1")
	plan := ledger.Plan{Number: 1, Version: 2, Split: b.founding.NextSplit(1, "127.0.0.1")}
	b.grown, _ = b.founding.Grow(plan.Split)
	for _, s := range []shard.ID{1, 2} {
		b.log(s, 0, ledger.Command{Kind: ledger.CmdGenesis, Genesis: &ledger.Genesis{
			Bank: [16]byte{1}, Shard: s, Map: b.founding.Map(), Members: []uint64{raftID(s)}, OpeningBalance: 10, BankAccounts: 3,
		}})
		b.log(s, 0, ledger.Command{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}})
	}
	b.log(1, 0, ledger.Command{Kind: ledger.CmdTransfer, Records: append(pay(testPayment{id: 1, from: 1, to: 600, amount: 1}), more...)})
	b.step(1, ledger.Step{Kind: ledger.StepAccept, Plan: plan})
	change, _ := proto.Marshal(&raftpb.ConfChange{Type: raftpb.ConfChangeAddLearnerNode.Enum(), NodeId: new(raftID(3))})
	b.logs[1] = append(b.logs[1], &raftpb.Entry{Index: new(uint64(len(b.logs[1]) + 1)), Term: new(uint64(1)), Type: raftpb.EntryConfChange.Enum(), Data: change})
	b.marks["learning"] = len(b.logs[1])

	// Two votes are open at SPLIT: one moves, and one stays. C2 commits both by the old table.
	for _, op := range []ledger.Operation{
		pay(testPayment{id: 2, from: 700, to: 1001, amount: 2}),
		pay(testPayment{id: 3, from: 2, to: 1002, amount: 3}),
	} {
		yes := b.vote(1, 0, op)
		b.vote(2, 0, op)
		b.commit(2, 0, op, yes)
	}
	b.marks["old table"] = len(b.logs[2])
	b.step(1, ledger.Step{Kind: ledger.StepSplit, Plan: plan, Voters: []uint64{raftID(3)}})
	b.marks["split"], b.logs[3] = len(b.logs[1]), slices.Clone(b.logs[1])
	b.log(1, 2, ledger.Command{Kind: ledger.CmdTransfer, Records: pay(testPayment{id: 4, from: 3, to: 4, amount: 4})})
	b.marks["handover"] = len(b.logs[1])
	b.step(1, ledger.Step{Kind: ledger.StepFinish, Plan: plan})
	b.step(2, ledger.Step{Kind: ledger.StepTable, Splits: b.grown.Splits()})
	b.log(3, 2, ledger.Command{Kind: ledger.CmdTransfer, Records: pay(testPayment{id: 5, from: 800, to: 801, amount: 5})})
	for _, x := range []struct {
		op       ledger.Operation
		from, to shard.ID
	}{{pay(testPayment{id: 6, from: 5, to: 900, amount: 6}), 1, 3}, {pay(testPayment{id: 7, from: 901, to: 1003, amount: 7}), 3, 2}} {
		debit, credit := b.vote(x.from, 2, x.op), b.vote(x.to, 2, x.op)
		b.commit(x.from, 2, x.op, credit)
		b.commit(x.to, 2, x.op, debit)
	}
	return b
}

// dir writes a data directory for cluster s, and returns its path. The log ends at the index
// entries, and its commit index is committed.
func (b *grownBank) dir(s shard.ID, entries, committed int) string {
	path := filepath.Join(b.t.TempDir(), "data")
	d, err := datadir.Open(vfs.Default, path, datadir.Identity{Bank: [16]byte{1}, Shard: s, Server: shard.ServerID(s), Incarnation: 7})
	require.NoError(b.t, err)
	founders := []uint64{raftID(ledger.Lineage(b.grown.Map(), s)[0])}
	if b.voters != nil {
		founders = b.voters
	}
	require.NoError(b.t, d.SetMembers(founders))
	l, err := raftlog.Open(d, raftlog.Options{Voters: founders})
	require.NoError(b.t, err)
	err = l.Append(&raftpb.HardState{Term: b.logs[s][entries-1].Term, Vote: new(uint64(0)), Commit: new(uint64(committed))}, b.logs[s][:entries], true)
	require.NoError(b.t, errors.Join(err, l.Close(), d.Close()))
	return path
}

func (b *grownBank) whole(s shard.ID) string { return b.dir(s, len(b.logs[s]), len(b.logs[s])) }

func (b *grownBank) upTo(s shard.ID, mark string) string {
	return b.dir(s, b.marks[mark], b.marks[mark])
}

// rolledBack writes a directory of C1 that was put back to before the split, and has elected a leader since.
func (b *grownBank) rolledBack() string {
	whole, n := b.logs[1], b.marks["learning"]
	defer func() { b.logs[1] = whole }()
	b.logs[1] = append(whole[:n:n], &raftpb.Entry{Index: new(uint64(n + 1)), Term: new(uint64(2))})
	return b.whole(1)
}

// bankContent describes a bank that was restored from a grownBank.
type bankContent struct {
	clusters int
	paid     []byte // the ids of the payments that it has applied
}

// wantPaid checks that a restored bank has exactly the given content.
func wantPaid(t *testing.T, dir string, r Restored, content bankContent) {
	t.Helper()
	want := map[shard.Account]int64{}
	for _, op := range []ledger.Operation{
		pay(testPayment{id: 1, from: 1, to: 600, amount: 1}),
		pay(testPayment{id: 2, from: 700, to: 1001, amount: 2}),
		pay(testPayment{id: 3, from: 2, to: 1002, amount: 3}),
		pay(testPayment{id: 4, from: 3, to: 4, amount: 4}),
		pay(testPayment{id: 5, from: 800, to: 801, amount: 5}),
		pay(testPayment{id: 6, from: 5, to: 900, amount: 6}),
		pay(testPayment{id: 7, from: 901, to: 1003, amount: 7}),
	} {
		if id := op.ID()[15]; slices.Contains(content.paid, id) {
			want[op[0].Debit()], want[op[0].Credit()] = 10-int64(id), 10+int64(id)
		}
	}
	got := map[shard.Account]int64{}
	for _, c := range r.Topology.Clusters {
		path := filepath.Join(dir, c.Servers[0].ID.String())
		id, err := datadir.ReadIdentity(vfs.Default, path)
		require.NoError(t, err)
		m, err := openMember(path, id, r.Topology.Map())
		require.NoError(t, err)

		// The cluster has nothing unfinished, and exactly the accounts of its range.
		_, open := m.state.Handover()
		require.False(t, open, "%s", c.Shard)
		require.Zero(t, m.state.PreparedCount(), "%s", c.Shard)
		require.True(t, m.state.Table().Equal(r.Topology.Map()), "%s", c.Shard)
		for a := shard.Account(1); a <= 2000; a++ {
			account, has := m.state.Account(a)
			require.Equal(t, c.Range.Contains(a), has, "%s has account %d", c.Shard, a)
			if has && account.Balance().Int64() != 10 {
				got[a] = account.Balance().Int64()
			}
		}
		require.NoError(t, m.close())
	}
	require.Equal(t, want, got)
	require.Len(t, r.Topology.Clusters, content.clusters)
}

func TestSurvivorsOfASplit(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("writes many data directories")
	}
	b := newGrownBank(t)
	split := b.marks["split"]
	for _, c := range []struct {
		name       string
		configured *shard.Topology
		paths      []string
		clusters   int
		paid       []byte
		again      int // the number of lost sides of transfers that are applied again
	}{
		{"everything, with the old configuration", b.founding, []string{b.whole(3), b.whole(2), b.whole(1)}, 3, []byte{1, 2, 3, 4, 5, 6, 7}, 0},
		{"before the split", b.grown, []string{b.upTo(1, "learning"), b.upTo(2, "old table"), b.upTo(3, "learning")}, 2, []byte{1, 2, 3}, 2},
		{"only a learner has SPLIT, uncommitted", b.grown, []string{b.upTo(1, "learning"), b.upTo(2, "old table"), b.dir(3, split, split-1)}, 2, []byte{1, 2, 3}, 2},
		{"the new servers died in the handover", b.founding, []string{b.upTo(1, "handover"), b.upTo(2, "old table")}, 3, []byte{1, 2, 3, 4}, 0},
		{"the parent lost SPLIT", b.grown, []string{b.upTo(1, "learning"), b.whole(2), b.whole(3)}, 3, []byte{1, 2, 3, 5, 6, 7}, 1},
		{"the parent lost SPLIT and was started", b.grown, []string{b.rolledBack(), b.whole(2), b.whole(3)}, 3, []byte{1, 2, 3, 5, 6, 7}, 1},
		{"only a slow learner is left of the child", b.grown, []string{b.whole(1), b.whole(2), b.upTo(3, "learning")}, 3, []byte{1, 2, 3, 4, 6, 7}, 2},
		{"both sides lost SPLIT", b.grown, []string{b.upTo(1, "learning"), b.whole(2), b.upTo(3, "learning")}, 3, []byte{1, 2, 3, 7}, 3},
		{"the third cluster lost the table", b.grown, []string{b.whole(1), b.upTo(2, "old table"), b.whole(3)}, 3, []byte{1, 2, 3, 4, 5, 6, 7}, 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			l, err := OpenSurvivors(c.paths, c.configured)
			require.NoError(t, err)
			defer l.Close()
			to := filepath.Join(t.TempDir(), "new")
			r, err := l.Restore(context.Background(), to, nil)
			require.NoError(t, err)
			require.Len(t, l.OneSided, c.again)
			wantPaid(t, to, r, bankContent{clusters: c.clusters, paid: c.paid})
			wantSound(t, to, r)
		})
		t.Run(c.name+", through a backup", func(t *testing.T) {
			to, r := restoreThroughBackup(t, c.paths, c.configured)
			wantPaid(t, to, r, bankContent{clusters: c.clusters, paid: c.paid})
			wantSound(t, to, r)
		})
	}

	// Some sets of directories cannot be restored.
	_, err := OpenSurvivors([]string{b.whole(1), b.whole(2)}, b.founding)
	require.ErrorContains(t, err, "no usable data directory for C3", "a forgotten cluster that has served")
	_, err = OpenSurvivors([]string{b.rolledBack(), b.whole(1), b.whole(2), b.whole(3)}, b.grown)
	require.ErrorContains(t, err, "only one of the two", "a directory of the parent that was rolled back, and one that was not")
}

// backUp writes a backup of the bank's whole logs.
func (b *grownBank) backUp() (dir string, p *backup.Point) {
	l, err := OpenSurvivors([]string{b.whole(1), b.whole(2), b.whole(3)}, b.grown)
	require.NoError(b.t, err)
	defer l.Close()
	dir = b.t.TempDir()
	point := backup.Point{Bank: l.Bank(), Cut: 1, Configuration: config.Format(b.grown)}
	for i, h := range l.histories {
		// The open votes commit, and the company accounts stay on the parent.
		totals := []serverapi.Total{{Customers: "4990", Bank: "-10000"}, {Customers: "10012", Bank: "-10000"}, {Customers: "4998", Bank: "0"}}
		s := backup.Shard{Shard: int(h.Shard), Rows: h.Rows, Parent: int(b.grown.Clusters[i].Parent), Inherited: h.State.FirstOwnRow(), Totals: totals[i : i+1]}
		w := backup.NewWriter(backup.Dir(dir), point.Bank, s.Shard, s.Inherited)
		err := errors.Join(l.rows(s.Shard, s.Inherited, s.Rows, func(raw []byte) error { return w.Write(b.t.Context(), raw) }), w.Close(b.t.Context()))
		require.NoError(b.t, err)
		point.Shards = append(point.Shards, s)
	}
	require.NoError(b.t, backup.Add(b.t.Context(), backup.Dir(dir), point))
	points, err := backup.Points(b.t.Context(), backup.Dir(dir))
	require.NoError(b.t, err)
	require.Equal(b.t, 2, points[0].Format)
	return dir, &points[0]
}

func TestBackupOfAGrownBank(t *testing.T) {
	b := newGrownBank(t)
	from, point := b.backUp()

	// A configuration may give C3 other servers, and may have a later split, which is ignored.
	elsewhere, err := b.founding.Grow(shard.Split{Parent: 1, Child: 3, Servers: []shard.Server{{ID: 20, Addr: "x:1"}, {ID: 21, Addr: "y:1"}, {ID: 22, Addr: "z:1"}}})
	require.NoError(t, err)
	later, err := elsewhere.Grow(elsewhere.NextSplit(2, "w"))
	require.NoError(t, err)
	for _, other := range []*shard.Topology{nil, later} {
		to := filepath.Join(t.TempDir(), "new")
		r, err := Restore(context.Background(), Options{From: backup.Dir(from), Point: point, To: to, Topology: other})
		require.NoError(t, err)
		wantPaid(t, to, r, bankContent{clusters: 3, paid: []byte{1, 2, 3, 4, 5, 6, 7}})
		if other != nil {
			require.True(t, r.Topology.Map().Equal(elsewhere.Map()))
		}
	}

	// It must have C3, though.
	_, err = Restore(context.Background(), Options{From: backup.Dir(from), Point: point, To: filepath.Join(t.TempDir(), "new"), Topology: b.founding})
	require.ErrorAs(t, err, &InputError{})
	require.ErrorAs(t, err, &MismatchError{})
	require.ErrorContains(t, err, "the configuration lacks C3")
}
