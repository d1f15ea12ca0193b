package client

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// inIndexedBank runs a test with a fake clock. A split of C1 moves the accounts 6 to 10 to C3.
func inIndexedBank(t *testing.T, f func(t *testing.T, b *indexedBank, c *Client)) {
	synctest.Test(t, func(t *testing.T) {
		b := newIndexedBank(t)
		b.bank.StepNs = 1
		f(t, b, b.c)
	})
}

// silence stops or resumes the answers of a cluster.
func (b *indexedBank) silence(s shard.ID, silent bool) {
	b.set(func() {
		for _, server := range b.bank.Topology.Cluster(s).Servers {
			b.mute[server.ID] = silent
		}
	})
	if !silent {
		<-time.After(2 * time.Second) // lets the client find the leader again
	}
}

func TestChildsEventsWaitForItsParent(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx, q := t.Context(), EventQuery{Types: EventTypes()}
		q.After = must(c.Events(ctx, Now)).Next
		hold := Hold{ID: ID{1}, From: 9, To: 11, Amount: Units(1), End: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
		must(c.PlaceHold(ctx, hold))
		b.set(func() { b.split(1, true) })
		must(c.ReleaseHold(ctx, hold.ID))

		b.silence(1, true)
		page := must(c.EventsOf(ctx, q))
		if len(page.Events) > 0 || !slices.Equal(page.Silent, []string{"C1"}) {
			t.Fatalf("while the parent is silent: %+v", page)
		}
		b.silence(1, false)
		q.After = page.Next
		var got []string
		for _, e := range must(c.EventsOf(ctx, q)).Events {
			got = append(got, fmt.Sprint(e.Cluster, " ", e.Type))
		}
		if want := []string{"C1 hold_placed", "C3 hold_ended"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestEventsKeepTheirIDsAndWaitForAMovedAccount(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx, q := t.Context(), EventQuery{Types: EventTypes()}
		mustTransfer(t, c, 9, 10, 1)
		must(0, c.ChangeAccount(ctx, 9, Settings{State: AccountFrozen}))
		ids := func() (list []string) {
			for _, e := range must(c.EventsOf(ctx, q)).Events {
				list = append(list, e.EventID+asJSON(e.Account))
			}
			return list
		}
		before := ids()
		b.set(func() { b.split(1, true) })
		if after := ids(); len(before) != 2 || !slices.Equal(after, before) {
			t.Errorf("the events were %q and are now %q", before, after)
		}
		b.silence(3, true)
		if got := ids(); !slices.Equal(got, before[:1]) {
			t.Errorf("while the account's cluster is silent: %q", got)
		}
	})
}

// TestCursorsFromANewerTable: another process may have learned of a split first.
func TestCursorsFromANewerTable(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()
		for i := range byte(2) {
			mustTransfer(t, c, 9, 10, 1)
			must(c.PlaceHold(ctx, Hold{ID: ID{1, i}, From: 9, To: 11, Amount: Units(1), End: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}))
		}
		epoch := must(c.Audit(ctx)).Epoch
		var behind []*Client
		for range 5 {
			behind = append(behind, b.client())
		}
		b.set(func() { b.split(1, true) })
		mustTransfer(t, c, 9, uint64(Fees), 1)

		if page, err := behind[0].Events(ctx, must(c.Events(ctx, "")).Events[0].After); err != nil || len(page.Events) != 2 {
			t.Errorf("events: %+v, %v; want 2 events", page, err)
		}
		if page, err := behind[1].Search(ctx, SearchQuery{Cursor: must(c.Search(ctx, SearchQuery{Limit: 1})).Next}); err != nil || len(page.Transfers) != 2 {
			t.Errorf("search: %+v, %v; want 2 transfers", page, err)
		}
		_, next, _ := c.IncomingHolds(ctx, IncomingQuery{Payee: 11, Limit: 1})
		if holds, _, err := behind[2].IncomingHolds(ctx, IncomingQuery{Payee: 11, After: next}); err != nil || len(holds) != 1 {
			t.Errorf("incoming holds: %+v, %v", holds, err)
		}
		_, next, _ = c.ClosingPage(ctx, epoch, "", 7)
		if accounts, _, err := behind[3].ClosingPage(ctx, epoch, next, 1); err != nil || len(accounts) != 1 || accounts[0].Account != "8" {
			t.Errorf("closing: %+v, %v; want only account 8", accounts, err)
		}
		if h, err := behind[4].History(ctx, Fees, HistoryOptions{Cluster: 3}); err != nil || len(h.Lines) != 1 {
			t.Errorf("statement of a company account: %+v, %v", h, err)
		}

		// A bank that was restored from a backup before the split has fewer clusters, and another id.
		position := must(c.Events(ctx, Now)).Next
		if _, err := c.Events(ctx, "ff"+position[2:]+".7"); !errors.Is(err, ErrOtherBank) {
			t.Errorf("a position of a larger bank: %v", err)
		}
		if _, err := c.Events(ctx, position+".7"); !errors.Is(err, ErrRefused) {
			t.Errorf("a position with too many clusters: %v", err)
		}
	})
}

