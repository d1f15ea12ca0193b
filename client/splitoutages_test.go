package client

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/balances"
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

		// A hold is placed on C1, moves to C3 in a split, and is released there.
		hold := Hold{ID: ID{1}, From: 9, To: 11, Amount: Units(1), End: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)}
		must(c.PlaceHold(ctx, hold))
		b.set(func() { b.split(1, true) })
		must(c.ReleaseHold(ctx, hold.ID))

		// The release is not reported while the earlier event cannot be read.
		b.silence(1, true)
		page := must(c.EventsOf(ctx, q))
		require.Empty(t, page.Events)
		require.Equal(t, []string{"C1"}, page.Silent)

		// Then both arrive in order.
		b.silence(1, false)
		q.After = page.Next
		var got []string
		for _, e := range must(c.EventsOf(ctx, q)).Events {
			got = append(got, fmt.Sprint(e.Cluster, " ", e.Type))
		}
		require.Equal(t, []string{"C1 hold_placed", "C3 hold_ended"}, got)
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

		// A split changes neither event.
		before := ids()
		b.set(func() { b.split(1, true) })
		after := ids()
		require.Len(t, before, 2)
		require.Equal(t, before, after)

		// The account's event needs the cluster that it has moved to.
		b.silence(3, true)
		require.Equal(t, before[:1], ids(), "while the account's cluster is silent")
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

		// Five clients connect before the split, one for each kind of read.
		var behind []*Client
		for range 5 {
			behind = append(behind, b.client())
		}
		b.set(func() { b.split(1, true) })
		mustTransfer(t, c, 9, uint64(Fees), 1)

		// Events continue from a position of the client that knows of the split.
		page, err := behind[0].Events(ctx, must(c.Events(ctx, "")).Events[0].After)
		require.NoError(t, err)
		require.Len(t, page.Events, 2)

		// So does a search.
		got, err := behind[1].Search(ctx, SearchQuery{Cursor: must(c.Search(ctx, SearchQuery{Limit: 1})).Next})
		require.NoError(t, err)
		require.Len(t, got.Transfers, 2)

		// So does a list of incoming holds.
		_, next, _ := c.IncomingHolds(ctx, IncomingQuery{Payee: 11, Limit: 1})
		holds, _, err := behind[2].IncomingHolds(ctx, IncomingQuery{Payee: 11, After: next})
		require.NoError(t, err)
		require.Len(t, holds, 1)

		// So do closing balances.
		_, next, _ = c.balances().ClosingPage(ctx, epoch, "", 7)
		accounts, _, err := behind[3].balances().ClosingPage(ctx, epoch, next, 1)
		require.NoError(t, err)
		require.Len(t, accounts, 1)
		require.Equal(t, "8", accounts[0].Account)

		// A statement can name the new cluster.
		h, err := behind[4].History(ctx, Fees, HistoryOptions{Cluster: 3})
		require.NoError(t, err)
		require.Len(t, h.Lines, 1)

		// A bank that was restored from a backup before the split has fewer clusters, and another id.
		position := must(c.Events(ctx, Now)).Next
		_, err = c.Events(ctx, "ff"+position[2:]+".7")
		require.ErrorIs(t, err, ErrOtherBank, "a position of a larger bank")
		_, err = c.Events(ctx, position+".7")
		require.ErrorIs(t, err, ErrRefused, "a position with too many clusters")
	})
}

// TestClosingCrossesASplit splits the first cluster between two of its pages.
func TestClosingCrossesASplit(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()
		var stays, moves []Opening
		for i := 0; len(stays) < 2*balances.PageSize; i++ {
			switch o := (Opening{Name: fmt.Sprint("owner", i)}); shard.SeriesOf(o.Name) / 1024 {
			case 0:
				stays = append(stays, o)
			case 1:
				moves = append(moves, o)
			}
		}
		// The first page ends with C1's share of @fees and two accounts that move.
		must(c.OpenAccounts(ctx, stays[:balances.PageSize-14]...))
		mustTransfer(t, c, 1, uint64(Fees), 1)
		must(c.OpenAccounts(ctx, slices.Concat(moves, stays)...))
		epoch := must(c.Audit(ctx)).Epoch
		closing := func() (all []string) {
			must(0, c.balances().Closing(ctx, epoch, func(page []AccountInfo) error {
				for _, a := range page {
					all = append(all, asJSON(a))
				}
				return nil
			}))
			return slices.Sorted(slices.Values(all))
		}

		// The list is the same with and without the split.
		before := closing()
		b.splitAfter(1, 1, true)
		during := closing()
		require.Len(t, before, 20+len(stays)+len(moves)+2)
		require.Equal(t, before, during)
		require.Len(t, c.latest().topology.Clusters, 3)
	})
}

