package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

func wantBadRequest(t *testing.T, r *wire.Reply, words string) {
	t.Helper()
	require.Equal(t, wire.StatusBadRequest, r.Status)
	require.Contains(t, r.Text, words)
}

func TestLeaderRefusesImplausibleDates(t *testing.T) {
	const today = 20_000
	b := newBank(t)
	b.clockNs = today * ledger.DayNs
	b.boot().tick(5)
	dated := func(n byte, to shard.Account, day ledger.Day) ledger.Record {
		return ledger.Transfer{ID: id(n), Debit: 1, Credit: to, Amount: ledger.Units(1), Terms: ledger.Terms{Day: day}}.Record()
	}
	wantBadRequest(t, b.transfer(dated(1, 2, today+1)), "effective date")
	wantBadRequest(t, b.transfer(dated(1, 2, 1)), "effective date")
	wantBadRequest(t, b.prepare(1, dated(1, 1001, today+1)), "effective date")
	wantResult(t, b.transfer(dated(1, 2, today)), "committed") // the refusals have not used the id
	wantResult(t, b.transfer(dated(2, 2, today-ledger.MaxDaysBack)), "committed")
}

// askLocally asks the leader of C1 without encoding the request, which would drop Restricted.
func (b *bank) askLocally(m wire.Message) *wire.Reply {
	b.nextCall++
	*wire.HeaderOf(m) = wire.Header{Request: b.nextCall, Shard: 1, Placement: b.version}
	b.replicas[b.leader(1)].StepClient(1, m)
	b.settle()
	return b.onlyReply(b.nextCall)
}

func TestRestrictedRequestDebitsNoAsset(t *testing.T) {
	const untyped, cash, vat = shard.Exchange + 1, shard.Exchange + 2, shard.Exchange + 3
	b := newBank(t)
	b.topology.BankAccounts = []string{"@escrow"}
	b.boot()
	index := 0
	add := func(e ledger.ChartEntry) {
		b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{e.Change(index)}})
		index++
	}
	add(ledger.ChartEntry{Kind: ledger.ChartOpen, Account: cash, Type: ledger.TypeAsset, Text: "@cash"})
	add(ledger.ChartEntry{Kind: ledger.ChartOpen, Account: vat, Type: ledger.TypeLiability, Text: "@vat"})
	add(ledger.ChartEntry{Kind: ledger.ChartType, Account: shard.World, Type: ledger.TypeEquity})

	// refund pays a company account, and refunds the payment with a restricted request.
	n := byte(0)
	refund := func(from shard.Account) *wire.Reply {
		n += 2
		payment := ledger.Link(
			transfer{id: n, from: 1, to: shard.Fees, amount: 1}.record(),
			transfer{id: n, from: 1, to: from, amount: 1}.record(),
		)
		wantResult(t, b.ask(b.leader(1), &wire.TransferRequest{Records: payment}), "committed")
		op, _ := ledger.NewRefund(id(n+1), payment, []ledger.Amount{ledger.Units(1), ledger.Units(1)})
		return b.askLocally(&wire.TransferRequest{Records: op.WithText("damaged"), Restricted: true})
	}

	// Such a refund may debit a liability, but none of these other accounts.
	wantResult(t, refund(vat), "committed")
	for _, from := range []shard.Account{shard.World, shard.Exchange, untyped, cash} {
		wantBadRequest(t, refund(from), "the right refund")
	}

	// It is refused once the liability has become an asset.
	add(ledger.ChartEntry{Kind: ledger.ChartType, Account: vat, Type: ledger.TypeAsset})
	wantBadRequest(t, refund(vat), "the right refund")

	// The rule also applies to a PREPARE.
	vote := prepareOf(ledger.Link(
		transfer{id: 99, from: cash, to: 1, amount: 1}.record(),
		transfer{id: 99, from: 1001, to: 1, amount: 1}.record(),
	)...)
	vote.Restricted = true
	wantBadRequest(t, b.askLocally(vote), "the right refund")
}

// A client that does not know a child must not conclude that every shard has an entry.
func TestChartOfAnOlderTableIsRefused(t *testing.T) {
	b := newBank(t).boot()
	b.split(1)
	old := wire.Header{Placement: shard.FirstVersion}
	lock := ledger.ChartEntry{Kind: ledger.ChartLock, Day: 1}.Change(0)
	b.wantWrongShard("an entry", b.ask(b.leader(1), &wire.ChangeRequest{Header: old, Changes: []ledger.Change{lock}}), 2)
	b.wantWrongShard("a query", b.ask(b.leader(1), &wire.QueryRequest{Header: old, Kind: query.Chart.Number, Strong: true}), 2)
}
