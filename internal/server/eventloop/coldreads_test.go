package eventloop

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/storage/store"
	"raftbank/lab/fixtures/skip"
)

func strong[A, R any](kind query.Kind[A, R], args A) *wire.QueryRequest {
	return kind.With(args).Message(wire.Header{}, true)
}

func datastore(body string) wire.Message {
	return &wire.AdminRequest{Kind: wire.AdminDatastore, Body: []byte(body)}
}

func searchFor(q serverapi.SearchQuery) wire.Message {
	return strong(query.Search, query.SearchArgs{Query: query.Encode(q)})
}

func metadataList() wire.Message {
	return strong(query.Accounts, query.AccountsArgs{Options: query.AccountOptions{Metadata: true}})
}

// coldQuery is a request for a page of old things.
type coldQuery struct {
	name    string
	request wire.Message
	// each occurs in the answer at least coldItems times, which shows that the page is a long one.
	// It is empty for an answer without a list of old things.
	each string
}

func (s *coldSite) queries() []coldQuery {
	paid := coldID(coldPayment, 7)
	const now = 1
	report := query.ReportArgs{Query: query.Encode(serverapi.ReportQuery{
		To: 60000, KnownNs: 1, End: s.lead.state().RowCount(), Limit: 100,
	})}
	accountEvents := []string{serverapi.EventAccountOpened, serverapi.EventAccountChanged}
	return []coldQuery{
		{name: "statement", request: strong(query.Statement, query.StatementArgs{Account: 1}), each: "private"},
		{name: "statement with holds", request: strong(query.Statement, query.StatementArgs{Account: 5}), each: "hold_ended"},
		{name: "period", request: strong(query.Period, query.PeriodArgs{Account: 1, Period: query.Interval{FromNs: 0, ToNs: 2}}), each: "private"},
		{name: "payment", request: strong(query.Transfer, query.ByID{ID: paid})},
		{name: "payment with its refunds", request: strong(query.Transfer, query.ByID{ID: paid, WithRefunds: true})},
		{name: "capture", request: strong(query.Transfer, query.ByID{ID: coldID(coldCapture, 7)})},
		{name: "refunds", request: strong(query.Refunds, query.ByID{ID: refundedPayment().ID()}), each: "refund_of"},
		{name: "payer's holds", request: strong(query.Holds, query.HoldsArgs{Account: 5}), each: "private"},
		{name: "payee's holds", request: strong(query.HoldsFor, query.AccountPage{Account: 6}), each: "private"},
		{name: "adjustments", request: strong(query.Holds, query.HoldsArgs{ID: coldID(coldHold, 0), Limit: 100}), each: "increase"},
		{name: "ended hold", request: strong(query.Holds, query.HoldsArgs{ID: coldID(coldEndedHold, 7)})},
		{name: "metadata", request: metadataList(), each: "private"},
		{name: "account changes", request: strong(query.AccountChanges, query.AccountPage{Account: 1}), each: "version"},
		{name: "past accounts", request: strong(query.PastAccounts, query.PastAccountsArgs{AtNs: now, Accounts: s.named}), each: "customer-"},
		{name: "closing balances", request: strong(query.Closing, query.ClosingArgs{Cursor: "1"}), each: "balance"},
		{name: "events", request: strong(query.Events, query.EventsArgs{Cursor: "0", Limit: 8000}), each: "private"},
		{name: "events of accounts", request: strong(query.Events, query.EventsArgs{Cursor: "0", Limit: 8000, Types: accountEvents}), each: "customer-"},
		{name: "events of erasures", request: strong(query.Events, query.EventsArgs{Cursor: "0", Limit: 8000, Types: []string{serverapi.EventTextErased}}), each: "erased"},
		{name: "rows", request: strong(query.Rows, query.RowsArgs{Cursor: "0", Limit: 8000}), each: "private"},
		{name: "search for captures", request: searchFor(serverapi.SearchQuery{Account: 5}), each: "hold_id"},
		{name: "search for holds", request: searchFor(serverapi.SearchQuery{Account: 5, Holds: true}), each: `"ended"`},
		{name: "search by id", request: searchFor(serverapi.SearchQuery{Text: "x", IDs: []string{paid.String()}})},
		{name: "account search", request: strong(query.AccountSearch, query.AccountSearchArgs{Query: `{"text":"private"}`}), each: "private"},
		{name: "related", request: strong(query.Related, query.RelatedArgs{Query: `{"accounts":[1]}`}), each: `"id"`},
		{name: "journal", request: strong(query.Journal, report), each: "parts"},
		{name: "dated statement", request: strong(query.Dated, query.DatedArgs{Query: report.Query, Account: 1}), each: "private"},
		{name: "trial balance", request: strong(query.TrialBalance, report)},
		{name: "group", request: strong(query.Group, report)},
		{name: "overdrawn", request: strong(query.Overdrawn, report)},
		{name: "past totals", request: strong(query.PastTotals, query.PastTotalsArgs{AtNs: now})},
		{name: "payment totals", request: strong(query.PaymentTotals, query.TotalsArgs{Query: `{"bounds":[0,2]}`})},
		{name: "customer sums", request: strong(query.CustomerSums, struct{}{})},
		{name: "ranking", request: strong(query.Ranking, query.RankingArgs{Query: "{}"})},
		{name: "decimals", request: strong(query.Decimals, query.DecimalsArgs{})},
		{name: "finality", request: strong(query.Finality, query.AtTime{AtNs: now})},
		{name: "chart", request: strong(query.Chart, query.AtTime{})},
		{name: "datastore", request: datastore(`{"from":3}`), each: "intra"},
		{name: "datastore of an account", request: datastore(`{"account":"3","before":4000}`), each: "intra"},
		{name: "datastore of an id", request: datastore(fmt.Sprintf(`{"id":%q}`, paid))},
		{name: "explain", request: &wire.AdminRequest{Kind: wire.AdminExplain, Body: fmt.Appendf(nil, `{"id":%q}`, paid)}},
	}
}