func TestParentsTombstoneDoesNotDecideAMovedTransfer(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx, id := t.Context(), ID{1}

		// Both clusters vote, and then the payer moves from C1 to C3.
		op := ledger.Operation{ledger.Transfer{ID: ledger.TransferID(id), Debit: 9, Credit: 11, Amount: ledger.Units(1)}.Record()}
		b.vote(op, 1, 2)
		b.set(func() { b.split(1, true) })

		// The parent's answer alone gives no outcome.
		b.silence(2, true)
		b.silence(3, true)
		r, err := c.GetTransfer(ctx, id)
		require.ErrorIs(t, err, ErrUnavailable)
		require.Empty(t, r.Outcome)
		require.Empty(t, r.Reason)
		require.NotNil(t, r.Error)

		// The votes of C2 and C3 commit the transfer.
		b.silence(2, false)
		b.silence(3, false)
		r = must(c.GetTransfer(ctx, id))
		require.Equal(t, Committed, r.Outcome)
		require.Len(t, r.Shards, 2)
		require.Equal(t, "C3", r.Shards[1].Cluster)

		// Explain shows the vote on both parent and child, and the move.
		b.finish(op, 1)
		var got []string
		for _, e := range must(c.inspector().Explain(ctx, id)).Events {
			got = append(got, fmt.Sprint(e.Cluster, " ", e.Kind, " ", e.Outcome, " ", e.Servers))
		}
		slices.Sort(got)
		want := []string{"C1 prepare yes [1 2 3 7 8 9]", "C1 tombstone moved [1 2 3]", "C2 prepare yes [4 5 6]", "C3 commit committed [7 8 9]"}
		require.Equal(t, want, got)
	})
}

func TestAnEarlierTransferKeepsItsKind(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		before := mustTransfer(t, c, 1, 9, 1).Transfer.ID
		b.set(func() { b.split(1, true) })
		for id, want := range map[ID]Kind{before: Intra, mustTransfer(t, c, 1, 9, 1).Transfer.ID: Cross} {
			r := must(c.GetTransfer(t.Context(), id))
			require.Equal(t, want, r.Kind)
			require.Equal(t, Committed, r.Outcome)
			require.Len(t, r.Shards, 2)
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
			must(c.Erase(ctx, Erasure{IDs: []ID{{1}}})) // an entry on every cluster
		}
		audits := func() (all []PastAudit) {
			for ns := range time.Duration(8) {
				all = append(all, must(c.AuditAt(ctx, start.Add(ns), AuditAtOptions{})))
			}
			return all
		}

		// The audits show money in transit, and a split changes none of them.
		before := audits()
		n.set(func() { n.bank.Split(1) })
		require.Equal(t, asJSON(before), asJSON(audits()))
		require.Contains(t, asJSON(before), `"not_posted":["C1"]`)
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
			must(c.Erase(ctx, Erasure{IDs: []ID{paid, {1}}}))
			must(c.EraseMetadata(ctx, 7))
			require.NotContains(t, b.storedText(), "secret", "split after %d replies", replies)
		})
	}
}

func TestErasingMetadataNamesACopyThatItMissed(t *testing.T) {
	inIndexedBank(t, func(t *testing.T, b *indexedBank, c *Client) {
		ctx := t.Context()
		must(0, c.ChangeAccount(ctx, 9, Settings{State: AccountOpen, Metadata: &Metadata{"k": "secret"}}))
		b.set(func() { b.split(1, true) })
		must(c.Describe(ctx, 9))

		// The account has moved to C3, but C1 has a copy and is not ready.
		b.set(func() { b.bank.Status[1] = wire.StatusNotReady })
		_, err := c.EraseMetadata(ctx, 9)
		e := apiError(t, err, CodeUnavailable)
		require.True(t, e.Retryable)
		require.Contains(t, e.Message, "may not be erased yet on C1")

		// A retry succeeds once C1 is back.
		b.set(func() { b.bank.Status[1], b.bank.Status[2] = 0, wire.StatusNotReady }) // C2 never had a copy
		must(c.EraseMetadata(ctx, 9))
		require.NotContains(t, b.storedText(), "secret")
	})
}
