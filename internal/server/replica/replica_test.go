package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/serverapi"
)

func TestTransferInsideAShard(t *testing.T) {
	b := newBank(t).boot()

	// Every account opens with 10, so the second transfer lacks funds.
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record()), "committed")
	wantResult(t, b.transfer(transfer{id: 2, from: 1, to: 2, amount: 8}.record()), "aborted(insufficient_funds)")

	// A retry gets the same outcome, with the time of the original.
	again := b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record())
	wantResult(t, again, "committed")
	require.Len(t, again.Results, 1)
	require.NotZero(t, again.Results[0].TimeNs)
	wantResult(t, b.transfer(transfer{id: 2, from: 1, to: 2, amount: 8}.record()), "aborted(insufficient_funds)")

	// Other content under a used id is a conflict.
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 4}.record()), "conflict")

	// Only the first transfer has moved money.
	b.tick(2)
	b.wantBalances(map[shard.Account]string{1: "7", 2: "13"})
	b.wantConsistent()
}

func TestInvalidRequestsWriteNoLogEntry(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	before, _ := b.replicas[lead].state.Applied()
	for name, c := range map[string]struct {
		m    wire.Message
		want wire.Status
	}{
		"another shard":           {transferOf(transfer{id: 1, from: 1001, to: 1002, amount: 1}.record()), wire.StatusWrongShard},
		"cross as intra":          {transferOf(transfer{id: 1, from: 1, to: 1002, amount: 1}.record()), wire.StatusWrongShard},
		"intra as cross":          {prepareOf(transfer{id: 1, from: 1, to: 2, amount: 1}.record()), wire.StatusWrongShard},
		"zero":                    {transferOf(transfer{id: 1, from: 1, to: 2, amount: 0}.record()), wire.StatusBadRequest},
		"no such account":         {transferOf(transfer{id: 1, from: 1, to: 9999, amount: 1}.record()), wire.StatusBadRequest},
		"no such company account": {transferOf(transfer{id: 1, from: shard.World + 5000, to: 1, amount: 1}.record()), wire.StatusBadRequest},
		"forged digest":           {&wire.PrepareRequest{Records: []ledger.Record{transfer{id: 1, from: 1, to: 1001, amount: 1}.record()}, Digests: []ledger.Digest{{1}}}, wire.StatusBadRequest},
		"bystander poison":        {&wire.InquireRequest{Poison: true, Items: []wire.Inquiry{{ID: id(1), Participants: []shard.ID{2, 3}}}}, wire.StatusBadRequest},
		"wrong shard in header":   {&wire.TransferRequest{Shard: 2, Records: []ledger.Record{transfer{id: 1, from: 1, to: 2, amount: 1}.record()}}, wire.StatusWrongShard},
	} {
		require.Equal(t, c.want, b.ask(lead, c.m).Status, name)
	}
	after, _ := b.replicas[lead].state.Applied()
	require.Equal(t, before, after)
}

func TestFollowerRedirectsToTheLeader(t *testing.T) {
	b := newBank(t).boot()
	lead := b.leader(1)
	follower := lead%3 + 1
	r := b.ask(follower, transferOf(transfer{id: 1, from: 1, to: 2, amount: 3}.record()))
	require.Equal(t, wire.StatusNotLeader, r.Status)
	require.Equal(t, lead, r.Leader)
}

func TestCrossShardCommit(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()

	// Both shards vote, and the money is pending.
	v1, v2 := b.prepare(1, rec), b.prepare(2, rec)
	wantResult(t, v1, "prepared")
	wantResult(t, v2, "prepared")
	b.tick(1)
	b.wantBalances(map[shard.Account]string{3: "10 out 4", 1003: "10 in 4"})

	// Only a repeated PREPARE gets a full result, with the time of the vote.
	again := b.prepare(1, rec)
	require.Len(t, again.Results, 1)
	require.NotZero(t, again.Results[0].TimeNs)
	require.Empty(t, v1.Results)

	// Each shard has signed a certificate. Together they commit the transfer.
	blocks := append(v1.Blocks, v2.Blocks...)
	require.Len(t, blocks, 2)
	require.NoError(t, b.keys.Verify(&blocks[0]))
	require.NoError(t, b.keys.Verify(&blocks[1]))
	for s := shard.ID(1); s <= 2; s++ {
		b.ask(b.leader(s), &wire.FinishRequest{Blocks: blocks})
	}
	b.tick(1)
	b.wantBalances(map[shard.Account]string{3: "6", 1003: "14"})
	wantResult(t, b.prepare(1, rec), "committed")
	b.wantConsistent()
}

