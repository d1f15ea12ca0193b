package cli

import (
	"fmt"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/serverapi"
)

// A scenario gives new servers a history or a fault, before the test's client connects.
type scenario func(testingT, *memServers)

// goldenScenarios has the scenarios by their names in the golden files.
var goldenScenarios = map[string]scenario{
	"funded":            funded,
	"paid":              paid,
	"timed-out":         timedOut,
	"in-doubt":          inDoubt,
	"voted":             voted,
	"in-transit":        inTransit,
	"lost-credit":       lostCredit,
	"reused-id":         reusedID,
	"down":              allDown,
	"minority":          minority,
	"c1-followers-down": stopped(2, 3),
	"c2-down":           stopped(4, 5, 6),
	"server5-down":      stopped(5),
	"unknown":           lostOutcomes,
	"lagging":           laggingFollowers,
	"diverged":          divergedReplica,
	"upgrade":           halfUpgraded,
	"one-page":          onlyFirstPage,
	"backlog":           backlog,
}

// sampleID is the id of the sample transfer, in which account 3 of C1 pays 4 to account 1003 of C2.
const sampleID = "01J9ZQ6X3K4M8N2P5R7T9V1W3Y"

// The servers that lead at first.
const (
	leaderOfC1 shard.ServerID = 1
	leaderOfC2 shard.ServerID = 4
	leaderOfC3 shard.ServerID = 7
)

func sampleTransfer(t testingT) ledger.Transfer {
	id, err := ledger.ParseTransferID(sampleID)
	require.NoError(t, err)
	return ledger.Transfer{ID: id, Debit: 3, Credit: 1003, Amount: ledger.Units(4)}
}

// prepare sends a transfer to only one of its clusters, and returns that cluster's signed vote.
func (s *memServers) prepare(leader shard.ServerID, transfer ledger.Transfer) []txn.Block {
	record := transfer.Record()
	request := &wire.PrepareRequest{Records: []ledger.Record{record}, Digests: []ledger.Digest{ledger.DigestOf(record)}}
	return s.bank.Handle(leader, request).Blocks
}

// run runs a command that must succeed, on a client of its own.
func (s *memServers) run(t testingT, args ...string) {
	c := s.openClient(t)
	code, _, errs := runFake(staysOpen{c}, "", nil, args...)
	require.NoError(t, c.Close())
	require.Zero(t, code, errs)
}

// timed starts the servers' clocks and delays their replies. In a synctest bubble, the latencies
// are the same on every run.
func timed(_ testingT, s *memServers) { s.started = time.Now() }

// funded raises the balance of account 3 to 1,204, under the id top-up.
func funded(t testingT, s *memServers) { s.run(t, "transfer", "@world", "3", "1194", "--id", "top-up") }

// paid commits the sample transfer.
func paid(t testingT, s *memServers) { s.run(t, "transfer", "3", "1003", "4", "--id", sampleID) }

// timedOut gives account 3 a transfer that the servers aborted after its client had disappeared.
func timedOut(_ testingT, s *memServers) {
	s.prepare(leaderOfC1, ledger.Transfer{ID: ledger.TransferID{1, 15: 1}, Debit: 3, Credit: 2003, Amount: ledger.Units(7)})
	s.bank.Recover()
}

// inDoubt prepares the sample transfer on C1. C2 has not heard of it.
func inDoubt(t testingT, s *memServers) { s.prepare(leaderOfC1, sampleTransfer(t)) }

// voted prepares the sample transfer on both clusters. Neither knows the other's vote.
func voted(t testingT, s *memServers) {
	s.prepare(leaderOfC1, sampleTransfer(t))
	s.prepare(leaderOfC2, sampleTransfer(t))
}

// inTransit commits the sample transfer on C1. C2 has voted, but does not know the outcome yet.
func inTransit(t testingT, s *memServers) { s.commitOnC1(t, s) }

// lostCredit commits the sample transfer on C1, but C2 has no record of it. The vote of C2 comes
// from another bank with the same key.
func lostCredit(t testingT, s *memServers) { s.commitOnC1(t, newMemServers()) }

func (s *memServers) commitOnC1(t testingT, payeeBank *memServers) {
	votes := s.prepare(leaderOfC1, sampleTransfer(t))
	votes = append(votes, payeeBank.prepare(leaderOfC2, sampleTransfer(t))...)
	s.bank.Handle(leaderOfC1, &wire.FinishRequest{Blocks: votes})
}

