package replica

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// ownerBank is a bank with two owners on C1. The first has three accounts.
type ownerBank struct {
	*bank
	owner, neighbour string
	numbers          map[string]shard.Account
}

func newOwnerBank(t *testing.T) *ownerBank {
	b := &ownerBank{bank: newBank(t).boot(), numbers: map[string]shard.Account{}}
	var owners []string
	for i := 0; len(owners) < 2; i++ {
		owner := fmt.Sprint("user-", i)
		if home, _ := b.topology.ShardOf(shard.InSeries(shard.SeriesOf(owner), 1)); home == 1 {
			owners = append(owners, owner)
		}
	}
	b.owner = owners[0]
	b.neighbour = owners[1]
	for _, name := range []string{b.owner, b.owner + ":a", b.owner + ":b", b.neighbour + ":a"} {
		opening := ledger.Opening{Name: name, CreditLine: ledger.Units(10)}.Change()
		reply := b.ask(b.leader(1), &wire.ChangeRequest{Changes: []ledger.Change{opening}})
		b.numbers[name] = reply.Results[0].Account
	}
	return b
}

// pay acknowledges a payment of 7 from C2, and leaves it prepared.
func (b *ownerBank) pay(name string) {
	b.acknowledge(ledger.Operation{transfer{id: 1, from: 1003, to: b.numbers[name], amount: 7}.record()})
}

// list sends a strong query to C1, and lets no time pass.
func (b *ownerBank) list(a query.AccountsArgs) uint64 {
	n := b.call(b.leader(1), query.Accounts.With(a).Message(wire.Header{}, true))
	b.settle()
	return n
}

// listed returns the accounts in the answer to a query.
func (b *ownerBank) listed(n uint64) []serverapi.Account {
	b.t.Helper()
	reply := b.onlyReply(n)
	require.Equal(b.t, wire.StatusOK, reply.Status, reply.Text)
	var page serverapi.Accounts
	require.NoError(b.t, json.Unmarshal(reply.Body, &page))
	return page.Accounts
}

// firstPage has the options with which clients list accounts.
func firstPage(limit uint32) query.AccountList {
	return query.AccountList{Options: query.AccountOptions{Metadata: true}, Limit: limit}
}

func TestOwnerListIncludesAnAcknowledgedPayment(t *testing.T) {
	owner := newOwnerBank(t).owner
	secondPage := firstPage(1)
	secondPage.Cursor = owner + ":a"
	for name, c := range map[string]struct {
		payee string
		list  query.AccountsArgs
	}{
		"the first page":  {owner + ":a", query.AccountsArgs{Prefix: owner + ":", AccountList: firstPage(1)}},
		"the second page": {owner + ":b", query.AccountsArgs{Prefix: owner + ":", AccountList: secondPage}},
		"the bare name":   {owner, query.AccountsArgs{Names: []string{owner}, AccountList: firstPage(0)}},
	} {
		t.Run(name, func(t *testing.T) {
			b := newOwnerBank(t)
			b.pay(c.payee)
			got := b.listed(b.list(c.list))
			require.Len(t, got, 1)
			require.Equal(t, "7", got[0].Balance)
			require.Equal(t, "0", got[0].PendingIn)
		})
	}
}

func TestPlainListIncludesAnAcknowledgedPayment(t *testing.T) {
	// The payee is not on the first page.
	b := newOwnerBank(t)
	b.pay(b.owner + ":b")
	require.Len(t, b.listed(b.list(query.AccountsArgs{AccountList: firstPage(1)})), 1)

	// The first page has settled the payment for the later ones too.
	require.Equal(t, "7", b.balanceAt(b.leader(1), b.numbers[b.owner+":b"]))
}

func TestRankingAndMetadataSearchWaitAsAPlainListDoes(t *testing.T) {
	for name, request := range map[string]wire.Message{
		"a ranking": query.Ranking.With(query.RankingArgs{Query: query.Encode(serverapi.RankingQuery{})}).Message(wire.Header{}, true),
		"a search":  query.AccountSearch.With(query.AccountSearchArgs{Query: query.Encode(serverapi.AccountSearch{})}).Message(wire.Header{}, true),
	} {
		b := newOwnerBank(t)
		b.dropInquiries()
		b.pay(b.owner + ":b")
		b.call(b.leader(1), request)
		b.settle()
		require.Equal(t, 1, b.replicas[b.leader(1)].settling.count[settleRead], name)
	}
}

func TestOwnerListIsFilteredAfterItsWait(t *testing.T) {
	// The owner's last account is overdrawn by a payment that is still prepared.
	b := newOwnerBank(t)
	b.acknowledge(ledger.Operation{transfer{id: 1, from: b.numbers[b.owner+":b"], to: 1003, amount: 7}.record()})

	overdrawn := firstPage(1)
	overdrawn.Options.Overdrawn = true
	got := b.listed(b.list(query.AccountsArgs{Prefix: b.owner + ":", AccountList: overdrawn}))
	require.Len(t, got, 1)
	require.Equal(t, "-7", got[0].Balance)
}

func TestOwnerListWaitsHalfASecondAtMost(t *testing.T) {
	const halfASecondTicks = 10
	for offset := range giveUpEveryTicks { // waits expire only at some ticks
		b := newOwnerBank(t)
		b.tick(offset)
		b.dropInquiries()
		b.pay(b.owner + ":a")
		page := query.AccountsArgs{Prefix: b.owner + ":", AccountList: firstPage(1)}

		// The list waits for C2, and then shows the payment as pending.
		n := b.list(page)
		b.tick(halfASecondTicks / 2)
		require.Empty(t, b.replies[n])
		b.tick(halfASecondTicks / 2)
		require.Equal(t, "7", b.listed(n)[0].PendingIn)

		// Once C2 counts as silent, the list does not wait.
		b.tick(untilSilentTicks)
		require.Equal(t, "7", b.listed(b.list(page))[0].PendingIn)
	}
}

func TestOtherQueriesForAccountsDoNotWait(t *testing.T) {
	// A payment to the owner's last account cannot be settled.
	b := newOwnerBank(t)
	b.dropInquiries()
	payee := b.owner + ":b"
	b.pay(payee)

	nextPage := firstPage(0)
	nextPage.Cursor = b.owner
	identity := query.AccountList{Options: query.AccountOptions{Identity: true}}
	for name, a := range map[string]query.AccountsArgs{
		"another owner":            {Prefix: b.neighbour + ":", AccountList: firstPage(0)},
		"an earlier page":          {Prefix: b.owner + ":", AccountList: firstPage(1)},
		"the bare name":            {Names: []string{b.owner}, AccountList: firstPage(0)},
		"a plain list's next page": {AccountList: nextPage},
		"a lookup of a name":       {Names: []string{payee}, AccountList: identity},
		"an old client's lookup":   {Names: []string{payee}},
		"a lookup of a number":     {Accounts: []shard.Account{b.numbers[payee]}, AccountList: firstPage(0)},
		"a list without metadata":  {Prefix: b.owner + ":"},
	} {
		require.Len(t, b.replies[b.list(a)], 1, name)
	}
}
