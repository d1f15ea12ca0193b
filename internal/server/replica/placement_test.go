package replica

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

// In these tests C4 takes over the accounts 501-1000 from C1.

// keepTablesFrom drops the greetings that would bring a new placement table to the given shards.
func (b *bank) keepTablesFrom(ids ...shard.ID) {
	b.drop = func(l envelope) bool {
		_, to, _ := b.topology.Server(l.to)
		greeting := wire.TypeOf(l.m) == wire.TypeGreet || wire.TypeOf(l.m) == wire.TypeGreetReply
		return greeting && slices.Contains(ids, to.Shard)
	}
}

// proposeSplit begins a split and returns as soon as the leader of C1 has queued SPLIT, so that new
// requests are logged after SPLIT.
func (b *bank) proposeSplit() {
	b.t.Helper()
	b.beginSplit(1)
	for range 200 {
		for _, s := range b.servers() {
			b.replicas[s].Tick()
		}
		if b.replicas[b.leader(1)].lead.handoverStep != nil {
			return
		}
		b.settle()
	}
	b.t.Fatal("SPLIT was not proposed")
}

// newBankWithoutRecoveryTimers returns a bank whose recovery timers do not expire during a test.
func newBankWithoutRecoveryTimers(t *testing.T) *bank {
	b := newBank(t)
	b.timing.InquireTicks, b.timing.PoisonTicks = 1000, 2000
	return b.boot()
}

func (b *bank) wantWrongShard(what string, r *wire.Reply, version shard.Version) {
	b.t.Helper()
	require.Equal(b.t, wire.StatusWrongShard, r.Status, what)
	require.Equal(b.t, version, r.Table.Version(), what)
	require.NoError(b.t, b.keys.VerifyTable(&r.Table), what)
	require.False(b.t, revealsState(r), what)
}

func (b *bank) wantUnknown(on shard.ID, n byte) {
	b.t.Helper()
	o, known := b.replicas[b.leader(on)].state.Lookup(id(n))
	require.False(b.t, known, "%s has recorded transfer %d as %s", on, n, o.State)
}

func inquiryAbout(rec ledger.Record, poison bool, parts ...shard.ID) *wire.InquireRequest {
	return &wire.InquireRequest{Poison: poison, Items: []wire.Inquiry{{ID: rec.ID(), Digest: ledger.DigestOf(rec), Participants: parts}}}
}

// requestsOfEveryKind returns requests for C1 under the first table. They use the ids 1 to 6.
func requestsOfEveryKind() []wire.Message {
	return []wire.Message{
		transferOf(transfer{id: 1, from: 600, to: 601, amount: 1}.record()),
		prepareOf(transfer{id: 2, from: 600, to: 1001, amount: 1}.record()),
		inquiryAbout(transfer{id: 3, from: 600, to: 1001, amount: 1}.record(), true, 1, 2),
		inquiryAbout(transfer{id: 4, from: 600, to: 1001, amount: 1}.record(), false, 1, 2),
		&wire.CancelRequest{IDs: []ledger.TransferID{id(5)}},
		&wire.ChangeRequest{Changes: []ledger.Change{ledger.RefuseID(id(6), ledger.ReasonNoAccount)}},
		&wire.StatusRequest{IDs: []ledger.TransferID{id(1)}},
		&wire.BalanceRequest{Strong: true, Accounts: []shard.Account{600}},
		query.Statement.With(query.StatementArgs{Account: 600}).Message(wire.Header{}, true),
		&wire.AuditRequest{Step: wire.AuditConfirm, Number: 1},
	}
}

// TestOldRequestsHaveNoEffect sends requests of the old version behind SPLIT, and again afterwards.
func TestOldRequestsHaveNoEffect(t *testing.T) {
	b := newBank(t).boot()
	b.proposeSplit()

	// Requests that are logged behind SPLIT get WRONG_SHARD, as do those that arrive later.
	var calls []uint64
	for _, m := range requestsOfEveryKind() {
		calls = append(calls, b.call(b.leader(1), m))
	}
	b.tick(2)
	for i, m := range requestsOfEveryKind() {
		b.wantWrongShard(wire.TypeOf(m).String()+" behind SPLIT", b.onlyReply(calls[i]), 2)
		for s := shard.ServerID(1); s <= 3; s++ {
			b.wantWrongShard(wire.TypeOf(m).String()+" after SPLIT", b.ask(s, m), 2)
		}
	}

	// Neither the parent nor the child has used up their ids.
	b.endSplit(1)
	for n := byte(1); n <= 6; n++ {
		b.wantUnknown(1, n)
		b.wantUnknown(4, n)
	}
	wantResult(t, b.transfer(transfer{id: 1, from: 600, to: 601, amount: 1}.record()), "committed")
	b.wantConsistent()
}