// makePastFinal moves the clocks on from time 1, at which all rows so far were written.
func (s *coldSite) makePastFinal() {
	for _, n := range s.nodes {
		n.aheadNs = 1e6
	}
	s.until("time 1 is final", func() bool { return s.lead.state().Final(1) })
}

func TestQueriesReadTheDiskOutsideTheLoop(t *testing.T) {
	s := newColdSite(t)
	s.makePastFinal()
	var kinds []wire.QueryKind
	for _, q := range s.queries() {
		s.tick(10) // renews the time for queries
		t.Run(q.name, func(t *testing.T) {
			reply := s.request(q.request)
			require.Equal(t, wire.StatusOK, reply.Status, reply.Text)
			require.Zero(t, s.lead.reads.inLoop)
			if q.each != "" {
				require.GreaterOrEqual(t, bytes.Count(reply.Body, []byte(q.each)), coldItems)
			}
		})
		if m, ok := q.request.(*wire.QueryRequest); ok {
			kinds = append(kinds, m.Kind)
		}
	}

	// A new kind of query needs a row in queries.
	slices.Sort(kinds)
	require.Equal(t, query.Numbers(), slices.Compact(kinds))
}

func TestOtherRequestsReadTheDiskOutsideTheLoop(t *testing.T) {
	s := newColdSite(t)

	// The newest row of this hold is in memory, but the row that placed it is not.
	hold, _ := s.lead.state().Hold(coldID(coldHold, 1))
	release := ledger.Transfer{ID: hold.ID, Kind: ledger.KindRelease, Debit: 5, Credit: 6, UserData: hold.Row + 1}
	s.propose([]ledger.Record{release.Record()})
	_, open := s.lead.state().Hold(hold.ID)
	require.False(t, open)

	// The other requests write. Apply reads the rows that they name.
	covered := map[wire.Type]bool{
		wire.TypeTransfer: true, wire.TypePrepare: true, wire.TypeFinish: true, wire.TypeCancel: true,
		wire.TypeChange: true, wire.TypeTable: true,
	}
	ids := []ledger.TransferID{coldID(coldPayment, 7), coldID(coldHold, 2), hold.ID}
	for _, c := range []struct {
		name    string
		request wire.Message
	}{
		{"id check", &wire.StatusRequest{IDs: ids, Lookup: true}},
		{"status of ids", &wire.StatusRequest{IDs: ids}},
		{"inquiry", inquiryAbout(ids...)},
		{"balance", &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1, 5}}},
		{"audit", &wire.AuditRequest{Step: wire.AuditCollect, Number: 1}},
		{"status of the server", &wire.AdminRequest{Kind: wire.AdminStatus}},
		{"check", &wire.AdminRequest{Kind: wire.AdminCheck}},
		{"founding time", foundingQuery()},
	} {
		s.tick(2) // renews the time for queries
		t.Run(c.name, func(t *testing.T) {
			reply := s.request(c.request)
			require.NotZero(t, reply.Request)
			require.Equal(t, wire.StatusOK, reply.Status, reply.Text)
			require.Zero(t, s.lead.reads.inLoop)
		})
		covered[wire.TypeOf(c.request)] = true
	}

	// A new type of request needs a row above.
	for kind := wire.TypeTransfer; kind < math.MaxUint8; kind++ {
		if wire.HeaderOf(wire.New(kind)) != nil {
			require.True(t, covered[kind], kind.String())
		}
	}
}

