package proof

import (
	"encoding/hex"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/backup"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(err error) { must(0, err) }

var epoch = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

// bank is a ledger without servers. A forger runs a second one with other commands, so that its
// rows, totals and checksums are all consistent.
type bank struct {
	t        *testing.T
	id       [16]byte
	topology *shard.Topology
	decimals map[string]int
	actors   ledger.Actors // the actors of the next payments
	states   map[shard.ID]*ledger.State
	logs     map[shard.ID][]func(*ledger.State) // a child replays its parent's log

	store, signed backup.Dir
	signer        *Signer
	keys          PublicKeys
	saved         map[int][]byte
	points        []*backup.Point
	hashed        uint64 // rows that the last backup added to its trees
}

func newBank(t *testing.T, configure func(*bank)) *bank {
	b := &bank{
		t: t, id: [16]byte{1}, decimals: map[string]int{"USD": 2, "PTS": 0},
		topology: &shard.Topology{OpeningBalance: 100, Currency: must(shard.ParseCurrency("USD")), Clusters: shard.NewClusters(2), BankAccounts: []string{"@tax", "@tips"}},
		states:   map[shard.ID]*ledger.State{}, logs: map[shard.ID][]func(*ledger.State){},
		store: backup.Dir(t.TempDir()), signed: backup.Dir(t.TempDir()), saved: map[int][]byte{},
	}
	b.topology.Place("127.0.0.1")
	if configure != nil {
		configure(b)
	}
	key := filepath.Join(t.TempDir(), "key")
	must(CreateKey(key))
	b.signer, b.keys = must(NewSigner(key, b.signed)), must(ReadPublicKeys(key+PublicSuffix))
	for _, c := range b.topology.Clusters {
		b.states[c.Shard] = ledger.New(c.Shard)
		b.apply(c.Shard, ledger.Command{Kind: ledger.CmdGenesis, Genesis: new(b.genesis(c.Shard))})
		b.change(c.Shard, ledger.RaiseLevel(ledger.Level))
	}
	return b
}

func (b *bank) genesis(s shard.ID) ledger.Genesis {
	t := b.topology
	return ledger.Genesis{Bank: b.id, Shard: s, Map: t.Map(), Members: []uint64{raftID(s)}, OpeningBalance: t.OpeningBalance, Currency: t.Currency, BankAccounts: len(t.BankNames())}
}

func raftID(s shard.ID) uint64 { return uint64(s)<<32 | 7 }

func (b *bank) do(s shard.ID, entry func(state *ledger.State, index uint64)) {
	step := func(state *ledger.State) {
		index, _ := state.Applied()
		entry(state, index+1)
	}
	b.logs[s] = append(b.logs[s], step)
	step(b.states[s])
}

func (b *bank) apply(s shard.ID, c ledger.Command) {
	b.do(s, func(state *ledger.State, index uint64) {
		state.Apply(index, 1, &ledger.Entry{TimeNs: epoch.UnixNano(), Commands: []ledger.Command{c}})
	})
}

func (b *bank) change(s shard.ID, changes ...ledger.Change) {
	b.apply(s, ledger.Command{Kind: ledger.CmdChange, Version: b.states[s].Version(), Changes: changes})
}

type testPayment struct {
	id     byte // the last byte of its id
	from   shard.Account
	amount uint64
	text   string
}

// pay moves money from an account to the next one, and returns the position of its first row.
func (b *bank) pay(p testPayment) uint64 {
	s, _ := b.topology.ShardOf(p.from)
	op := ledger.Operation{ledger.Transfer{ID: ledger.TransferID{15: p.id}, Debit: p.from, Credit: p.from + 1, Amount: ledger.Units(p.amount), Currency: b.topology.Currency}.Record()}
	at := b.states[s].RowCount()
	b.apply(s, ledger.Command{Kind: ledger.CmdTransfer, Version: b.states[s].Version(), Records: op.WithText(p.text), Actors: b.actors})
	rows := b.states[s].Rows(at, 1)
	require.NotEmpty(b.t, rows, "payment %d was not committed", p.id)
	require.Equal(b.t, ledger.Committed, rows[0].State, "payment %d was not committed", p.id)
	return at
}

// open opens an account, and returns its cluster and the position of its name.
func (b *bank) open(name, currency, metadata string) (shard.ID, uint64) {
	s, _ := b.topology.ShardOf(shard.InSeries(shard.SeriesOf(shard.OwnerOf(name)), 1))
	at := b.states[s].RowCount()
	b.change(s, ledger.Opening{Name: name, Currency: must(shard.ParseCurrency(currency)), Metadata: metadata}.Change())
	require.NotEqual(b.t, at, b.states[s].RowCount(), "%s was not opened", name)
	return s, at + 1
}

// split moves the accounts 501-1000 from C1 to C3.
func (b *bank) split() {
	plan := ledger.Plan{Number: 1, Version: 2, Split: b.topology.NextSplit(1, "127.0.0.1")}
	step := func(s shard.ID, step ledger.Step) {
		b.apply(s, ledger.Command{Kind: ledger.CmdPlacement, Steps: []ledger.Step{step}})
	}
	b.topology = must(b.topology.Grow(plan.Split))
	step(1, ledger.Step{Kind: ledger.StepAccept, Plan: plan})
	b.do(1, func(state *ledger.State, index uint64) {
		state.ChangeMembers(index, 1, ledger.Members{Voters: []uint64{raftID(1)}, Learners: []uint64{raftID(3)}})
	})
	step(1, ledger.Step{Kind: ledger.StepSplit, Plan: plan, Voters: []uint64{raftID(3)}})
	b.states[3] = ledger.New(3)
	b.states[3].SetLineage(ledger.Lineage(b.topology.Map(), 3))
	for _, entry := range b.logs[1] {
		entry(b.states[3])
	}
	step(1, ledger.Step{Kind: ledger.StepFinish, Plan: plan})
	step(2, ledger.Step{Kind: ledger.StepTable, Splits: b.topology.Splits()})
}

// claimRestore gives the bank a new id, and records the old one as a restore from a point does.
func (b *bank) claimRestore(from *backup.Point) {
	old := ledger.Ancestor{Bank: b.id}
	for _, s := range from.Shards {
		old.Rows = append(old.Rows, s.Rows)
	}
	for s := range b.states {
		b.do(s, func(state *ledger.State, _ uint64) { state.RestoreAncestor(old) })
	}
	b.id[0]++
	b.store = backup.Dir(b.t.TempDir())
}

// backUp takes a signed backup.
func (b *bank) backUp() *backup.Point {
	ctx, cut := b.t.Context(), len(b.points)+1
	p := &backup.Point{
		Bank: hex.EncodeToString(b.id[:]), Cut: uint32(cut), Time: epoch.Add(time.Duration(b.id[0])*time.Hour + time.Duration(cut)*time.Minute),
		Configuration: config.Format(b.topology), Decimals: maps.Clone(b.decimals),
	}
	stored := must(backup.ListRows(ctx, b.store))
	for _, c := range b.topology.Clusters {
		state := b.states[c.Shard]
		s := backup.Shard{Shard: int(c.Shard), Rows: state.RowCount(), Parent: int(c.Parent), Inherited: state.FirstOwnRow()}
		for _, t := range state.Totals() {
			s.Totals = append(s.Totals, serverapi.Total{Currency: t.Currency.String(), Customers: t.Customers.String(), Bank: t.Bank.String()})
		}
		w := backup.NewWriter(b.store, p.Bank, s.Shard, stored.Have(&s))
		check(errors.Join(w.Write(ctx, state.RawRows(stored.Have(&s), 1<<20)), w.Close(ctx)))
		p.Shards = append(p.Shards, s)
	}
	check(backup.Add(ctx, b.store, *p))
	var trees []*Tree
	before := maps.Clone(b.saved)
	b.hashed = 0
	for _, s := range p.Shards {
		tree := b.signer.Resume(p, s.Shard, func(shard int) []byte { return before[shard] })
		b.hashed += s.Rows - tree.Size()
		tree.Append(b.states[shard.ID(s.Shard)].RawRows(tree.Size(), 1<<20))
		trees, b.saved[s.Shard] = append(trees, tree), b.signer.Save(p.Bank, s.Shard, tree)
	}
	must(b.signer.Sign(ctx, p, trees))
	b.points = append(b.points, p)
	return p
}

func (b *bank) last() *backup.Point { return b.points[len(b.points)-1] }

// audit compares another bank's newest backup with the checkpoints and the key of this one.
func (b *bank) audit(other *bank) *Report {
	return must(must(ReadCheckpoints(b.t.Context(), b.signed, b.keys)).Verify(b.t.Context(), other.store, other.last(), nil))
}

// rewrite copies the rows of the newest backup to a new store, with one file per cluster. The
// function edit may change the rows that a cluster has not inherited.
func (b *bank) rewrite(edit func(s *backup.Shard, raw []byte) []byte) {
	ctx, p, to := b.t.Context(), b.last(), backup.Dir(b.t.TempDir())
	was := *p
	was.Shards = slices.Clone(p.Shards)
	for i := range p.Shards {
		s := &p.Shards[i]
		var raw []byte
		check(must(backup.ListRows(ctx, b.store)).Read(ctx, &was, backup.Range{Shard: s.Shard, To: s.Rows}, func(rows []byte) error {
			raw = append(raw, rows...)
			return nil
		}))
		raw = edit(s, raw)
		w := backup.NewWriter(to, p.Bank, s.Shard, s.Inherited)
		check(errors.Join(w.Write(ctx, raw[s.Inherited*ledger.RowSize:]), w.Close(ctx)))
	}
	b.store = to
}