// TestClosingCrossesASplit splits the first cluster between two of its pages.
func TestClosingCrossesASplit(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()
		var stays, moves []Opening
		for i := 0; len(stays) < 2*closingPage; i++ {
			switch o := (Opening{Name: fmt.Sprint("owner", i)}); shard.SeriesOf(o.Name) / 1024 {
			case 0:
				stays = append(stays, o)
			case 1:
				moves = append(moves, o)
			}
		}
		// The first page ends with C1's share of @fees and two accounts that move.
		must(c.OpenAccounts(ctx, stays[:closingPage-14]...))
		mustTransfer(t, c, 1, uint64(Fees), 1)
		must(c.OpenAccounts(ctx, slices.Concat(moves, stays)...))
		epoch := must(c.Audit(ctx)).Epoch
		closing := func() (all []string) {
			must(0, c.Closing(ctx, epoch, func(page []AccountInfo) error {
				for _, a := range page {
					all = append(all, asJSON(a))
				}
				return nil
			}))
			return slices.Sorted(slices.Values(all))
		}
		before := closing()
		b.splitAfter(1, 1, true)
		if during := closing(); len(before) != 20+len(stays)+len(moves)+2 || !slices.Equal(during, before) || len(c.latest().topology.Clusters) != 3 {
			t.Errorf("%d accounts before the split, and %d others during it", len(before), len(during))
		}
	})
}

func TestParentsTombstoneDoesNotDecideAMovedTransfer(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx, id := t.Context(), ID{1}
		op := ledger.Operation{ledger.Transfer{ID: ledger.TransferID(id), Debit: 9, Credit: 11, Amount: ledger.Units(1)}.Record()}
		b.vote(op, 1, 2)
		b.set(func() { b.split(1, true) })

		b.silence(2, true)
		b.silence(3, true)
		if r := must(c.GetTransfer(ctx, id)); r.Outcome != "" || r.Reason != "" || r.Error == nil {
			t.Errorf("while only the parent answers: %+v", r)
		}
		b.silence(2, false)
		b.silence(3, false)
		if r := must(c.GetTransfer(ctx, id)); r.Outcome != Committed || len(r.Shards) != 2 || r.Shards[1].Cluster != "C3" {
			t.Errorf("once all answer: %+v", r)
		}
		b.finish(op, 1)
		var got []string
		for _, e := range must(c.Explain(ctx, id)).Events {
			got = append(got, fmt.Sprint(e.Cluster, " ", e.Kind, " ", e.Outcome, " ", e.Servers))
		}
		slices.Sort(got)
		want := []string{"C1 prepare yes [1 2 3 7 8 9]", "C1 tombstone moved [1 2 3]", "C2 prepare yes [4 5 6]", "C3 commit committed [7 8 9]"}
		if !slices.Equal(got, want) {
			t.Errorf("the timeline is %q, want %q", got, want)
		}
	})
}

func TestAnEarlierTransferKeepsItsKind(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		before := mustTransfer(t, c, 1, 9, 1).Transfer.ID
		b.set(func() { b.split(1, true) })
		for id, want := range map[ID]Kind{before: Intra, mustTransfer(t, c, 1, 9, 1).Transfer.ID: Cross} {
			if r := must(c.GetTransfer(t.Context(), id)); r.Kind != want || r.Outcome != Committed || len(r.Shards) != 2 {
				t.Errorf("want the kind %s, got %+v", want, r)
			}
		}
	})
}

