package client

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/search"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/sessiontest"
)

// indexedBank is a bank in memory with search indexes, and a client of it.
type indexedBank struct {
	*network
	t *testing.T
	c *Client
}

func newIndexedBank(t *testing.T) *indexedBank {
	topology := smallTopology()
	topology.OpeningBalance = 1_000_000
	b := &indexedBank{network: newNetwork(), t: t}
	b.bank = sessiontest.New(topology)
	b.bank.RaiseLevel()
	b.bank.Search = map[shard.ID]view.SearchIndex{1: b.newIndex(), 2: b.newIndex()}
	b.c = b.client()
	return b
}

func (b *indexedBank) client() *Client {
	c := b.open(b.t, Options{})
	b.t.Cleanup(func() { _ = c.Close() })
	return c
}

func (b *indexedBank) newIndex() *search.Index {
	x := search.Open(search.Options{FS: vfs.NewMem(), Dir: "search", MemoryBytes: 1 << 20, Logger: slog.New(slog.DiscardHandler)})
	b.t.Cleanup(x.Close)
	return x
}

// split must be called with the network locked. The child's index is either the one that it built as
// a learner, or is built afterwards.
func (b *indexedBank) split(parent shard.ID, asLearner bool) {
	index := b.newIndex()
	if asLearner {
		index.Totals(b.bank.State(parent).Archive(), &serverapi.TotalsQuery{Bounds: []int64{0, 1}})
	}
	b.bank.Search[b.bank.Split(parent)] = index
}

// splitAfter splits a cluster in the middle of a call: when the bank has sent some more replies.
func (b *indexedBank) splitAfter(replies int, parent shard.ID, asLearner bool) {
	b.set(func() {
		b.editReply = func(shard.ServerID, *wire.Reply) error {
			if replies--; replies == 0 {
				b.split(parent, asLearner)
			}
			return nil
		}
	})
}

// participants returns the shards that take part in an operation and descend from the given
// founding shards.
func (b *indexedBank) participants(op ledger.Operation, founders ...shard.ID) []shard.ID {
	table := b.bank.Topology.Map()
	route, _ := ledger.Route(table, op)
	return slices.DeleteFunc(slices.Clone(route.Shards()), func(s shard.ID) bool { return !slices.Contains(founders, ledger.Lineage(table, s)[0]) })
}

// vote collects votes on an operation from the participants that descend from the given founding
// shards.
func (b *indexedBank) vote(op ledger.Operation, founders ...shard.ID) {
	b.set(func() {
		for _, s := range b.participants(op, founders...) {
			b.bank.Handle(b.bank.Leaders[s], &wire.PrepareRequest{Records: op, Digests: []ledger.Digest{op.Digest()}})
		}
	})
}

// finish decides an operation, and finishes it on the participants that descend from one founder.
func (b *indexedBank) finish(op ledger.Operation, founder shard.ID) {
	b.set(func() {
		b.bank.Spread()
		var blocks []txn.Block
		inquiry := &wire.InquireRequest{Poison: true, Reason: ledger.ReasonTimedOut, Items: []wire.Inquiry{{ID: op.ID(), Digest: op.Digest()}}}
		for _, s := range b.participants(op, 1, 2) {
			blocks = append(blocks, b.bank.Handle(b.bank.Leaders[s], inquiry).Blocks...)
		}
		for _, s := range b.participants(op, founder) {
			b.bank.Handle(b.bank.Leaders[s], &wire.FinishRequest{Blocks: blocks})
		}
	})
}

// prepared returns the operations that some cluster has not finished.
func (b *indexedBank) prepared() (ops []ledger.Operation) {
	b.set(func() {
		for _, s := range b.bank.Topology.Map().Shards() {
			for _, id := range b.bank.State(s).Prepared() {
				o, _ := b.bank.State(s).Lookup(id)
				ops = append(ops, o.Operation())
			}
		}
	})
	return ops
}

// storedText returns all text in the rows of all clusters.
func (b *indexedBank) storedText() (text string) {
	for _, s := range must(b.c.inspector().Datastore(b.t.Context(), 0, opsapi.DatastoreQuery{})).Servers {
		for _, e := range s.Entries {
			text += e.Text
		}
	}
	return text
}

// twins are two banks that get the same requests at the same times. Only grown splits.
type twins struct {
	t            *testing.T
	random       *rand.Rand
	plain, grown *indexedBank
	now          time.Time

	accounts []Account // the founding accounts and the opened accounts
	owners   []string
	ids      []ID // the ids of all operations
	payments []ID // the ids of committed payments
	holds    []Hold
	open     []ledger.Operation // operations that some participant has not finished
	erased   []string           // words that no row may have any more
	metadata map[Account]string // the word in an account's metadata
}

func newTwins(t *testing.T, seed uint64) *twins {
	w := &twins{
		t: t, random: rand.New(rand.NewPCG(seed, 37)), plain: newIndexedBank(t), grown: newIndexedBank(t),
		now: time.Date(2023, 11, 15, 0, 0, 0, 0, time.UTC), metadata: map[Account]string{},
	}
	w.both(func(b *indexedBank) { b.bank.RaiseTo(ledger.Level) })
	for a := range Account(20) {
		w.accounts = append(w.accounts, a+1)
	}
	return w
}

