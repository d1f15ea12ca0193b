package replica

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// builtPage asks the first shard for its events and builds the page. finish returns the reply.
func (b *bank) builtPage() (finish func() *wire.Reply) {
	b.t.Helper()
	b.holdPages = true
	r := b.replicas[b.leader(1)]
	n := b.call(b.leader(1), eventPage("0"))
	b.tick(1)
	job := r.NextWorker()
	require.NotNil(b.t, job, "no job builds the page")
	job.Run()
	return func() *wire.Reply {
		r.WorkerDone(job)
		b.tick(1)
		return b.onlyReply(n)
	}
}

func TestPageWaitsForNoScan(t *testing.T) {
	b := newBank(t).boot()
	b.addRows(100)
	r := b.replicas[b.leader(1)]

	// Other jobs start, and never end.
	r.Background(func(*ledger.Archive) {}, func() {})
	for i := range shard.Account(maxQueuedScans / 2) { // all of the caller's quota
		b.call(b.leader(1), query.PastAccounts.With(query.PastAccountsArgs{Accounts: []shard.Account{1 + i}}).Message(wire.Header{}, false))
		b.settle()
	}
	for r.NextWorker() != nil {
	}

	// A page of events is still built, and returns its quota.
	reply := b.builtPage()()
	require.Equal(t, wire.StatusOK, reply.Status, reply.Text)
	require.Equal(t, poolBytes, r.jobs.pools[eventPool].quota.Free())
}

func TestPollNeedsNoJob(t *testing.T) {
	b := newBank(t).boot()
	b.addRows(100)
	b.holdPages = true
	require.Equal(t, []int{5}, b.pageSizes(b.replicas[b.leader(1)].state.RowCount()-5, serverapi.BulkEvents))
}

func TestPageWaitsForItsConnection(t *testing.T) {
	b := newBank(t).boot()
	b.addRows(100)
	b.holdPages = true
	r := b.replicas[b.leader(1)]
	b.call(b.leader(1), eventPage("0"))
	b.tick(1)
	for _, unsent := range []int{maxUnsentBytes + 1, 0} {
		r.options.Unsent = func(uint64) int { return unsent }
		started := r.NextWorker() != nil
		require.Equal(t, unsent == 0, started, "with %d bytes unsent", unsent)
	}
}

func TestPageDoesNotCrossASplit(t *testing.T) {
	b := newBank(t).boot()
	b.addRows(100)
	finish := b.builtPage()
	b.split(1)
	b.wantWrongShard("the page", finish(), 2)
}

func TestPageLacksTextErasedMeanwhile(t *testing.T) {
	b := newBank(t).boot()
	b.addRows(100)
	for n := range byte(3) {
		op := ledger.Operation{transfer{id: 1 + n, from: 3, to: 4, amount: 1}.record()}.WithText(strings.Repeat(fmt.Sprint("note-", 1+n), 20))
		b.ask(b.leader(1), &wire.TransferRequest{Records: op})
	}

	// One text is erased after the page is built, but before it is sent.
	finish := b.builtPage()
	b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{ledger.EraseText(id(2))}})
	body := finish().Body
	for text, want := range map[string]bool{"note-1": true, "note-2": false, id(2).String(): true, "note-3": true} {
		require.Equal(t, want, bytes.Contains(body, []byte(text)), "whether the page has %q", text)
	}
}
