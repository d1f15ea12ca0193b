package prune

import (
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/proof"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func check(err error) { must(0, err) }

var epoch = time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)

// bank is a ledger without servers.
type bank struct {
	t        *testing.T
	id       [16]byte
	topology *shard.Topology
	decimals map[string]int
	states   map[shard.ID]*ledger.State
	logs     map[shard.ID][]func(*ledger.State) // a child replays its parent's log

	store, signed backup.Dir
	signer        *proof.Signer
	keys          proof.PublicKeys
	points        []*backup.Point
}

func newBank(t *testing.T) *bank {
	b := &bank{
		t: t, id: [16]byte{1}, decimals: map[string]int{"USD": 2, "PTS": 0},
		topology: &shard.Topology{OpeningBalance: 100, Currency: must(shard.ParseCurrency("USD")), Clusters: shard.NewClusters(2), BankAccounts: []string{"@tax", "@tips"}},
		states:   map[shard.ID]*ledger.State{}, logs: map[shard.ID][]func(*ledger.State){},
		store: backup.Dir(t.TempDir()), signed: backup.Dir(t.TempDir()),
	}
	b.topology.Place("127.0.0.1")
	key := filepath.Join(t.TempDir(), "key")
	must(proof.CreateKey(key))
	b.signer, b.keys = must(proof.NewSigner(key, b.signed)), must(proof.ReadPublicKeys(key+proof.PublicSuffix))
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

// pay moves money from an account to the next one.
func (b *bank) pay(p testPayment) {
	s, _ := b.topology.ShardOf(p.from)
	op := ledger.Operation{ledger.Transfer{ID: ledger.TransferID{15: p.id}, Debit: p.from, Credit: p.from + 1, Amount: ledger.Units(p.amount), Currency: b.topology.Currency}.Record()}
	at := b.states[s].RowCount()
	b.apply(s, ledger.Command{Kind: ledger.CmdTransfer, Version: b.states[s].Version(), Records: op.WithText(p.text)})
	rows := b.states[s].Rows(at, 1)
	require.NotEmpty(b.t, rows, "payment %d was not committed", p.id)
	require.Equal(b.t, ledger.Committed, rows[0].State, "payment %d was not committed", p.id)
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
	var trees []*proof.Tree
	for _, s := range p.Shards {
		tree := &proof.Tree{}
		tree.Append(b.states[shard.ID(s.Shard)].RawRows(0, 1<<20))
		trees = append(trees, tree)
	}
	must(b.signer.Sign(ctx, p, trees))
	b.points = append(b.points, p)
	return p
}

func (b *bank) last() *backup.Point { return b.points[len(b.points)-1] }

// open opens an account with metadata, and returns its number. It picks a name that belongs to the
// cluster wanted once the bank has split.
func (b *bank) open(metadata string, wanted shard.ID) shard.Account {
	after := b.topology
	if after.Version() == shard.FirstVersion {
		after = must(after.Grow(after.NextSplit(1, "127.0.0.1")))
	}
	for i := 0; ; i++ {
		name := fmt.Sprintf("owner%d:main", i)
		number := shard.InSeries(shard.SeriesOf(shard.OwnerOf(name)), 1)
		now, _ := b.topology.ShardOf(number)
		if then, _ := after.ShardOf(number); then == wanted {
			b.change(now, ledger.Opening{Name: name, Currency: b.topology.Currency, Metadata: metadata}.Change())
			return number
		}
	}
}