// TestWaitsEndAtSplit: a read, a deferral and a wait for finality all concern an account that moves.
func TestWaitsEndAtSplit(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	b.prepare(1, transfer{id: 1, from: 1001, to: 600, amount: 5}.record())
	b.dropInquiries()
	b.proposeSplit()
	leader := b.replicas[b.leader(1)]
	split := leader.queue.open // held back until the others wait
	leader.queue.open = nil
	calls := map[string]uint64{
		"read":     b.startRead(600),
		"deferral": b.send(b.leader(1), transferOf(transfer{id: 2, from: 600, to: 601, amount: 12}.record())),
		"final":    1 << 20,
	}
	awaitFinal(leader, leader.state.BookNs())
	b.wantNoReply("the deferral", calls["deferral"])

	// SPLIT answers all three with WRONG_SHARD.
	leader.queue.open = split
	b.settle()
	for what, n := range calls {
		b.wantWrongShard(what, b.onlyReply(n), 2)
	}

	// None is answered again, and the deferred transfer is not recorded.
	b.drop = nil
	b.endSplit(1)
	b.tick(deferTicks)
	for _, n := range calls {
		b.onlyReply(n)
	}
	b.wantUnknown(1, 2)
	b.wantUnknown(4, 2)
}

// TestCertificateKeepsItsVersion: a vote that is applied in the same turn as SPLIT was cast under the old table.
func TestCertificateKeepsItsVersion(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	b.proposeSplit()
	leader, rec := b.replicas[b.leader(1)], transfer{id: 1, from: 600, to: 1001, amount: 1}.record()

	// Queue a PREPARE just ahead of SPLIT. Its certificate has the old version.
	split := leader.queue.open
	leader.queue.open = nil
	n := b.call(b.leader(1), prepareOf(rec))
	leader.queue.open = append(leader.queue.open, split...)
	b.settle()
	r := b.onlyReply(n)
	require.Len(t, r.Blocks, 1)
	require.Equal(t, shard.Version(1), r.Blocks[0].Version())
	require.Equal(t, shard.Version(2), leader.smap.Version())

	// Afterwards, only the child certifies the vote, under the new version.
	b.endSplit(1)
	r = b.ask(b.leader(4), inquiryAbout(rec, false, 2, 4))
	require.Len(t, r.Blocks, 1)
	require.Equal(t, shard.Version(2), r.Blocks[0].Version())
	require.Equal(t, ledger.FactYes, r.Blocks[0].Votes[0].Fact)
	r = b.ask(b.leader(1), inquiryAbout(rec, false, 1, 2))
	require.Empty(t, r.Blocks, "the parent certifies an outcome of a vote that has moved")
}

// TestNewerCertificateIsIgnored: after the split, the parent writes a tombstone for a transfer on the
// child's account. A dishonest client shows it to C2, by whose table the parent still takes part.
func TestNewerCertificateIsIgnored(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)
	rec := transfer{id: 1, from: 1001, to: 600, amount: 5}.record()
	yes := b.prepare(2, rec).Blocks
	b.keepTablesFrom(2)
	b.split(1)
	b.replicas[b.leader(1)].lead.ungreeted = nil
	tombstone := b.ask(b.leader(1), inquiryAbout(rec, true, 1, 2)).Blocks
	require.Len(t, tombstone, 1)
	require.Equal(t, shard.Version(1), b.versionOf(2))

	// C2 has the old table. It ignores the tombstone, with or without its version.
	b.wantWrongShard("FINISH of a newer version", b.ask(b.leader(2), &wire.FinishRequest{Blocks: tombstone}), 1)
	stripped := slices.Clone(tombstone)
	stripped[0].Placement = 0
	b.ask(b.leader(2), &wire.FinishRequest{Placement: 1, Blocks: append(stripped, tombstone...)})
	b.wantBalances(map[shard.Account]string{1001: "10 out 5"})

	// It also ignores it once it has the new table.
	b.drop = nil
	b.tick(2 * greetEveryTicks)
	b.finish(2, tombstone...) // under the new table, the signer is not a participant
	b.wantBalances(map[shard.Account]string{1001: "10 out 5"})

	// The child's vote commits the transfer.
	yes = append(yes, b.prepare(4, rec).Blocks...)
	b.finish(2, yes...)
	b.finish(4, yes...)
	b.tick(1)
	b.wantBalances(map[shard.Account]string{1001: "5", 600: "15"})
}