func TestRefusalOfOneShardUndoesTheOther(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 11}.record()

	// The payee's shard votes yes. The payer's refuses, and says what was available.
	v2 := b.prepare(2, rec)
	v1 := b.prepare(1, rec)
	wantResult(t, v2, "prepared")
	wantResult(t, v1, "aborted(insufficient_funds)")
	require.Equal(t, ledger.Units(10), v1.Results[0].Available)
	require.Equal(t, shard.Account(3), v1.Results[0].Account)

	// Its certificate aborts the transfer on the payee's shard.
	b.ask(b.leader(2), &wire.FinishRequest{Blocks: v1.Blocks})
	b.tick(1)
	b.wantBalances(map[shard.Account]string{3: "10", 1003: "10"})
	wantResult(t, b.prepare(2, rec), "aborted(insufficient_funds)")
}

func TestForgedAndForeignCertificatesChangeNothing(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	v1 := b.prepare(1, rec)
	d := ledger.DigestOf(rec)
	stranger := &txn.KeyRing{Bank: b.keys.Bank, Keys: []txn.Key{{ID: 1, Secret: [32]byte{9}}}}
	yes := []txn.Vote{{ID: rec.ID(), Digest: d, Fact: ledger.FactYes}}
	no := []txn.Vote{{ID: rec.ID(), Digest: d, Fact: ledger.FactAborted, Reason: ledger.ReasonCancelled}}
	otherContent := []txn.Vote{{ID: rec.ID(), Digest: ledger.Digest{1}, Fact: ledger.FactAborted}}
	lies := []txn.Block{
		stranger.Sign(2, latest, yes), stranger.Sign(2, latest, no),
		b.keys.Sign(3, latest, no),           // signed by a shard that is not a participant
		b.keys.Sign(2, latest, otherContent), // about other content
		v1.Blocks[0],                         // this shard's own vote cannot stand in for C2's
	}
	for i := range lies {
		b.ask(b.leader(1), &wire.FinishRequest{Blocks: lies[i : i+1]})
	}
	b.tick(2)
	b.wantBalances(map[shard.Account]string{3: "10 out 4", 1003: "10"})
}

func TestRecoveryCommitsWhenAllVoted(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	b.prepare(1, rec)
	b.prepare(2, rec)
	b.tick(int(txn.DefaultTiming.InquireTicks) + 5)
	b.wantBalances(map[shard.Account]string{3: "6", 1003: "14"})
	b.wantConsistent()
}

func TestRecoveryAbortsWhenAShardNeverVoted(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	b.prepare(1, rec)
	b.tick(int(txn.DefaultTiming.PoisonTicks) - 10)
	b.wantBalances(map[shard.Account]string{3: "10 out 4"})
	b.tick(int(txn.DefaultTiming.InquireTicks) + 15)
	b.wantBalances(map[shard.Account]string{3: "10", 1003: "10"})

	// A late PREPARE finds the tombstone.
	wantResult(t, b.prepare(2, rec), "aborted(timed_out)")
	b.wantConsistent()
}

func TestRecoverySurvivesLeaderChangesOfBoth(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	b.prepare(1, rec)
	b.prepare(2, rec)
	b.kill(b.leader(1))
	b.kill(b.leader(2))
	b.waitLeaders(1, 2)
	b.tick(30)
	b.wantBalances(map[shard.Account]string{3: "6", 1003: "14"})
	b.wantConsistent()
}