func inquiryAbout(ids ...ledger.TransferID) *wire.InquireRequest {
	m := &wire.InquireRequest{}
	for _, id := range ids {
		m.Items = append(m.Items, wire.Inquiry{ID: id, Participants: []shard.ID{1, 2}})
	}
	return m
}

// newSiteWithOldVote returns a bank of two clusters, in which C1 has voted on a payment of account 1.
// The vote is on disk, and C2 knows nothing of the payment.
func newSiteWithOldVote(t *testing.T) (*coldSite, ledger.Operation) {
	s := &coldSite{agedSite: &agedSite{site: newSite(t, siteOptions{seed: 1, servers: 1, watched: true})}}
	s.begin(childOptions{parent: 1, servers: 1})
	s.finish()
	s.tick(20)
	s.lead = s.leader(1)
	s.fill(2 * store.BlockRows)
	op := paymentBetween(1, siteAccounts, 1)
	s.request(&wire.PrepareRequest{Records: op, Digests: []ledger.Digest{op.Digest()}})
	s.fill(3000)
	require.True(t, s.lead.state().IsPrepared(op.ID()))
	return s, op
}

func TestOldVotesAreReadOutsideTheLoop(t *testing.T) {
	s, op := newSiteWithOldVote(t)
	balance := &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1}}
	wantAnswer := func(m wire.Message) {
		t.Helper()
		s.request(m)
		s.until("the request is answered", func() bool { return len(s.answers) > 0 })
		s.wantReply(s.answers[0], wire.StatusOK, "")
	}
	for _, m := range []wire.Message{
		&wire.StatusRequest{IDs: []ledger.TransferID{op.ID()}, Lookup: true},
		&wire.StatusRequest{IDs: []ledger.TransferID{op.ID()}},
		inquiryAbout(op.ID()),
		&wire.AdminRequest{Kind: wire.AdminInDoubt},
		strong(query.Transfer, query.ByID{ID: op.ID()}),
		balance, // it finds the payment undecided
	} {
		wantAnswer(m)
		require.Zero(t, s.lead.reads.inLoop, "%+v", m)
	}

	// Totals that cannot settle the payment compare the time of its vote with their period.
	s.isolate(s.leader(2).id)
	wantAnswer(strong(query.PaymentTotals, query.TotalsArgs{Query: `{"bounds":[0,2]}`}))
	require.Contains(t, string(s.answers[0].Body), `"behind":true`)
	require.Zero(t, s.lead.reads.inLoop)
}

func TestBalanceThatFinishesAPaymentDoesNotReadItsOldVote(t *testing.T) {
	s, op := newSiteWithOldVote(t)
	s.ask(s.leader(2), &wire.PrepareRequest{Records: op, Digests: []ledger.Digest{op.Digest()}})

	reply := s.request(&wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1}})
	require.Len(t, reply.Balances, 1)
	require.Zero(t, s.lead.reads.inLoop)
	require.Equal(t, ledger.Committed, s.stateOf(op.ID()))
}