// TestInheritedVotesFinishPromptly: the client finishes nothing, and no timer of recovery expires.
func TestInheritedVotesFinishPromptly(t *testing.T) {
	for _, greetings := range []bool{true, false} { // without them, the table has to travel with the inquiries
		b := newBankWithoutRecoveryTimers(t)

		// Three transfers have all their votes, and C2 refuses a fourth.
		for _, op := range []ledger.Operation{
			{transfer{id: 1, from: 600, to: 1001, amount: 1}.record()},
			{transfer{id: 2, from: 1002, to: 2, amount: 2}.record()},
			ledger.Link(
				transfer{id: 3, from: 3, to: 1003, amount: 3}.record(),
				transfer{id: 3, from: 603, to: 1003, amount: 4}.record(),
			),
		} {
			b.prepare(1, op...)
			b.prepare(2, op...)
		}
		refused := transfer{id: 4, from: 1004, to: 604, amount: 11}.record()
		b.prepare(1, refused)
		b.prepare(2, refused)
		if !greetings {
			b.keepTablesFrom(2, 3)
		}

		// Two ticks after the split, all four are finished.
		b.split(1)
		b.tick(2)
		b.wantBalances(map[shard.Account]string{600: "9", 1001: "11", 1002: "8", 2: "12", 3: "7", 603: "6", 1003: "17", 604: "10"})
		b.wantConsistent()
	}
}

// TestRecoveryAcrossSplits: C3 has open votes while it misses two versions, and while its partner's
// account moves twice.
func TestRecoveryAcrossSplits(t *testing.T) {
	recoverAcrossSplits(t, 1)
	recoverAcrossSplits(t, 4)
}

func recoverAcrossSplits(t *testing.T, secondParent shard.ID) {
	b := newBank(t).boot()
	b.dropInquiries()
	// One transfer has both votes, and the other only C3's.
	voted := transfer{id: 1, from: 2001, to: 900, amount: 1}.record()
	half := transfer{id: 2, from: 2002, to: 901, amount: 2}.record()
	b.prepare(3, voted)
	b.prepare(1, voted)
	b.prepare(3, half)
	b.cutOff(3, secondParent == 1) // C4 can split only after C3 has answered its greeting
	b.split(1)
	b.tick(4)
	b.cutOff(3, true)
	b.split(secondParent)
	// When C3 is back, recovery commits the first and aborts the second.
	b.cutOff(3, false)
	b.drop = nil
	b.tick(int(b.timing.PoisonTicks + 4*b.timing.InquireTicks))
	b.wantBalances(map[shard.Account]string{2001: "9", 900: "11", 2002: "10", 901: "10"})
	for id := shard.ID(1); id <= 5; id++ {
		b.wantAlarm(id, false)
	}
	b.wantConsistent()
}

// TestInquiryFetchesTheTable: C2 learns the table from the parent's WRONG_SHARD alone.
func TestInquiryFetchesTheTable(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 1001, to: 600, amount: 5}.record()
	b.keepTablesFrom(2)
	b.split(1)
	b.ask(b.leader(2), &wire.PrepareRequest{Placement: 1, Records: []ledger.Record{rec}, Digests: prepareOf(rec).Digests})
	b.until("C2 has the table", int(b.timing.InquireTicks)+2, func() bool { return b.versionOf(2) == 2 })
	b.wantUnknown(1, 1)
}