func TestInquiryReportsNoneVoteOrConflict(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	q := wire.Inquiry{ID: rec.ID(), Digest: ledger.DigestOf(rec), Participants: []shard.ID{1, 2}}

	// The leader reports none before the vote, and a certificate after it.
	wantResult(t, b.ask(b.leader(1), &wire.InquireRequest{Items: []wire.Inquiry{q}}), "none")
	b.prepare(1, rec)
	b.tick(1)
	for _, s := range []shard.ServerID{1, 2, 3} { // a vote never changes, so any replica may report it
		r := b.ask(s, &wire.InquireRequest{Items: []wire.Inquiry{q}})
		wantResult(t, r, "prepared")
		require.Len(t, r.Blocks, 1, "server %d", s)
		require.Equal(t, ledger.FactYes, r.Blocks[0].Votes[0].Fact, "server %d", s)
	}

	// C2 has not voted, but only its leader may say so.
	follower := b.leader(2)%3 + 4
	r := b.ask(follower, &wire.InquireRequest{Items: []wire.Inquiry{q}})
	require.Equal(t, wire.StatusNotLeader, r.Status, "a follower answered NONE")

	// Other content under the id is certified as aborted.
	other := q
	other.Digest = ledger.Digest{5}
	r = b.ask(b.leader(1), &wire.InquireRequest{Items: []wire.Inquiry{other}})
	wantResult(t, r, "conflict")
	require.Equal(t, ledger.FactAborted, r.Blocks[0].Votes[0].Fact)
	require.Equal(t, other.Digest, r.Blocks[0].Votes[0].Digest)
}

func TestCancelIsForEveryContent(t *testing.T) {
	b := newBank(t).boot()
	for s := shard.ID(1); s <= 3; s++ {
		wantResult(t, b.ask(b.leader(s), &wire.CancelRequest{IDs: []ledger.TransferID{id(1)}}), "aborted(cancelled)")
	}
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record()), "aborted(cancelled)")
	wantResult(t, b.prepare(2, transfer{id: 1, from: 1, to: 1002, amount: 3}.record()), "aborted(cancelled)")
}

func TestStrongReadWaitsForWhatIsDecided(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	b.prepare(1, rec)
	b.prepare(2, rec)

	// Every vote is YES: the transfer is committed, and a read must see it at once.
	r := b.ask(b.leader(2), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1003}})
	got := r.Balances[0]
	require.Equal(t, ledger.Units(14), got.CreditsPosted)
	require.Zero(t, got.CreditsPending)
}

// A strong read must apply the net amount of all parts of a transfer to the account
// (models/parts.pml, BUG_READ).
func TestStrongReadSettlesAllParts(t *testing.T) {
	b := newBank(t).boot()
	op := ledger.Link(
		transfer{id: 1, from: 3, to: 1003, amount: 4}.record(),
		transfer{id: 1, from: 1003, to: 1004, amount: 3}.record(),
		transfer{id: 1, from: 3, to: 1003, amount: 2}.record(),
	)
	b.prepare(1, op...)
	b.prepare(2, op...)
	for account, want := range map[shard.Account]string{3: "4", 1003: "13", 1004: "13"} {
		home, _ := b.topology.ShardOf(account)
		r := b.ask(b.leader(home), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{account}})
		got := ledger.Account{Sums: r.Balances[0].Sums}
		require.Equal(t, want, got.Balance().String(), "account %d", account)
		require.Zero(t, got.CreditsPending, "account %d", account)
		require.Zero(t, got.DebitsPending, "account %d", account)
	}
}

// An abort of other content under the same id is proposed before the vote is applied. The leader
// must keep tracking the vote, because recovery and strong reads depend on that.
func TestFinishOfOtherContentDoesNotForgetTheVote(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	other := transfer{id: 1, from: 1005, to: 5, amount: 2}.record()
	no := b.keys.Sign(2, latest, []txn.Vote{{ID: rec.ID(), Digest: ledger.DigestOf(other), Fact: ledger.FactAborted, Reason: ledger.ReasonIDConflict}})
	b.call(b.leader(1), prepareOf(rec))
	b.call(b.leader(1), &wire.FinishRequest{Blocks: []txn.Block{no}})
	b.settle()
	b.prepare(2, rec)
	r := b.ask(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{3}})
	got := r.Balances[0]
	require.Equal(t, ledger.Units(4), got.DebitsPosted)
	require.Zero(t, got.DebitsPending)
}