func TestInquiryOfAShardLooksUpOldIDsOutsideTheLoop(t *testing.T) {
	s, _ := newSiteWithOldVote(t)
	var results []wire.Result
	s.drop = func(_, _ shard.ServerID, m wire.Message) bool {
		if reply, ok := m.(*wire.Reply); ok && reply.Request == askConn {
			results = append(results, reply.Results...)
		}
		return false
	}
	m := inquiryAbout(coldID(coldFiller, 1))
	m.Header = wire.Header{Request: askConn, Shard: 1, Placement: s.lead.state().Version()}
	s.forgetReads()
	s.lead.inbox = append(s.lead.inbox, Input{Peer: s.leader(2).id, Message: m})
	s.run()
	require.Len(t, results, 1)
	require.NotZero(t, s.lead.reads.inJobs)
	require.Zero(t, s.lead.reads.inLoop)
}

func TestRefundsDuringALookupAreInItsAnswer(t *testing.T) {
	for name, rowsMeanwhile := range map[string]int{"in memory": 1, "in a checkpoint": 1000} {
		t.Run(name, func(t *testing.T) {
			s := newColdSite(t)
			s.holdJobs = true
			s.request(strong(query.Refunds, query.ByID{ID: refundedPayment().ID()}))
			s.runHeld()

			s.propose(refundNumber(coldItems))
			s.fill(rowsMeanwhile)
			s.tick(20)
			s.finishHeld()
			require.Equal(t, coldItems+1, bytes.Count(s.reply.Body, []byte("refund_of")))
		})
	}
}

func TestRefundsOfANewPaymentNeedTheDiskOnlyAfterACheckpoint(t *testing.T) {
	s := newColdSite(t)
	payment := paymentBetween(100, 101, 2)
	refund, _ := ledger.NewRefund(coldID(newPayment, 0), payment, []ledger.Amount{ledger.Units(1)})
	s.propose(payment)
	s.propose(refund)
	refunds := strong(query.Refunds, query.ByID{ID: payment.ID()})
	require.Contains(t, string(s.request(refunds).Body), refund.ID().String())
	require.Zero(t, s.lead.reads.inLoop)
	require.Zero(t, s.lead.reads.inJobs)

	// The log grows, but the history does not. So the payment's rows and its id stay in memory.
	checkpoints := s.lead.checkpoints
	for s.lead.checkpoints < checkpoints+2 {
		s.propose(slices.Repeat(payment, 100))
		s.tick(1)
	}
	require.Contains(t, string(s.request(refunds).Body), refund.ID().String())
	require.Zero(t, s.lead.reads.inLoop)
}

// On a single processor, a payment waits for a job until that pauses.
func TestLongJobsPause(t *testing.T) {
	// A short page does not pause, and reads up to two blocks for each item.
	const mostReads = 2 * coldItems
	s := newColdSite(t)
	s.makePastFinal()
	for _, q := range s.queries() {
		if m, ok := q.request.(*wire.QueryRequest); ok && m.Kind == query.Events.Number {
			continue // their rate is guaranteed
		}
		s.tick(10) // renews the time for queries
		t.Run(q.name, func(t *testing.T) {
			require.Equal(t, wire.StatusOK, s.request(q.request).Status)
			require.LessOrEqual(t, s.lead.reads.mostUnpaused, mostReads)
		})
	}
}

// The metadata of many accounts shares a block, so this search takes long without reading much.
func TestSearchOfAccountsPausesBetweenAccounts(t *testing.T) {
	s := newColdSite(t)
	s.request(strong(query.AccountSearch, query.AccountSearchArgs{Query: `{"text":"missing"}`}))
	require.GreaterOrEqual(t, s.lead.reads.pauses, coldItems)
}

func TestBalanceReadsItsMetadataOutsideTheLoop(t *testing.T) {
	s := newColdSite(t)
	text := s.request(&wire.BalanceRequest{Strong: true, Accounts: []shard.Account{s.named[3]}, WithMetadata: true}).Metadata
	require.Contains(t, text, "private")
	require.Zero(t, s.lead.reads.inLoop)
	require.NotZero(t, s.lead.reads.inJobs)

	// Metadata that is erased while its job runs is not returned.
	s.holdJobs = true
	s.request(&wire.BalanceRequest{Strong: true, Accounts: []shard.Account{s.named[4]}, WithMetadata: true})
	s.runHeld()
	s.change(ledger.Settings{Account: s.named[4], Version: 1, SetsMetadata: true}.Change())
	s.finishHeld()
	require.Len(t, s.reply.Balances, 1)
	require.NotContains(t, string(s.reply.Body), "private")
}