// TestMoneyInTransitSurvivesASplit audits every moment around transfers from before the upgrade,
// which each cluster has dated by its own clock.
func TestMoneyInTransitSurvivesASplit(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		ctx := t.Context()
		n.set(func() { n.bank.StepNs = 1 })
		start := lastTime(t, c, 1)
		mustTransfer(t, c, 1, 9, 1) // C1's clock is now ahead
		must(c.Transfer(ctx, Transfer{From: 9, To: 11, Amount: Units(2), And: []Part{{From: 1, To: 12, Amount: Units(1)}}}))
		must(c.Transfer(ctx, Transfer{From: 11, To: 10, Amount: Units(3), And: []Part{{From: 10, To: Fees, Amount: Units(1)}}}))
		n.set(n.bank.Recover)
		n.set(n.bank.RaiseLevel)
		for range 8 {
			must(c.EraseText(ctx, ID{1})) // an entry on every cluster
		}
		audits := func() (all []PastAudit) {
			for ns := range time.Duration(8) {
				all = append(all, must(c.AuditAt(ctx, start.Add(ns), AuditAtOptions{})))
			}
			return all
		}
		before := audits()
		n.set(func() { n.bank.Split(1) })
		if after := audits(); asJSON(after) != asJSON(before) || !strings.Contains(asJSON(before), `"not_posted":["C1"]`) {
			t.Errorf("the audits were\n%s\nand are now\n%s", asJSON(before), asJSON(after))
		}
	})
}

// TestErasureRacesWithASplit splits before, between and after the clusters' answers. C3 has split
// already, so C1, C3 and C4 have copies.
func TestErasureRacesWithASplit(t *testing.T) {
	for replies := 1; replies <= 16; replies++ {
		inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
			ctx := t.Context()
			paid := must(c.Transfer(ctx, Transfer{From: 9, To: 11, Amount: Units(1), Note: Note{Reference: "secret"}})).Transfer.ID
			must(c.PlaceHold(ctx, Hold{ID: ID{1}, From: 7, To: 2, Amount: Units(1), End: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), Note: Note{Reference: "secret"}}))
			must(0, c.ChangeAccount(ctx, 7, Settings{State: AccountOpen, Metadata: &Metadata{"k": "secret"}}))
			b.set(func() {
				b.split(1, true)
				b.split(3, true)
			})
			b.splitAfter(replies, 3, true)
			must(c.EraseText(ctx, paid, ID{1}))
			must(c.EraseMetadata(ctx, 7))
			if text := b.storedText(); strings.Contains(text, "secret") {
				t.Errorf("with a split after %d replies, the clusters still have %q", replies, text)
			}
		})
	}
}

func TestErasingMetadataNamesACopyThatItMissed(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()
		must(0, c.ChangeAccount(ctx, 9, Settings{State: AccountOpen, Metadata: &Metadata{"k": "secret"}}))
		b.set(func() { b.split(1, true) })
		must(c.Describe(ctx, 9))
		b.set(func() { b.bank.Status[1] = wire.StatusNotReady })
		_, err := c.EraseMetadata(ctx, 9)
		if e := apiError(t, err, CodeUnavailable); !e.Retryable || !strings.Contains(e.Message, "may not be erased yet on C1") {
			t.Errorf("got %+v, want a retryable error that names C1", e)
		}
		b.set(func() { b.bank.Status[1], b.bank.Status[2] = 0, wire.StatusNotReady }) // C2 never had a copy
		must(c.EraseMetadata(ctx, 9))
		if text := b.storedText(); strings.Contains(text, "secret") {
			t.Errorf("the clusters still have %q", text)
		}
	})
}

func FuzzParseClosingCursor(f *testing.F) {
	table := must(smallTopology().Map().Split(shard.Split{Parent: 1, Child: 3}))
	f.Add("0.7.3~2048_4~1024_5")
	f.Add("4095.7.1")
	f.Fuzz(func(t *testing.T, text string) {
		c, ok := parseClosingCursor(text, 7)
		if !ok {
			return
		}
		if again, ok := parseClosingCursor(c.String(), 7); !ok || again.String() != c.String() {
			t.Errorf("%q does not survive encoding", text)
		}
		if cluster, _, fits := c.place(table, 7); fits && !c.atBank() && table.Position(cluster) < 0 {
			t.Errorf("%q names the cluster %s", text, cluster)
		}
	})
}