// In a cluster of one, Raft answers a ReadIndex before the leader has committed an entry in its own
// term. After a restart, that index may be older than a write that was acknowledged.
func TestNoStaleReadAfterASingleServerRestarts(t *testing.T) {
	b := newBank(t)
	b.topology.Clusters[0].Servers = b.topology.Clusters[0].Servers[:1]
	b.boot()
	before := b.replicas[1].Group.ReplaysTo()
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record()), "committed")
	b.kill(1)
	hs, _, err := b.logs[1].InitialState()
	require.NoError(t, err)
	require.Greater(t, hs.GetCommit(), before)

	// The commit index was written without a sync, and is lost.
	commit := hs.GetCommit() - 1
	hs.Commit = &commit
	require.NoError(t, b.logs[1].SetHardState(hs))

	// Restart, and send a read at the first moment at which the server leads.
	b.start(1)
	r := b.replicas[1]
	asked := uint64(0)
	for range 100 {
		r.Tick()
		for r.HasWork() {
			out := r.Turn(0)
			b.take(1, out)
			require.NoError(t, b.logs[1].Append(out.HardState, out.Entries, out.Sync))
			if r.Group.IsLeader() && asked == 0 {
				asked = b.call(1, &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{2}})
			}
			b.take(1, r.Persisted())
			if r.Group.IsLeader() && asked == 0 {
				asked = b.call(1, &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{2}})
			}
		}
	}

	// The read includes the acknowledged transfer.
	require.Equal(t, ledger.Units(13), b.onlyReply(asked).Balances[0].CreditsPosted)
}

// A replica that has not applied GENESIS has no accounts yet, so it must refuse even stale reads.
func TestNoBalanceBeforeTheBankIsOpen(t *testing.T) {
	b := newBank(t)
	for _, s := range b.topology.Cluster(1).Servers {
		b.logs[s.ID] = newMemoryLog(b.members(1))
		b.start(s.ID)
	}
	require.Equal(t, wire.StatusNotReady, b.ask(1, &wire.BalanceRequest{Accounts: []shard.Account{3}}).Status)
}

func TestStrongReadDoesNotWaitForTheUndecided(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 4}.record())
	r := b.ask(b.leader(1), &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{3}})
	got := r.Balances[0]
	require.Equal(t, ledger.Units(0), got.DebitsPosted)
	require.Equal(t, ledger.Units(4), got.DebitsPending)
}

func TestDeferredRefusalCountsAcknowledgedCredits(t *testing.T) {
	b := newBank(t).boot()
	credit := transfer{id: 1, from: 1003, to: 3, amount: 5}.record()
	b.prepare(1, credit)
	b.prepare(2, credit) // committed by now, though not finished anywhere
	wantResult(t, b.transfer(transfer{id: 2, from: 3, to: 4, amount: 15}.record()), "committed")
	b.tick(1)
	b.wantBalances(map[shard.Account]string{3: "0", 4: "25"})
}

func TestDeferredRefusalFreesAbortedReservations(t *testing.T) {
	b := newBank(t).boot()
	debit := transfer{id: 1, from: 3, to: 1003, amount: 10}.record()
	b.prepare(1, debit)
	b.ask(b.leader(2), &wire.CancelRequest{IDs: []ledger.TransferID{debit.ID()}}) // aborted, but the funds are still reserved
	wantResult(t, b.transfer(transfer{id: 2, from: 3, to: 4, amount: 10}.record()), "committed")
	wantResult(t, b.transfer(transfer{id: 3, from: 3, to: 4, amount: 1}.record()), "aborted(insufficient_funds)")
}

func TestUndecidedReservationJustifiesARefusal(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 10}.record())
	wantResult(t, b.transfer(transfer{id: 2, from: 3, to: 4, amount: 1}.record()), "aborted(insufficient_funds)")
}