func TestAnswersInMemoryNeedNoJob(t *testing.T) {
	s := newColdSite(t)
	s.holdJobs = true
	paid := coldOperation(newPayment, 0)
	s.propose(paid)
	for name, m := range map[string]wire.Message{
		"balance":     &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1}},
		"account":     strong(query.Accounts, query.AccountsArgs{Accounts: s.named[:1]}),
		"new payment": strong(query.Transfer, query.ByID{ID: paid.ID()}),
		"id check":    &wire.StatusRequest{IDs: []ledger.TransferID{paid.ID()}, Lookup: true},
	} {
		require.Equal(t, wire.StatusOK, s.request(m).Status, name)
		require.Empty(t, s.lead.held, name)
	}
}

func TestStatementShowsOneMoment(t *testing.T) {
	s := newColdSite(t)
	statement := strong(query.Statement, query.StatementArgs{Account: 1})
	before := s.request(statement).Body
	require.GreaterOrEqual(t, s.lead.reads.inJobs, coldItems)

	// The balance and the credit line change while the same statement waits for the disk.
	s.holdJobs = true
	s.request(statement)
	s.propose(coldOperation(newPayment, 0))
	s.change(ledger.Settings{Account: 1, Version: coldItems}.Change())
	s.runHeld()
	s.finishHeld()
	require.Equal(t, string(before), string(s.reply.Body))
}

func TestAnswersLackTextErasedMeanwhile(t *testing.T) {
	skip.Slow(t)
	for name, m := range map[string]wire.Message{
		"statement": strong(query.Statement, query.StatementArgs{Account: 1}),
		"period":    strong(query.Period, query.PeriodArgs{Account: 1, Period: query.Interval{FromNs: 0, ToNs: 2}}),
		"payment":   strong(query.Transfer, query.ByID{ID: coldID(coldPayment, 0)}),
		"holds":     strong(query.HoldsFor, query.AccountPage{Account: 6}),
		"metadata":  metadataList(),
		"rows":      allRows(),
		"datastore": datastore(`{"before":100}`),
	} {
		t.Run(name, func(t *testing.T) {
			s := newColdSite(t)
			s.makePastFinal()
			require.Contains(t, string(s.request(m).Body), "private")

			// All texts are erased after the job has read them.
			s.tick(2)
			s.holdJobs = true
			s.request(m)
			s.runHeld()
			var erasures []ledger.Change
			for n, a := range s.named {
				erasures = append(erasures, ledger.EraseText(coldID(coldPayment, n)), ledger.EraseText(coldID(coldHold, n)))
				erasures = append(erasures, ledger.Settings{Account: a, Version: 1, SetsMetadata: true}.Change())
			}
			s.change(erasures...)
			s.finishHeld()
			require.NotEmpty(t, s.reply.Body)
			require.NotContains(t, string(s.reply.Body), "private")

			// The next job does not find them in its cache either.
			s.tick(2)
			require.NotEmpty(t, s.request(m).Body)
			require.NotContains(t, string(s.reply.Body), "private")
		})
	}
}

func TestStatementsWaitInsteadOfBeingRefused(t *testing.T) {
	const readers = 500
	s := newColdSite(t)
	s.holdJobs = true
	for n := range uint64(readers) {
		m := strong(query.Statement, query.StatementArgs{Account: 1, Limit: 50})
		m.Header = wire.Header{Request: 1 + n, Shard: 1, Placement: shard.FirstVersion}
		s.lead.inbox = append(s.lead.inbox, Input{Conn: askConn, Message: m})
	}
	s.answers = nil
	s.tick(10)
	require.Len(t, s.lead.held, 3, "one caller runs several jobs, but only a few")
	require.Empty(t, s.answers)

	s.runHeld()
	s.finishHeld()
	s.tick(20)
	require.Len(t, s.answers, readers)
	for _, reply := range s.answers {
		require.Equal(t, wire.StatusOK, reply.Status, reply.Text)
	}
}
