package eventloop

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/search"
	"raftbank/internal/storage/store"
)

// diskReads counts a server's reads of its history and of its table.
type diskReads struct {
	inLoop, inJobs int
	working        bool // a job is running
	// sincePause counts the reads of a worker since it began or paused, and mostUnpaused is its maximum.
	sincePause, mostUnpaused int
	pauses                   int
}

func (d *diskReads) count() {
	if d.working {
		d.inJobs++
		d.sincePause++
		d.mostUnpaused = max(d.mostUnpaused, d.sincePause)
	} else {
		d.inLoop++
	}
}

func (d *diskReads) watch(fs vfs.FS) vfs.FS {
	return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileReadAt && strings.Contains(op.Path, "history-") {
			d.count()
		}
		return nil
	}))
}

type watchedTable struct {
	store.Table
	reads *diskReads
}

func (t watchedTable) Get(key, into []byte) ([]byte, bool, error) {
	t.reads.count()
	return t.Table.Get(key, into)
}

func (t watchedTable) Scan(from, to []byte, each func(key, value []byte) error) error {
	t.reads.count()
	return t.Table.Scan(from, to, each)
}

func (s *site) searchIndex() *search.Index {
	index := search.Open(search.Options{FS: vfs.NewMem(), Dir: "search", Logger: slog.New(slog.DiscardHandler)})
	s.t.Cleanup(func() { index.Close() })
	return index
}

// coldItems is how many things of each kind a coldSite has. Each is in another block.
const coldItems = 40

// Kinds of operation in a coldSite, which are the first bytes of their ids.
const (
	coldPayment = 10 + iota
	coldRefund
	coldHold
	coldIncrease
	coldCapture
	coldEndedHold
	coldErased
	coldFiller
	newPayment
)

func coldID(kind byte, n int) ledger.TransferID {
	return ledger.TransferID{kind, byte(n >> 8), byte(n)}
}

// coldOperation returns a payment of 1 from account 1 to account 2, with a text.
func coldOperation(kind byte, n int) ledger.Operation {
	t := ledger.Transfer{ID: coldID(kind, n), Debit: 1, Credit: 2, Amount: ledger.Units(1)}
	return ledger.Operation{t.Record()}.WithText("private")
}

// refundedPayment has coldItems refunds, and money left for as many more.
func refundedPayment() ledger.Operation {
	return ledger.Operation{ledger.Transfer{ID: coldID(coldPayment, 999), Debit: 3, Credit: 4, Amount: ledger.Units(2 * coldItems)}.Record()}
}

func refundNumber(n int) ledger.Operation {
	op, _ := ledger.NewRefund(coldID(coldRefund, n), refundedPayment(), []ledger.Amount{ledger.Units(1)})
	return op
}

// coldSite is a cluster whose payments, refunds, holds and settings are all on disk, and in no cache.
type coldSite struct {
	*agedSite
	lead    *node
	named   []shard.Account // they have metadata
	fillers int
}

func newColdSite(t *testing.T) *coldSite {
	s := &coldSite{agedSite: &agedSite{site: newSite(t, siteOptions{seed: 1, servers: 3, watched: true})}}
	s.tick(5)
	s.lead = s.leader(1)
	s.commit(ledger.Command{Kind: ledger.CmdAllocate, Numbers: []uint32{0}})
	s.commit(ledger.Command{Kind: ledger.CmdBarrier, Numbers: []uint32{1}})
	s.commit(ledger.Command{Kind: ledger.CmdRelease, Numbers: []uint32{1}})
	s.propose(refundedPayment())
	for n := range coldItems {
		s.addItems(n)
		s.fill(2 * store.BlockRows)
	}
	s.fill(1000)
	s.tick(20)
	s.restartAll()
	s.tick(20)
	s.lead = s.leader(1)
	return s
}

// addItems adds the n-th thing of each kind.
func (s *coldSite) addItems(n int) {
	hold := ledger.Transfer{ID: coldID(coldHold, n), Kind: ledger.KindHold, Debit: 5, Credit: 6, Amount: ledger.Units(5), UserData: 1000}
	ended := hold
	ended.ID = coldID(coldEndedHold, n)
	s.propose(slices.Concat(coldOperation(coldPayment, n), refundNumber(n), ledger.Operation{hold.Record()}.WithText("private"), ledger.Operation{ended.Record()}))

	first, _ := s.lead.state().Hold(coldID(coldHold, 0))
	last, _ := s.lead.state().Hold(ended.ID)
	increase := ledger.Transfer{ID: coldID(coldIncrease, n), Kind: ledger.KindIncrease, Debit: 5, Credit: 6, Amount: ledger.Units(1), UserData: first.Row + 1}
	capture := ledger.Transfer{ID: coldID(coldCapture, n), Kind: ledger.KindCapture, Debit: 5, Credit: 6, Amount: hold.Amount, UserData: last.Row + 1}
	s.propose([]ledger.Record{increase.Record(), capture.Record()})

	s.propose(coldOperation(coldErased, n))
	s.change(ledger.EraseText(coldID(coldErased, n)))

	opening := ledger.Opening{Name: fmt.Sprint("customer-", n), Metadata: `{"note":"private"}`}
	s.change(opening.Change(), ledger.Settings{Account: 1, Version: uint32(n), CreditLine: ledger.Units(uint64(n + 1))}.Change())
	opened, ok := s.lead.state().Find(opening.Name)
	require.True(s.t, ok)
	s.named = append(s.named, opened.Number)
}

func (s *coldSite) change(changes ...ledger.Change) {
	s.commit(ledger.Command{Kind: ledger.CmdChange, Changes: changes})
}

// fill adds some rows that name none of the other accounts.
func (s *coldSite) fill(rows int) {
	var records []ledger.Record
	for range rows {
		s.fillers++
		payer := shard.Account(400 + s.fillers%500)
		records = append(records, ledger.Transfer{ID: coldID(coldFiller, s.fillers), Debit: payer, Credit: payer + 1, Amount: ledger.Units(1)}.Record())
	}
	s.propose(records)
}

// runHeld runs the jobs that holdJobs has kept, but does not hand them back yet.
func (s *coldSite) runHeld() {
	require.NotEmpty(s.t, s.lead.held)
	for _, j := range s.lead.held {
		s.lead.work(j)
	}
}

// finishHeld hands back the jobs that runHeld has run, and lets all later jobs run.
func (s *coldSite) finishHeld() {
	s.holdJobs = false
	for _, j := range s.lead.held {
		s.lead.server.Worked(j)
	}
	s.lead.held = nil
	s.lead.due = true
	s.run()
}

// request sends the leader a request, and forgets the earlier replies and reads.
func (s *coldSite) request(m wire.Message) *wire.Reply {
	s.answers = nil
	s.forgetReads()
	return s.ask(s.lead, m)
}

// forgetReads resets the counts. It also replaces the only block in the leader's cache, which could
// hide a read, with a block of fillers.
func (s *coldSite) forgetReads() {
	s.lead.state().Lookup(coldID(coldFiller, 2500))
	for _, n := range s.nodes {
		n.reads = diskReads{}
	}
}

// results returns the results in all replies since request, in the order of their items.
func (s *coldSite) results() (all []wire.Result) {
	for _, reply := range s.answers {
		all = append(all, reply.Results...)
	}
	slices.SortFunc(all, func(a, b wire.Result) int { return int(a.Item) - int(b.Item) })
	return all
}

func (s *coldSite) stateOf(id ledger.TransferID) ledger.TransferState {
	o, _ := s.lead.state().Lookup(id)
	return o.State
}