func TestDeferredItemLeavesItsBatch(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 10}.record())
	b.dropInquiries()

	// Item 0 needs the reserved funds. Item 1 is answered without waiting for it.
	n := b.call(b.leader(1), transferOf(
		transfer{id: 2, from: 3, to: 4, amount: 1}.record(),
		transfer{id: 3, from: 5, to: 6, amount: 1}.record(),
	))
	b.settle()
	r := b.onlyReply(n)
	require.Empty(t, r.Results)
	require.Equal(t, []wire.Run{{First: 1, Count: 1}}, r.Committed)

	// Item 0 gets a second reply once C2 answers.
	b.drop = nil
	b.tick(6)
	rs := b.replies[n]
	require.Len(t, rs, 2)
	require.Zero(t, rs[1].Results[0].Item)
}

func TestLostLeadershipLeavesTheOutcomeOpen(t *testing.T) {
	b := newBank(t).boot()
	old := b.leader(1)

	// A leader that is cut off proposes one transfer. A second waits behind it.
	b.cut[old] = true
	n := b.call(old, transferOf(transfer{id: 1, from: 1, to: 2, amount: 3}.record()))
	b.settle()
	gathered := b.call(old, transferOf(transfer{id: 2, from: 1, to: 2, amount: 1}.record()))
	b.settle()

	// It steps down. The first entry may survive, but the second was never proposed.
	b.tick(2 * raftgroup.ElectionTicks)
	require.Equal(t, wire.StatusLost, b.onlyReply(n).Status)
	require.Equal(t, wire.StatusNotLeader, b.onlyReply(gathered).Status)

	// Retries pay once, before and after the old leader returns.
	b.waitLeaders(1)
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record()), "committed")
	delete(b.cut, old)
	b.tick(10)
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record()), "committed")
	b.wantBalances(map[shard.Account]string{1: "7", 2: "13"})
	b.wantConsistent()
}

func TestNoStaleReadFromADeposedLeader(t *testing.T) {
	b := newBank(t).boot()
	old := b.leader(1)
	b.cut[old] = true
	n := b.call(old, &wire.BalanceRequest{Strong: true, Accounts: []shard.Account{1}})
	b.settle()
	b.waitLeaders(1)
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record()), "committed")
	b.tick(2)
	for _, r := range b.replies[n] {
		require.NotEqual(t, wire.StatusOK, r.Status, "a cut-off leader answered a strong read: %+v", r.Balances)
	}
}

func TestRestartReplaysTheLog(t *testing.T) {
	b := newBank(t).boot()
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record()), "committed")
	b.prepare(1, transfer{id: 2, from: 3, to: 1003, amount: 4}.record())
	b.tick(2)

	// After a restart of all servers, C1 has the same state.
	hash := b.replicas[1].state.Hash()
	for s := shard.ServerID(1); s <= 9; s++ {
		b.kill(s)
	}
	for s := shard.ServerID(1); s <= 9; s++ {
		b.start(s)
	}
	b.waitLeaders()
	for s := shard.ServerID(1); s <= 3; s++ {
		require.Equal(t, hash, b.replicas[s].state.Hash(), "server %d", s)
	}

	// A retry pays nothing more, and recovery aborts the prepared transfer.
	wantResult(t, b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record()), "committed")
	b.tick(130)
	b.wantBalances(map[shard.Account]string{1: "7", 2: "13", 3: "10"})
	b.wantConsistent()
}

func TestOtherConfigurationIsRefused(t *testing.T) {
	b := newBank(t).boot()
	b.kill(1)
	b.topology.OpeningBalance = 20
	b.start(1)
	b.tick(5)
	err := b.fatal[1]
	require.ErrorContains(t, err, "opening balance 20")
	require.ErrorContains(t, err, "created with 10")
}

func TestBusyRefusalLeavesNoTrace(t *testing.T) {
	b := newBank(t)
	b.limits.Prepared = 2
	b.boot()
	b.prepare(1, transfer{id: 1, from: 1, to: 1001, amount: 1}.record())
	b.prepare(1, transfer{id: 2, from: 2, to: 1002, amount: 1}.record())
	require.Equal(t, wire.StatusBusy, b.prepare(1, transfer{id: 3, from: 3, to: 1003, amount: 1}.record()).Status)
	_, known := b.replicas[b.leader(1)].state.Lookup(id(3))
	require.False(t, known, "BUSY left a trace")
}