func TestTableRequest(t *testing.T) {
	b := newBank(t).boot()
	b.keepTablesFrom(2)
	b.split(1)

	// C2 lacks the new table, so it refuses a request of the new version.
	read := func() wire.Message { return &wire.BalanceRequest{Accounts: []shard.Account{1001}} }
	b.wantWrongShard("a leader that is behind", b.ask(b.leader(2), read()), 1)
	require.Equal(t, wire.StatusNotLeader, b.ask(4+(b.leader(2)-3)%3, read()).Status, "a follower that is behind")

	// It refuses a table that is altered, unsigned, or signed by another bank.
	table := b.ask(b.leader(1), &wire.AdminRequest{Placement: 1, Kind: wire.AdminStatus}).Table
	forged := table
	forged.Splits = []shard.Split{{Parent: 3, Child: 4, Servers: table.Splits[0].Servers}}
	other := &txn.KeyRing{Bank: txn.BankID{9}, Keys: b.keys.Keys}
	for _, bad := range []txn.Table{forged, {Splits: table.Splits}, other.SignTable(table.Splits)} {
		r := b.ask(b.leader(2), &wire.TableRequest{Table: bad})
		require.Equal(t, wire.StatusBadRequest, r.Status, "table %+v", bad)
		require.Equal(t, shard.Version(1), b.versionOf(2), "table %+v", bad)
	}

	// It accepts the real table, also a second time, and then serves the request.
	for range 2 {
		r := b.ask(b.leader(2), &wire.TableRequest{Table: table})
		require.Equal(t, wire.StatusOK, r.Status)
		require.Equal(t, shard.Version(2), r.Table.Version())
	}
	require.Len(t, b.ask(b.leader(2), read()).Balances, 1, "with the table")
}

func TestLearnerAnswersOnlyStatus(t *testing.T) {
	b := newBank(t).boot()
	b.cut[12] = true
	b.beginSplit(1)
	b.tick(20)
	require.Equal(t, "10", b.balanceAt(10, 600), "the learner has not caught up")
	for _, m := range append(requestsOfEveryKind(), &wire.BalanceRequest{Accounts: []shard.Account{600}}, &wire.TableRequest{}, &wire.AdminRequest{Kind: wire.AdminCheck}) {
		r := b.ask(10, m)
		require.Equal(t, wire.StatusNotReady, r.Status, "%s", wire.TypeOf(m))
		require.Zero(t, r.Leader, "%s", wire.TypeOf(m))
	}
	r := b.ask(10, &wire.AdminRequest{Kind: wire.AdminStatus})
	require.Contains(t, string(r.Body), "waiting for the split", "status")
}

// TestNewTableEndsAnAudit covers the parent, the child and a shard that only logs the table.
func TestNewTableEndsAnAudit(t *testing.T) {
	b := newBankWithoutRecoveryTimers(t)

	// The split waits for server 12, while a first audit is released.
	b.cut[12] = true
	b.beginSplit(1)
	released := b.barrier(all...)
	for _, s := range all {
		b.auditStep(s, wire.AuditRelease, released)
	}

	// A second audit begins just before SPLIT.
	number, cert := b.allocate()
	b.cut[12] = false
	b.until("the last learner is added", 50, func() bool {
		m, _ := b.replicas[b.leader(1)].state.Members()
		return len(m.Learners) == 3
	})
	for _, s := range all {
		b.wantAudit(b.auditStep(s, wire.AuditBarrier, number, cert), ledger.ResultWithholding)
	}
	held := b.send(b.leader(2), transferOf(transfer{id: 1, from: 1001, to: 1002, amount: 1}.record()))
	b.wantNoReply("a transfer during the audit", held)

	// The new table ends that audit before its timeout.
	b.until("C2 has the table", auditTimeoutTicks-1, func() bool { return b.versionOf(2) == 2 })
	wantResult(t, b.onlyReply(held), "committed")
	b.wantWrongShard("the old auditor", b.auditStep(1, wire.AuditConfirm, number), 2)

	// Both audits are void on every shard.
	b.endSplit(1)
	for s := shard.ID(1); s <= 4; s++ {
		for _, n := range []uint32{released, number} {
			b.wantAudit(b.auditStep(s, wire.AuditConfirm, n), ledger.ResultVoid)
			b.wantAudit(b.auditStep(s, wire.AuditCollect, n), ledger.ResultVoid)
		}
	}

	// A new audit covers all four shards.
	number = b.barrier(1, 2, 3, 4)
	for s := shard.ID(1); s <= 4; s++ {
		b.auditStep(s, wire.AuditRelease, number)
	}
	b.wantTotal(b.collect(number, 1, 2, 3, 4))
}