// tick finishes the transfers that the clients have decided, as leaders would, and advances the time.
func (w *twins) tick() {
	synctest.Wait()
	w.now = w.now.Add(time.Minute)
	w.both(func(b *indexedBank) {
		for _, op := range b.prepared() {
			if !slices.ContainsFunc(w.open, func(open ledger.Operation) bool { return open.ID() == op.ID() }) {
				b.finish(op, 1)
				b.finish(op, 2)
			}
		}
		b.set(func() { b.bank.NowNs = w.now.UnixNano() })
	})
}

func (w *twins) both(do func(*indexedBank)) {
	do(w.plain)
	do(w.grown)
}

// same compares what both banks answer, and returns that as JSON.
func (w *twins) same(what string, ask func(*Client) any) string {
	w.t.Helper()
	want := asJSON(ask(w.plain.c))
	if got := asJSON(ask(w.grown.c)); got != want {
		at := 0
		for at < min(len(got), len(want)) && got[at] == want[at] {
			at++
		}
		at = max(0, at-200)
		w.t.Fatalf("%s, from byte %d:\n   with splits: %.600s\nwithout splits: %.600s", what, at, got[at:], want[at:])
	}
	return want
}

func asJSON(v any) string { return string(must(json.Marshal(v))) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func oneOf[T any](w *twins, all []T) T { return all[w.random.IntN(len(all))] }

// nextID returns a new id, and a note with one unique word and one word that notes share.
func (w *twins) nextID() (ID, Note) {
	n := len(w.ids) + 1
	w.ids = append(w.ids, ID{14: byte(n >> 8), 15: byte(n)})
	return w.ids[n-1], Note{Reference: fmt.Sprintf("%s colour%d", wordOf(w.ids[n-1]), n%3)}
}

func wordOf(id ID) string { return fmt.Sprintf("word%x", id[14:]) }

// parts returns a payment, which may have a fee and a second payer or payee.
func (w *twins) parts() (parts []Part) {
	for len(parts) == 0 || w.random.IntN(3) == 0 && len(parts) < 4 {
		p := Part{From: oneOf(w, w.accounts), To: oneOf(w, w.accounts), Amount: Units(10 + w.random.Uint64N(90))}
		switch w.random.IntN(6) {
		case 0:
			p.From = World
		case 1:
			p.To = Fees
		}
		if p.From != p.To {
			parts = append(parts, p)
		}
	}
	return parts
}

// step sends one random request to both banks.
func (w *twins) step() {
	w.tick()
	switch n := w.random.IntN(20); {
	case n < 6:
		w.pay()
	case n < 8:
		w.begin()
	case n < 10 && len(w.open) > 0:
		w.finish()
	case n < 12 && len(w.payments) > 0:
		w.refund()
	case n < 14:
		w.placeHold()
	case n < 16 && len(w.holds) > 0:
		w.useHold()
	case n < 18:
		w.changeAccount()
	case n < 19 && len(w.payments) > 0:
		w.erase()
	default:
		w.openAccount()
	}
}

func (w *twins) pay() {
	id, note := w.nextID()
	p := w.parts()
	if len(w.payments)%2 == 0 {
		p = append([]Part{{From: Fees, To: World, Amount: Units(50)}}, p...)
	}
	w.same("transfer", func(c *Client) any {
		return must(c.Transfer(w.t.Context(), Transfer{ID: id, From: p[0].From, To: p[0].To, Amount: p[0].Amount, And: p[1:], Note: note})).CommittedAt
	})
	w.payments = append(w.payments, id)
}

// begin leaves a transfer between the founding clusters prepared on one or both.
func (w *twins) begin() {
	id, note := w.nextID()
	for {
		var op ledger.Operation
		for _, p := range w.parts() {
			op = append(op, ledger.Transfer{ID: ledger.TransferID(id), Debit: shard.Account(p.From), Credit: shard.Account(p.To), Amount: ledger.Amount(p.Amount)}.Record())
		}
		if route, _ := ledger.Route(w.plain.c.routes, op); route.Cross() {
			op = ledger.Link(op...).WithText(must(note.text()))
			founders := oneOf(w, [][]shard.ID{{1}, {2}, {1, 2}, {1, 2}})
			w.both(func(b *indexedBank) { b.vote(op, founders...) })
			w.open = append(w.open, op)
			return
		}
	}
}

// finish usually completes the votes of an open transfer, and finishes it on one side.
func (w *twins) finish() {
	op, commit, founder := oneOf(w, w.open), w.random.IntN(4) > 0, oneOf(w, []shard.ID{1, 2})
	w.both(func(b *indexedBank) {
		if commit {
			b.vote(op, 1, 2)
		}
		b.finish(op, founder)
	})
}

// drain finishes all transfers, and makes all earlier times final.
func (w *twins) drain() {
	w.tick()
	for i, op := range w.open {
		if i%2 == 0 {
			w.both(func(b *indexedBank) { b.vote(op, 1, 2) })
		}
	}
	w.both(func(b *indexedBank) { b.set(b.bank.Recover) })
	for _, op := range w.open {
		if id := ID(op.ID()); must(w.plain.c.GetTransfer(w.t.Context(), id)).Outcome == Committed {
			w.payments = append(w.payments, id)
		}
	}
	w.open = nil
	w.tick()
	w.both(func(b *indexedBank) { must(b.c.Erase(w.t.Context(), Erasure{IDs: []ID{{1}}})) }) // an entry on every cluster
}

// refund asks for amounts that are often more than is left.
func (w *twins) refund() {
	id, note := w.nextID()
	q := Refund{ID: id, Payment: oneOf(w, w.payments[:min(len(w.payments), 12)]), Note: note, CompanyParts: len(w.ids)%3 > 0}
	q.LeaveCompanyParts = !q.CompanyParts
	if q.All = w.random.IntN(4) == 0; !q.All {
		q.Amount = Units(1 + w.random.Uint64N(40))
	}
	w.same("refund", func(c *Client) any {
		res, _ := c.Refund(w.t.Context(), q)
		return []any{res.Outcome, res.Reason, res.Transfer.Amount, res.Transfer.And, res.CommittedAt}
	})
}

// erase erases the text of a payment or a hold.
func (w *twins) erase() {
	id := oneOf(w, w.payments)
	if len(w.holds) > 0 && w.random.IntN(3) == 0 {
		id = oneOf(w, w.holds).ID
	}
	w.same("erasure", func(c *Client) any { return must(c.Erase(w.t.Context(), Erasure{IDs: []ID{id}})) })
	w.erased = append(w.erased, wordOf(id))
}

// placeHold places a hold for account 1 or 11. Those with an even amount stay active.
func (w *twins) placeHold() {
	id, note := w.nextID()
	h := Hold{ID: id, From: oneOf(w, w.accounts), To: oneOf(w, []Account{1, 1, 11}), Amount: Units(10 + w.random.Uint64N(9)), End: w.now.AddDate(1, 0, 0), Note: note}
	h.UpTo = h.To == 11
	if h.From == h.To {
		h.From++
	}
	w.same("hold", func(c *Client) any { return must(c.PlaceHold(w.t.Context(), h)).Outcome })
	if ledger.Amount(h.Amount).Lo%2 == 1 {
		w.holds = append(w.holds, h)
	}
}

func (w *twins) useHold() {
	ctx, h, action := w.t.Context(), oneOf(w, w.holds), w.random.IntN(6)
	id, note := w.nextID()
	w.same("use of a hold", func(c *Client) any {
		var err error
		switch action {
		case 0:
			_, err = c.ReleaseHold(ctx, h.ID)
		case 1:
			_, err = c.ExtendHold(ctx, Extension{Hold: h.ID, End: w.now.AddDate(2, 0, 0)})
		case 2:
			_, err = c.AdjustHold(ctx, Adjustment{ID: id, Hold: h.ID, Increase: Units(3), Note: note})
		case 3:
			_, err = c.AdjustHold(ctx, Adjustment{ID: id, Hold: h.ID, Decrease: Units(8), Note: note})
		default:
			_, err = c.CaptureHold(ctx, Capture{ID: id, Hold: h.ID, Amount: Units(5), Note: note})
		}
		return err == nil
	})
}

func (w *twins) openAccount() {
	owner := fmt.Sprint("owner", w.random.IntN(12))
	id, _ := w.nextID()
	o := Opening{Name: fmt.Sprintf("%s:%d", owner, len(w.accounts)), CreditLine: Units(1_000_000), Metadata: &Metadata{"k": wordOf(id)}}
	var a Account
	w.same("opening", func(c *Client) any {
		a = must(c.OpenAccount(w.t.Context(), o))
		return a
	})
	w.accounts, w.metadata[a] = append(w.accounts, a), wordOf(id)
	if !slices.Contains(w.owners, owner) {
		w.owners = append(w.owners, owner)
	}
}

// changeAccount replaces or erases an account's metadata.
func (w *twins) changeAccount() {
	ctx, a, erase := w.t.Context(), oneOf(w, w.accounts[8:]), w.random.IntN(3) == 0
	id, _ := w.nextID()
	w.same("change", func(c *Client) any {
		if erase {
			return must(c.EraseMetadata(ctx, a))
		}
		v := Settings{Version: must(c.Describe(ctx, a))[0].Version, State: AccountOpen, CreditLine: new(Units(uint64(1_000_000 + len(w.ids)))), Metadata: &Metadata{"k": wordOf(id)}}
		return must(0, c.ChangeAccount(ctx, a, v))
	})
	if old := w.metadata[a]; old != "" {
		w.erased = append(w.erased, old)
	}
	w.metadata[a] = wordOf(id)
	if erase {
		delete(w.metadata, a)
	}
}
