//go:build upgrade

package upgrade

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/lab/fixtures/process"
)

// TestBooksOfAFirstLevelBank pays between two clusters while none, one and both of them are at the
// newest format level. The bank then reports on those payments, and on one that 0.2.0 has stored.
func TestBooksOfAFirstLevelBank(t *testing.T) {
	u := storedBank(t, "1-books")
	postedNs := u.checkCommitTimes("first", false)

	u.payAcross("unfinished", false)
	u.booksAreRefused()
	u.raise(1)
	u.payAcross("half-finished", false)
	u.booksAreRefused()
	u.run(0, "upgrade finish", "The upgrade is finished")
	u.payAcross("finished", true)

	u.reportsOldHistory(postedNs)
	u.keepsBooks()
}

// raise raises the format level of one cluster.
func (u *upgrade) raise(id shard.ID) {
	_, err := process.Await(runBound, "the level is raised", func() (bool, string) {
		for _, s := range u.Topology.Cluster(id).Servers {
			reply, err := clienthook.Ask(u.t.Context(), s.Addr, &wire.ChangeRequest{
				Request: 1, Shard: id, Placement: shard.FirstVersion, Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)},
			})
			if err == nil && reply.Status == wire.StatusOK {
				return true, ""
			}
		}
		return false, "no server leads"
	})
	u.must(err)
}

// payAcross sends a transfer from C1 to C2, and checks its commit times.
func (u *upgrade) payAcross(text string, timed bool) {
	u.t.Helper()
	u.run(0, "transfer 1 1001 1 --id "+text)
	u.checkCommitTimes(text, timed)
}

// checkCommitTimes checks that both clusters of a transfer have recorded the time of the last vote if
// timed is set, and otherwise no commit time. It returns the times of their own rows for the commit.
func (u *upgrade) checkCommitTimes(text string, timed bool) (postedNs []int64) {
	u.t.Helper()
	id, err := client.TransferID(text)
	u.must(err)
	var commits []int64
	var lastVoteNs int64
	_, err = process.Await(runBound, "both clusters have committed", func() (bool, string) {
		r, err := u.Client.GetTransfer(u.t.Context(), id)
		commits, postedNs = nil, nil
		for _, s := range r.Shards {
			if len(s.Entries) == 2 {
				lastVoteNs = max(lastVoteNs, s.Entries[0].TimeNs)
				commits = append(commits, s.Entries[1].CommitNs)
				postedNs = append(postedNs, s.Entries[1].TimeNs)
			}
		}
		return len(commits) == 2, fmt.Sprintf("%+v %v", r, err)
	})
	u.must(err)
	if !timed {
		lastVoteNs = 0
	}
	require.Equal(u.t, []int64{lastVoteNs, lastVoteNs}, commits)
	return postedNs
}

// booksAreRefused checks that whatever needs format level 3 names the command that raises it.
func (u *upgrade) booksAreRefused() {
	u.t.Helper()
	ctx, books, date := u.t.Context(), u.Client.Books(), beforeFounding
	refused := func(what string) func(any, error) {
		return func(_ any, err error) {
			u.t.Helper()
			if err == nil || !strings.Contains(err.Error(), "raftbank upgrade finish") {
				u.t.Errorf("%s before the upgrade is finished: %v", what, err)
			}
		}
	}
	refused("opening an account")(books.OpenAccountWith(ctx, "@vat", client.CompanySettings{Type: client.Liability, Refundable: new(true)}))
	refused("setting the zone")(books.SetTimeZone(ctx, "Europe/Berlin"))
	refused("closing")(books.Close(ctx, date))
	refused("a dated payment")(u.Client.Transfer(ctx, client.Transfer{From: 2, To: 1002, Amount: client.Units(1), EffectiveDate: date}))
	refused("overdrawing")(u.Client.Transfer(ctx, client.Transfer{From: 2, To: 1002, Amount: client.Units(11), Overdraw: true}))
	refused("a trial balance")(books.TrialBalance(ctx, client.ReportQuery{}))
}

// beforeFounding is a day before the stored bank was founded.
const beforeFounding = "2026-11-26"

// reportsOldHistory checks the trial balance around the bank's first payment, which the release has
// committed on its two clusters at the times postedNs. Without a commit time, it is in transit in between.
func (u *upgrade) reportsOldHistory(postedNs []int64) {
	const founded = "@world 30000 0"
	first, last := time.Unix(0, slices.Min(postedNs)), time.Unix(0, slices.Max(postedNs))
	between := []string{founded, "numbered 1 30001"}
	switch {
	case first.Equal(last):
	case postedNs[0] < postedNs[1]:
		between = []string{founded, "numbered 1 30000", "in transit 0 1"}
	default:
		between = []string{founded, "numbered 0 30001", "in transit 1 0"}
	}
	u.trialBalanceIs(client.Period{KnownAt: first}, between...)
	u.trialBalanceIs(client.Period{KnownAt: last}, founded, "numbered 1 30001")
	u.trialBalanceIs(client.Period{}, founded, "numbered 4 30004")
}

// trialBalanceIs compares the names, debits and credits of a trial balance's lines.
func (u *upgrade) trialBalanceIs(p client.Period, want ...string) {
	u.t.Helper()
	trial, err := u.Client.Books().TrialBalance(u.t.Context(), client.ReportQuery{Period: p})
	u.must(err)
	var got []string
	for _, c := range trial.Currencies {
		for _, l := range c.Lines {
			got = append(got, fmt.Sprint(l.Name, " ", l.Debits, " ", l.Credits))
		}
	}
	if !slices.Equal(got, want) {
		u.t.Errorf("the trial balance of %+v has %q, want %q", p, got, want)
	}
}

// keepsBooks gives the upgraded bank a company account, dated payments and a closed period.
func (u *upgrade) keepsBooks() {
	ctx, books, date := u.t.Context(), u.Client.Books(), beforeFounding
	vat, err := books.OpenAccountWith(ctx, "@vat", client.CompanySettings{Type: client.Liability, Refundable: new(true)})
	u.must(err)
	for i, p := range []client.Transfer{
		{From: 2, To: 1002, Amount: client.Units(3), And: []client.Part{{From: 2, To: vat.Account, Amount: client.Units(2)}}, EffectiveDate: date},
		{From: 3, To: 1002, Amount: client.Units(15), Overdraw: true},
	} {
		p.ID, _ = client.TransferID(fmt.Sprint("books-", i)) // the text is valid
		_, err := u.Client.Transfer(ctx, p)
		u.must(err)
	}
	_, err = books.SetTimeZone(ctx, "UTC")
	u.must(err)
	_, err = books.Close(ctx, date)
	u.must(err)
	u.trialBalanceIs(client.Period{To: date}, "@vat 0 2", "numbered 5 3")
	u.trialBalanceIs(client.Period{}, "@world 30000 0", "@vat 0 2", "numbered 24 30022")
	journal, err := books.Journal(ctx, client.JournalQuery{})
	u.must(err)
	if payments := slices.DeleteFunc(journal.Payments, func(p client.JournalPayment) bool { return p.Key == "" }); len(payments) != 6 {
		u.t.Errorf("the journal has %d payments, want 6: %+v", len(payments), payments)
	}
}