func TestLostDataRaisesTheAlarm(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	d := ledger.DigestOf(rec)
	yes := []txn.Vote{{ID: rec.ID(), Digest: d, Fact: ledger.FactYes}}

	// Certificates of both shards, as if shard 1 had voted and then lost its log.
	lead := b.leader(1)
	b.ask(lead, &wire.FinishRequest{Blocks: []txn.Block{b.keys.Sign(1, latest, yes), b.keys.Sign(2, latest, yes)}})
	b.tick(1)

	// C1 serves nothing more, but C2 continues.
	r := b.ask(lead, transferOf(transfer{id: 2, from: 1, to: 2, amount: 1}.record()))
	require.Equal(t, wire.StatusNotReady, r.Status)
	require.Contains(t, r.Text, "lost data")
	require.NotZero(t, b.leader(2), "the other shards must go on")
	wantResult(t, b.transfer(transfer{id: 3, from: 1001, to: 1002, amount: 1}.record()), "committed")
}

func TestLeaderTransfer(t *testing.T) {
	b := newBank(t).boot()
	old := b.leader(1)
	b.replicas[old].Group.TransferLeadership()
	b.settle()
	b.tick(1)
	now := b.leader(1)
	require.NotEqual(t, old, now)
	require.NotZero(t, now)
}

func TestAdminQueriesReportTheShardsState(t *testing.T) {
	b := newBank(t).boot()
	b.transfer(transfer{id: 1, from: 1, to: 2, amount: 3}.record())
	b.transfer(transfer{id: 2, from: 1, to: 2, amount: 99}.record())
	b.prepare(1, transfer{id: 3, from: 3, to: 1003, amount: 4}.record())
	b.tick(1)

	// The history has GENESIS and three transfers. A limit keeps the newest rows.
	var d serverapi.ServerDatastore
	b.admin(1, wire.AdminDatastore, serverapi.DatastoreQuery{Limit: 2}, &d)
	require.Equal(t, uint64(4), d.Total)
	require.Equal(t, uint64(2), d.Truncated)
	require.Len(t, d.Entries, 2)
	require.Equal(t, "prepare", d.Entries[1].Kind)
	require.Equal(t, "yes", d.Entries[1].Outcome)
	require.Equal(t, "aborted", d.Entries[0].Outcome)
	require.Equal(t, "insufficient_funds", d.Entries[0].Reason)
	b.admin(1, wire.AdminDatastore, serverapi.DatastoreQuery{Account: "2"}, &d)
	require.Equal(t, uint64(2), d.Total, "datastore of account 2")

	// The prepared transfer is in doubt, and can be explained.
	var doubt serverapi.ServerInDoubt
	b.admin(b.leader(1), wire.AdminInDoubt, nil, &doubt)
	require.Len(t, doubt.Transfers, 1)
	require.Equal(t, id(3).String(), doubt.Transfers[0].ID)
	require.Len(t, doubt.Transfers[0].Participants, 2)
	var ex serverapi.ShardTransfer
	b.admin(2, wire.AdminExplain, serverapi.ExplainQuery{ID: id(3).String()}, &ex)
	require.Equal(t, "prepared", ex.State)
	require.Len(t, ex.Entries, 1)

	// The check finds that the totals balance.
	var check serverapi.ServerCheck
	b.admin(1, wire.AdminCheck, nil, &check)
	require.Equal(t, "10000", check.Totals[0].Customers)
	require.Equal(t, "-10000", check.Totals[0].Bank)
	require.Equal(t, 1, check.Prepared)

	// The status names the leader.
	var st serverapi.ServerStatus
	b.admin(1, wire.AdminStatus, nil, &st)
	require.NotNil(t, st.Leader)
	require.Equal(t, int(b.leader(1)), *st.Leader)
	require.NotZero(t, st.Applied)
}