// restartFrom restarts a cluster, from earlier copies of its logs if there are any.
func (b *bank) restartFrom(id shard.ID, logs map[shard.ServerID]*memoryLog) {
	for _, s := range b.topology.Cluster(id).Servers {
		if logs != nil {
			b.logs[s.ID] = logs[s.ID]
		}
		b.startWithFreshTerm(s.ID, uint64(s.ID))
	}
}

func (b *bank) copyLogs(id shard.ID) map[shard.ServerID]*memoryLog {
	logs := map[shard.ServerID]*memoryLog{}
	for _, s := range b.topology.Cluster(id).Servers {
		logs[s.ID] = copyOf(b.t, b.logs[s.ID])
	}
	return logs
}

// TestLostSplitRaisesTheAlarm rolls the parent back to before the plan. No other shard has noted
// any of its entries, so only the table shows the loss.
func TestLostSplitRaisesTheAlarm(t *testing.T) {
	for _, lost := range []bool{true, false} {
		b := newBank(t).boot()
		logs := b.copyLogs(1)
		b.split(1)
		if !lost {
			logs = nil
		}
		b.restartFrom(1, logs)
		b.tick(60)
		b.wantAlarm(1, lost)
		text := b.alarms[1]
		if lost {
			require.Contains(t, text, "C4 was split from C1")
		}
		for id := shard.ID(2); id <= 4; id++ {
			b.wantAlarm(id, false)
		}
	}
}

// TestDeposedParentRaisesNoAlarm shows the table to a leader that was cut off before SPLIT.
func TestDeposedParentRaisesNoAlarm(t *testing.T) {
	b := newBank(t).boot()
	b.beginSplit(1)
	old := b.leader(1)
	paused := b.replicas[old]
	b.kill(old)
	b.endSplit(1)
	b.replicas[old] = paused
	b.cut[old] = true
	n := b.send(old, &wire.TableRequest{Table: b.ask(b.leader(1), &wire.TableRequest{}).Table})
	b.cut[old] = false
	b.tick(5)
	b.wantAlarm(1, false)
	require.Equal(t, wire.StatusNotLeader, b.onlyReply(n).Status)
}

// TestChildWitnessesALoss rolls C2 back to before the split, and to before a vote that only the
// child has seen.
func TestChildWitnessesALoss(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 1001, to: 600, amount: 5}.record()
	logs := b.copyLogs(2)
	b.split(1)
	b.tick(2 * greetEveryTicks)
	b.finish(4, append(b.prepare(2, rec).Blocks, b.prepare(4, rec).Blocks...)...)
	b.tick(1)
	b.wantBalances(map[shard.Account]string{600: "15"})
	b.restartFrom(2, logs)
	b.tick(60)
	b.wantAlarm(2, true)
	b.wantAlarm(4, false)
}

// TestOnlyTheOwnerExpiresAHold places a hold on each side before the split.
func TestOnlyTheOwnerExpiresAHold(t *testing.T) {
	b := newBank(t).boot()
	for n, payer := range []shard.Account{1, 600} {
		hold := ledger.Transfer{ID: id(byte(n + 1)), Kind: ledger.KindHold, Debit: payer, Credit: 1001, Amount: ledger.Units(4), UserData: 1}
		wantResult(t, b.transfer(hold.Record()), "committed")
	}

	// The holds expire after the split. Each ends only on the shard that has its payer.
	b.split(1)
	b.clockNs = 2e9
	b.tick(4 * expireEveryTicks)
	for n, owner := range []shard.ID{1, 4} {
		for _, s := range []shard.ID{1, 4} {
			state := b.replicas[b.leader(s)].state
			_, open := state.Hold(id(byte(n + 1)))
			_, ended := state.EndedHold(id(byte(n + 1)))
			require.False(t, open, "hold of %s on %s", owner, s)
			require.Equal(t, s == owner, ended, "hold of %s on %s", owner, s)
		}
	}
	wantResult(t, b.transfer(transfer{id: 3, from: 600, to: 601, amount: 10}.record()), "committed")
}
