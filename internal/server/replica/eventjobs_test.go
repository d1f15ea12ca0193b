package replica

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// runPages runs jobs until no page of events can start.
func runPages(r *Replica) {
	ready := func(j *Job) bool {
		return j.lane.buildsPages() && r.jobs.mayStart(j.lane) && !r.jobs.pageWaits(j, r.options.Unsent)
	}
	for slices.ContainsFunc(r.jobs.queued, ready) {
		j := r.NextJob()
		j.Run()
		r.JobDone(j)
	}
}

// builtPage asks the first shard for its events and builds the page. finish returns the reply.
func (b *bank) builtPage() (finish func() *wire.Reply) {
	b.t.Helper()
	b.holdPages = true
	r := b.replicas[b.leader(1)]
	n := b.call(b.leader(1), eventPage("0"))
	b.tick(1)
	job := r.NextJob()
	if job == nil {
		b.t.Fatal("no job builds the page")
	}
	job.Run()
	return func() *wire.Reply {
		r.JobDone(job)
		b.tick(1)
		return b.onlyReply(n)
	}
}

func TestPageWaitsForNoScan(t *testing.T) {
	b := newBank(t).boot()
	b.addRows(100)
	r := b.replicas[b.leader(1)]
	r.Background(func(*ledger.Archive) {}, func() {})
	for i := range shard.Account(maxQueuedScans / 2) { // all of the caller's quota
		b.call(b.leader(1), &wire.QueryRequest{Kind: query.PastAccounts.Number, Accounts: []shard.Account{1 + i}, Text: "0"})
		b.settle()
	}
	for r.NextJob() != nil {
	}
	if reply := b.builtPage()(); reply.Status != wire.StatusOK || r.jobs.pages.Free() != maxQueuedPages {
		t.Errorf("status %d %s, with %d of the quota free", reply.Status, reply.Text, r.jobs.pages.Free())
	}
}

func TestPollNeedsNoJob(t *testing.T) {
	b := newBank(t).boot()
	b.addRows(100)
	b.holdPages = true
	if got := b.pageSizes(b.replicas[b.leader(1)].state.RowCount()-5, serverapi.BulkEvents); !slices.Equal(got, []int{5}) {
		t.Errorf("pages of %v events", got)
	}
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
		if started := r.NextJob() != nil; started != (unsent == 0) {
			t.Errorf("with %d bytes unsent, started is %t", unsent, started)
		}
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
		op := ledger.Operation{record(1+n, 3, 4, 1)}.WithText(strings.Repeat(fmt.Sprint("note-", 1+n), 20))
		b.ask(b.leader(1), &wire.TransferRequest{Records: op})
	}
	finish := b.builtPage()
	b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{ledger.EraseText(id(2))}})
	body := finish().Body
	for text, want := range map[string]bool{"note-1": true, "note-2": false, id(2).String(): true, "note-3": true} {
		if bytes.Contains(body, []byte(text)) != want {
			t.Errorf("the page has %q: %t", text, !want)
		}
	}
}