// reusedID commits one transfer on C1 and another on C3, under the same id.
func reusedID(_ testingT, s *memServers) {
	for leader, payer := range map[shard.ServerID]shard.Account{leaderOfC1: 1, leaderOfC3: 2001} {
		transfer := ledger.Transfer{ID: ledger.TransferID{1}, Debit: payer, Credit: payer + 1, Amount: ledger.Units(1)}
		s.bank.Handle(leader, &wire.TransferRequest{Records: []ledger.Record{transfer.Record()}})
	}
}

// onHosts spreads the servers of each cluster over the given machines.
func onHosts(hosts ...string) scenario {
	return func(_ testingT, s *memServers) {
		s.bank.Topology.Place(hosts...)
		for _, c := range s.bank.Topology.Clusters {
			s.bank.Leaders[c.Shard] = c.Servers[0].ID
		}
	}
}

func stopped(servers ...shard.ServerID) scenario {
	return func(_ testingT, s *memServers) { s.stopped = append(s.stopped, servers...) }
}

func allDown(_ testingT, s *memServers) {
	for _, server := range s.bank.Topology.Servers() {
		s.stopped = append(s.stopped, server.ID)
	}
}

// minority leaves C1 with only server 3, and so without a leader.
func minority(_ testingT, s *memServers) {
	s.stopped = append(s.stopped, 1, 2)
	s.bank.Leaders[1] = 0
}

// withFault returns a scenario in which every reply passes through fault.
func withFault(fault func(*exchange)) scenario {
	return func(_ testingT, s *memServers) { s.faults = append(s.faults, fault) }
}

// notServing replaces the reply by that of a server that runs, but cannot serve.
func (x *exchange) notServing(why string) {
	x.reply = &wire.Reply{Request: x.reply.Request, Status: wire.StatusNotReady, Text: why}
}

// waitingForPeers keeps the servers of C1 from serving.
var waitingForPeers = withFault(func(x *exchange) {
	if x.server < leaderOfC2 {
		x.notServing(fmt.Sprintf("server %s is waiting for servers 7 and 8 of C1", x.server))
	}
})

// lostOutcomes applies transfers, but loses the replies that have their votes and outcomes.
var lostOutcomes = withFault(func(x *exchange) {
	switch x.request.(type) {
	case *wire.TransferRequest, *wire.PrepareRequest, *wire.InquireRequest:
		x.reply = nil
	}
})

// laggingFollowers makes servers 2 and 3 keep answering with the balances of a new bank.
func laggingFollowers(_ testingT, s *memServers) {
	behind := newMemServers()
	s.faults = append(s.faults, func(x *exchange) {
		_, isRead := x.request.(*wire.BalanceRequest)
		if isRead && (x.server == 2 || x.server == 3) {
			x.reply = behind.bank.Handle(x.server, x.request)
		}
	})
}

// divergedReplica gives server 2 another state hash than its peers.
var divergedReplica = withFault(func(x *exchange) {
	if x.server == 2 {
		editAdminReply(x, wire.AdminCheck, func(check *serverapi.ServerCheck) { check.Hash.State = "9f86d081884c7d65" })
	}
})

// halfUpgraded reports version 0.1.0 on the followers of C1 and C2, and 0.2.0 on the other servers.
var halfUpgraded = withFault(func(x *exchange) {
	editAdminReply(x, wire.AdminStatus, func(status *serverapi.StatusReply) {
		status.Level = 0
		status.Version, status.MaxLevel = "0.2.0", 1
		if status.Role == "follower" && status.Shard < 3 {
			status.Version, status.MaxLevel = "0.1.0", 0
		}
	})
})

// onlyFirstPage fails the later pages of a statement, and of a datastore, whose first page it cuts
// to two rows.
var onlyFirstPage = withFault(func(x *exchange) {
	laterPage := false
	switch request := x.request.(type) {
	case *wire.QueryRequest:
		laterPage = request.Cursor != ""
	case *wire.AdminRequest:
		query, _ := view.Decode[serverapi.DatastoreQuery](request.Body)
		laterPage = query.Before != 0
	}
	if laterPage {
		x.notServing("is shutting down")
	}
	editAdminReply(x, wire.AdminDatastore, func(page *client.ServerDatastore) {
		page.Entries = page.Entries[len(page.Entries)-2:]
		page.Next = page.Entries[0].Row
		page.Truncated = page.Total - 2
	})
})

// backlog makes C1 report that its first transfer has been in doubt for a while, and that two more
// do not fit in its list.
var backlog = withFault(func(x *exchange) {
	if x.server < leaderOfC2 {
		editAdminReply(x, wire.AdminInDoubt, func(list *serverapi.ServerInDoubt) {
			list.Transfers[0].AgeMs = 1250
			list.Total += 2
		})
	}
})
