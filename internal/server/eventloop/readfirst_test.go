package eventloop

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// These tests have the requests that the Go client seldom or never sends on their own.
// lab/stack/lostblocks_test.go has the others.

// loseUnnoticed damages the block of a row on all servers, none of which knows it yet.
func (s *coldSite) loseUnnoticed(row uint64) {
	for _, id := range s.servers(1) {
		s.damageRow(id, row)
	}
}

func (s *coldSite) firstRowOf(id ledger.TransferID) uint64 {
	return s.lead.state().RowsOf(id)[0].Position
}

func (s *coldSite) wantNoServerPaused() {
	s.t.Helper()
	s.tick(2)
	for id, n := range s.nodes {
		require.False(s.t, n.server.Repairs().Stalled, "server %s", id)
	}
}

func TestRequestFailsAloneAtALostBlock(t *testing.T) {
	old := coldOperation(coldPayment, 7)
	fresh := paymentBetween(200, 201, 1)
	refund, _ := ledger.NewRefund(coldID(newPayment, 0), old, []ledger.Amount{ledger.Units(1)})
	fromCompany := ledger.Operation{ledger.Transfer{ID: old.ID(), Debit: shard.World, Credit: 2, Amount: ledger.Units(1)}.Record()}
	restricted := transfers(fromCompany, fresh)
	restricted.Restricted = true
	noVote := wire.Result{Code: ledger.ResultDefer}
	for name, c := range map[string]struct {
		request wire.Message
		status  wire.Status
		first   wire.Result // with StatusOK: the result of item 0, which needs the block
		pays    bool        // the request also has the new payment
	}{
		"retry":                  {transfers(old, fresh), wire.StatusOK, noVote, true},
		"token for refunds only": {restricted, wire.StatusOK, noVote, true},
		"refund":                 {transfers(refund, fresh), wire.StatusOK, wire.Result{Code: ledger.ResultDefer, Reason: ledger.ReasonTimedOut}, true},
		"inquiry":                {inquiryAbout(old.ID(), coldID(coldPayment, 20)), wire.StatusOK, noVote, false},
		"cancellation":           {&wire.CancelRequest{IDs: []ledger.TransferID{old.ID(), fresh.ID()}}, wire.StatusBusy, wire.Result{}, false},
		"refusal of an id":       {&wire.ChangeRequest{Changes: []ledger.Change{ledger.RefuseID(old.ID(), ledger.ReasonNoAccount)}}, wire.StatusBusy, wire.Result{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newColdSite(t)
			s.loseUnnoticed(s.firstRowOf(old.ID()))
			s.request(c.request)

			if c.status == wire.StatusBusy {
				require.Equal(t, []uint32{0}, s.answers[0].Damaged)
				require.Empty(t, s.results())
			} else {
				require.NotEmpty(t, s.results())
				require.Equal(t, c.first, s.results()[0])
				for _, other := range s.results()[1:] {
					require.NotEqual(t, ledger.ResultDefer, other.Code)
				}
			}
			s.wantReply(s.answers[0], c.status, "")
			s.wantNoReadsInLoops()
			s.wantNoServerPaused()
			require.Equal(t, c.pays, s.stateOf(fresh.ID()) == ledger.Committed)
		})
	}
}

func TestCertificateForAnIDInALostBlockIsIgnored(t *testing.T) {
	s := newColdSite(t)
	old := coldOperation(coldPayment, 7)
	s.loseUnnoticed(s.firstRowOf(old.ID()))
	votes := []txn.Vote{{ID: old.ID(), Digest: old.Digest(), Fact: ledger.FactYes}}
	finish := &wire.FinishRequest{Blocks: []txn.Block{s.keys.SignAt(1, shard.FirstVersion, txn.Stamp{}, votes)}}

	s.wantReply(s.request(finish), wire.StatusOK, "")
	s.wantNoServerPaused()
	require.Empty(t, s.lead.group().Alarm())
}

// The job of the first refund leaves the payment's block in its cache.
func TestCachedCopyDoesNotHideALostBlock(t *testing.T) {
	s := newColdSite(t)
	row := s.firstRowOf(refundedPayment().ID())
	s.request(transfers(refundNumber(coldItems)))
	require.Equal(t, ledger.Committed, s.stateOf(refundNumber(coldItems).ID()))
	s.tick(2) // the followers apply it

	s.loseUnnoticed(row)
	s.wantReply(s.request(transfers(refundNumber(coldItems+1))), wire.StatusOK, "are damaged")
	s.wantNoServerPaused()
}

func TestRetryOfARefundDoesNotNeedItsPayment(t *testing.T) {
	s := newColdSite(t)
	s.loseUnnoticed(s.firstRowOf(refundedPayment().ID()))
	s.request(transfers(refundNumber(20)))
	require.Len(t, s.results(), 1)
	require.Equal(t, ledger.Committed, s.results()[0].State)
}
