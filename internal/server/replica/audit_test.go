package replica

import (
	"encoding/json"
	"fmt"
	"math/big"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
)

// An audit adds up all shards while transfers continue (docs/internals/protocol/audits.md). These
// tests act as the auditing client, whose steps are:
//
//  1. ALLOCATE gets an audit number from C1, with a certificate (C1's signature of the number).
//  2. BARRIER marks the snapshot's position in a shard's log, called the cut. From then on, the
//     shard withholds its replies.
//  3. CONFIRM checks that a shard is still withholding. If all are, the snapshot is valid.
//  4. RELEASE ends the withholding. So does VOID, which abandons the audit.
//  5. COLLECT reads a shard's subtotal at the cut, also called its part of the snapshot.
//
// A vote's epoch is the number of the last cut before it in the log. Audit n includes a transfer
// only if all its votes have an epoch below n. The field bank.cut is unrelated to an audit's cut:
// it disconnects a server from the network.

// auditStep sends one step of an audit to a shard's leader, which replies even while it withholds
// other results. RELEASE and VOID need the certificate of the audit number, so auditStep adds it
// unless the caller passes blocks.
func (b *bank) auditStep(s shard.ID, step wire.AuditStep, number uint32, blocks ...txn.Block) *wire.Reply {
	b.t.Helper()
	if blocks == nil && (step == wire.AuditRelease || step == wire.AuditVoid) {
		_, cert := b.auditCertificate(number)
		blocks = append(blocks, cert)
	}
	return b.ask(b.leader(s), &wire.AuditRequest{Step: step, Number: number, Blocks: blocks})
}

func (b *bank) wantAudit(r *wire.Reply, want ledger.ResultCode) {
	b.t.Helper()
	require.Equal(b.t, wire.StatusOK, r.Status, r.Text)
	require.Len(b.t, r.Results, 1)
	require.Equal(b.t, want, r.Results[0].Code)
}

// allocate returns a new audit number and its certificate. It waits out the pause between audits.
func (b *bank) allocate() (uint32, txn.Block) {
	b.t.Helper()
	r := b.auditStep(1, wire.AuditAllocate, 0)
	for range auditPauseFactor * (auditTimeoutTicks + 3) {
		if len(r.Results) != 1 || r.Results[0].Code != ledger.ResultDefer {
			break
		}
		b.tick(1)
		r = b.auditStep(1, wire.AuditAllocate, 0)
	}
	b.wantAudit(r, ledger.ResultAllocated)
	return r.Results[0].Epoch, r.Blocks[0]
}

// barrier allocates an audit number, and makes the given shards withhold their results for it.
func (b *bank) barrier(shards ...shard.ID) uint32 {
	b.t.Helper()
	number, cert := b.allocate()
	for _, s := range shards {
		b.wantAudit(b.auditStep(s, wire.AuditBarrier, number, cert), ledger.ResultWithholding)
	}
	return number
}

// collect gathers the shards' parts of a snapshot.
func (b *bank) collect(number uint32, shards ...shard.ID) map[shard.ID]serverapi.ShardAudit {
	b.t.Helper()
	parts := map[shard.ID]serverapi.ShardAudit{}
	for _, s := range shards {
		r := b.auditStep(s, wire.AuditCollect, number)
		b.wantAudit(r, ledger.ResultReleased)
		var v serverapi.ShardAudit
		require.NoError(b.t, json.Unmarshal(r.Body, &v))
		parts[s] = v
	}
	return parts
}

func (b *bank) wantTotal(parts map[shard.ID]serverapi.ShardAudit) {
	b.t.Helper()
	sum := new(big.Int)
	for _, p := range parts {
		n, _ := new(big.Int).SetString(p.Totals[0].Customers, 10)
		sum.Add(sum, n)
	}
	require.Equal(b.t, b.topology.Total().String(), sum.String(), "the total of %+v", parts)
}

func (b *bank) finish(s shard.ID, blocks ...txn.Block) {
	b.t.Helper()
	b.ask(b.leader(s), &wire.FinishRequest{Blocks: blocks})
}

// wantNoReply checks that a request has no answer yet.
func (b *bank) wantNoReply(what string, n uint64) {
	b.t.Helper()
	require.Empty(b.t, b.replies[n], "%s was answered", what)
}

func (b *bank) send(s shard.ServerID, m wire.Message) uint64 {
	b.t.Helper()
	n := b.call(s, m)
	b.settle()
	return n
}

var all = []shard.ID{1, 2, 3}

// TestAuditWithHalfFinishedTransfers has a transfer in every state at the cut.
func TestAuditWithHalfFinishedTransfers(t *testing.T) {
	b := newBank(t).boot()
	votes := func(n byte, from, to shard.Account) []txn.Block {
		rec := transfer{id: n, from: from, to: to, amount: uint64(n)}.record()
		f, _ := b.topology.ShardOf(from)
		g, _ := b.topology.ShardOf(to)
		return append(b.prepare(f, rec).Blocks, b.prepare(g, rec).Blocks...)
	}
	b.finish(1, votes(1, 1, 1001)...)                              // finished only on the payer's shard
	b.finish(3, votes(2, 1002, 2001)...)                           // finished only on the payee's shard
	votes(3, 2003, 3)                                              // both shards have voted, neither has finished
	half := transfer{id: 4, from: 4, to: 1004, amount: 4}.record() // one side's vote comes after its cut
	b.prepare(1, half)
	b.prepare(1, transfer{id: 5, from: 5, to: 1005, amount: 5}.record()) // one side never votes
	refused := transfer{id: 6, from: 2006, to: 6, amount: 11}.record()   // the other side refuses
	b.prepare(1, refused)
	b.prepare(3, refused)

	// C1 and C2 make their cuts first. Two PREPAREs reach C2 before C3 makes its cut.
	number := b.barrier(1, 2)
	late := b.send(b.leader(2), prepareOf(half))
	later := transfer{id: 7, from: 1007, to: 2007, amount: 7}.record()
	b.send(b.leader(2), prepareOf(later))
	b.wantAudit(b.auditStep(1, wire.AuditConfirm, number), ledger.ResultWithholding)
	_, cert := b.auditCertificate(number)
	b.wantAudit(b.auditStep(3, wire.AuditBarrier, number, cert), ledger.ResultWithholding)
	b.wantNoReply("a vote from beyond the cut", late)

	// The late vote is revealed once the audit is confirmed and released.
	for _, s := range all {
		b.wantAudit(b.auditStep(s, wire.AuditConfirm, number), ledger.ResultWithholding)
	}
	for _, s := range all {
		b.wantAudit(b.auditStep(s, wire.AuditRelease, number), ledger.ResultReleased)
	}
	wantResult(t, b.onlyReply(late), "prepared")
	parts := b.collect(number, all...)
	b.wantTotal(parts)

	// Each shard began with 10000, and transfers 1 to 3 are in the snapshot. "10002 +3 -0, 1 of
	// 1000" means that the customers have 10002, which includes 3 incoming and 0 outgoing from 1
	// unfinished transfer, and that the shard has 1000 accounts.
	for s, want := range map[shard.ID]string{1: "10002 +3 -0, 1 of 1000", 2: "9999 +1 -2, 2 of 1000", 3: "9999 +0 -3, 1 of 1000"} {
		p, n := parts[s], parts[s].Totals[0]
		got := fmt.Sprintf("%s +%s -%s, %d of %d", n.Customers, n.In, n.Out, p.Unfinished, p.Accounts)
		require.Equal(t, want, got, "%s", s)
		require.Equal(t, "-10000", n.Bank, "%s", s)
	}

	// The transfer with the late vote commits, but no shard's subtotal includes it.
	b.tick(int(txn.DefaultTiming.InquireTicks) + 5)
	b.wantBalances(map[shard.Account]string{4: "6", 1004: "14"})
	b.wantTotal(b.collect(number, all...))
	b.tick(int(txn.DefaultTiming.PoisonTicks) + 50)
	b.wantTotal(b.collect(number, all...))
	b.wantConsistent()
}

// auditCertificate returns an audit number together with a certificate for it, signed as C1 would
// sign it.
func (b *bank) auditCertificate(number uint32) (uint32, txn.Block) {
	return number, b.keys.Sign(1, latest, []txn.Vote{{Fact: ledger.FactNumber, Epoch: number}})
}

// After BARRIER, no replica may answer a read or reveal anything about a later entry. All those
// replies are sent after RELEASE or VOID.
func TestRepliesAreWithheldDuringAnAudit(t *testing.T) {
	for name, end := range map[string]wire.AuditStep{"release": wire.AuditRelease, "void": wire.AuditVoid} {
		t.Run(name, func(t *testing.T) {
			b := newBank(t).boot()
			before := transfer{id: 1, from: 3, to: 1003, amount: 1}.record()
			b.prepare(1, before)
			b.tick(1)
			number := b.barrier(1)
			b.tick(1)
			lead := b.leader(1)
			follower := lead%3 + 1
			rec := transfer{id: 2, from: 1, to: 2, amount: 3}.record()
			cross := transfer{id: 3, from: 4, to: 1004, amount: 1}.record()
			balance := func(strong bool) wire.Message {
				return &wire.BalanceRequest{Strong: strong, Accounts: []shard.Account{1}}
			}

			// An inquiry asks for a transfer's state. With poison, it also makes a shard that has
			// not voted refuse the transfer.
			inquire := func(rec ledger.Record, poison bool) wire.Message {
				return &wire.InquireRequest{Poison: poison, Items: []wire.Inquiry{inquiryOf(rec, 1, 2)}}
			}
			asked := []struct {
				what string
				n    uint64
			}{
				{"a transfer", b.send(lead, transferOf(rec))},
				{"a transfer that is known", b.send(lead, transferOf(rec))},
				{"a vote", b.send(lead, prepareOf(cross))},
				{"a refusal", b.send(lead, transferOf(transfer{id: 4, from: 5, to: 6, amount: 11}.record()))},
				{"a strong read", b.send(lead, balance(true))},
				{"a stale read of the leader", b.send(lead, balance(false))},
				{"a stale read of a follower", b.send(follower, balance(false))},
				{"a status", b.send(lead, &wire.StatusRequest{IDs: []ledger.TransferID{rec.ID()}})},
				{"an inquiry", b.send(lead, inquire(cross, false))},
				{"an inquiry at a follower", b.send(follower, inquire(cross, false))},
				{"an inquiry about an unknown id", b.send(lead, inquire(transfer{id: 9, from: 4, to: 1004, amount: 1}.record(), false))},
				{"a poisoned inquiry", b.send(lead, inquire(transfer{id: 8, from: 4, to: 1004, amount: 1}.record(), true))},
				{"a cancel", b.send(lead, &wire.CancelRequest{IDs: []ledger.TransferID{id(7)}})},
				{"the history", b.send(follower, &wire.AdminRequest{Kind: wire.AdminDatastore, Body: []byte("{}")})},
			}

			// Another shard's leader asks a follower.
			other := b.leader(2)
			b.replicas[follower].StepPeer(other, b.copied(&wire.InquireRequest{
				Request: 77, Shard: 1, Placement: 1, Items: []wire.Inquiry{inquiryOf(cross, 1, 2)},
			}))
			peerAnswers := 0
			b.drop = func(l envelope) bool {
				if m, ok := l.m.(*wire.Reply); ok && m.Request == 77 {
					peerAnswers++
				}
				return false
			}

			// None of these requests is answered during the audit.
			b.tick(1)
			for _, a := range asked {
				b.wantNoReply(a.what, a.n)
			}
			require.Zero(t, peerAnswers, "a follower answered another shard's inquiry")

			// Replies that reveal nothing about entries are still sent, and entries are still
			// applied.
			require.Equal(t, wire.StatusNotLeader, b.ask(follower, transferOf(rec)).Status)
			yes := b.prepare(2, before)
			b.finish(1, yes.Blocks...)
			b.tick(1)
			b.wantBalances(map[shard.Account]string{1: "7", 3: "9", 4: "10 out 1"})

			// When the audit ends, each gets exactly one reply.
			want := ledger.ResultReleased
			if end == wire.AuditVoid {
				want = ledger.ResultVoid
			}
			b.wantAudit(b.auditStep(1, end, number), want)
			b.tick(1)
			for _, a := range asked {
				require.Len(t, b.replies[a.n], 1, a.what)
				require.Equal(t, wire.StatusOK, b.replies[a.n][0].Status, a.what)
			}
			require.Equal(t, 1, peerAnswers)
			b.wantAudit(b.auditStep(1, wire.AuditConfirm, number), want)
		})
	}
}

// An error status applies to all items of a request that are still unanswered, so it must not
// overtake withheld results of the same request.
func TestRefusalWaitsBehindWithheldResults(t *testing.T) {
	b := newBank(t).boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 10}.record())
	b.barrier(1)

	// One transfer of the request commits, and its result is withheld. The other is deferred,
	// because its funds are reserved.
	b.dropInquiries()
	old := b.leader(1)
	n := b.send(old, transferOf(
		transfer{id: 2, from: 1, to: 2, amount: 1}.record(),
		transfer{id: 3, from: 3, to: 4, amount: 5}.record(),
	))

	// The leader is deposed, but does not report that yet.
	b.cut[old] = true
	for b.leader(1) == 0 {
		b.tick(1)
	}
	b.cut[old] = false
	b.tick(3)
	b.wantNoReply("a request of which results are withheld", n)
	require.False(t, b.replicas[old].Group.IsLeader(), "the old leader still leads")

	// When the audit times out, the result comes first, and then NOT_LEADER for the other item.
	b.tick(auditTimeoutTicks + 3)
	r := b.replies[n]
	require.Len(t, r, 2)
	require.Equal(t, "committed", resultText(r[0]))
	require.Equal(t, wire.StatusNotLeader, r[1].Status)
}

func TestAuditIsVoidAfterItsTimeout(t *testing.T) {
	b := newBank(t).boot()
	number := b.barrier(1, 2)

	// The result of a transfer is withheld until just before the timeout.
	n := b.send(b.leader(1), transferOf(transfer{id: 1, from: 1, to: 2, amount: 3}.record()))
	b.tick(auditTimeoutTicks - 1)
	b.wantNoReply("a transfer", n)
	b.wantAudit(b.auditStep(1, wire.AuditConfirm, number), ledger.ResultWithholding)

	// The timeout releases the result, and no later step revives the audit.
	b.tick(3)
	wantResult(t, b.onlyReply(n), "committed")
	b.wantAudit(b.auditStep(1, wire.AuditConfirm, number), ledger.ResultVoid)
	_, cert := b.auditCertificate(number)
	b.wantAudit(b.auditStep(1, wire.AuditBarrier, number, cert), ledger.ResultVoid)
	b.wantAudit(b.auditStep(1, wire.AuditRelease, number), ledger.ResultVoid)
	wantResult(t, b.transfer(transfer{id: 2, from: 1, to: 2, amount: 3}.record()), "committed")

	// The next audit succeeds.
	number = b.barrier(all...)
	for _, s := range all {
		b.wantAudit(b.auditStep(s, wire.AuditConfirm, number), ledger.ResultWithholding)
		b.wantAudit(b.auditStep(s, wire.AuditRelease, number), ledger.ResultReleased)
	}
	b.wantTotal(b.collect(number, all...))
}

// An audit's timeout takes effect only through a log entry, which a leader that is cut off cannot
// commit.
func TestCutOffLeaderKeepsWithholding(t *testing.T) {
	b := newBank(t).boot()
	number := b.barrier(1)
	old := b.leader(1)
	rec := transfer{id: 1, from: 1, to: 2, amount: 3}.record()

	// The leader withholds a result, and is then cut off.
	n := b.send(old, transferOf(rec))
	b.cut[old] = true
	stale := b.send(old, &wire.BalanceRequest{Accounts: []shard.Account{1}})

	// The next leader withholds too. Its timeout starts at its election.
	for b.leader(1) == 0 {
		b.tick(1)
	}
	b.tick(1)
	b.wantAudit(b.auditStep(1, wire.AuditConfirm, number), ledger.ResultWithholding)
	again := b.send(b.leader(1), transferOf(rec))
	b.wantNoReply("a transfer at the next leader", again)
	b.tick(auditTimeoutTicks + 3)
	wantResult(t, b.onlyReply(again), "committed")
	b.wantAudit(b.auditStep(1, wire.AuditConfirm, number), ledger.ResultVoid)

	// The old leader answers only once it is connected again.
	b.wantNoReply("a transfer at the leader that was cut off", n)
	b.wantNoReply("a stale read of the leader that was cut off", stale)
	b.cut[old] = false
	b.tick(20)
	wantResult(t, b.onlyReply(n), "committed")
	b.onlyReply(stale)
	b.wantConsistent()
}

// The audit's number, cut and withholding are all in the log, so the next leader continues it.
func TestAuditSurvivesALeaderChange(t *testing.T) {
	b := newBank(t).boot()
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	b.prepare(1, rec)
	b.prepare(2, rec)
	number := b.barrier(all...)

	// C1 loses its leader during the audit.
	b.kill(b.leader(1))
	for b.leader(1) == 0 {
		b.tick(1)
		for _, s := range []shard.ID{2, 3} { // keep the audit from timing out on these shards
			b.replicas[b.leader(s)].lead.auditTimer = auditTimer{}
		}
	}
	b.tick(1)

	// The audit completes, and includes the unfinished transfer of 4 from C1 to C2.
	for _, s := range all {
		b.wantAudit(b.auditStep(s, wire.AuditConfirm, number), ledger.ResultWithholding)
	}
	for _, s := range all {
		b.wantAudit(b.auditStep(s, wire.AuditRelease, number), ledger.ResultReleased)
	}
	parts := b.collect(number, all...)
	b.wantTotal(parts)
	require.Equal(t, "4", parts[1].Totals[0].Out)
	require.Equal(t, "4", parts[2].Totals[0].In)
	require.Equal(t, 1, parts[1].Unfinished)
}

// TestRestartedReplicasWithhold: a replica that replays BARRIER withholds as before.
func TestRestartedReplicasWithhold(t *testing.T) {
	b := newBank(t).boot()
	number := b.barrier(1)
	rec := transfer{id: 1, from: 1, to: 2, amount: 3}.record()
	b.send(b.leader(1), transferOf(rec))
	b.tick(1)
	for s := shard.ServerID(1); s <= 3; s++ {
		b.kill(s)
		b.start(s)
	}
	b.settle()

	// After the replay, no server answers even a stale read.
	var stale []uint64
	for s := shard.ServerID(1); s <= 3; s++ {
		require.False(t, b.replicas[s].Group.Replaying(), "server %d", s)
		require.Equal(t, number, b.replicas[s].state.Withholding(), "server %d", s)
		stale = append(stale, b.send(s, &wire.BalanceRequest{Accounts: []shard.Account{1}}))
		b.wantNoReply("a stale read", stale[s-1])
	}

	// They answer when the audit times out.
	b.waitLeaders(1)
	b.tick(auditTimeoutTicks + 3)
	for _, n := range stale {
		b.onlyReply(n)
	}
	b.wantBalances(map[shard.Account]string{1: "7"})
}

// C1 votes after its cut, and reveals the vote when the audit times out. C2 never got the BARRIER,
// so the FINISH brings it a vote from a later epoch than its own. C2 must advance its epoch and
// make the cut before it commits, so that the transfer comes after the cut on both shards.
func TestFinishAdvancesTheEpoch(t *testing.T) {
	b := newBank(t).boot()
	number := b.barrier(1)
	rec := transfer{id: 1, from: 3, to: 1003, amount: 4}.record()
	n := b.send(b.leader(1), prepareOf(rec))
	v2 := b.prepare(2, rec)
	b.tick(auditTimeoutTicks + 2)

	// C1's vote has the audit's epoch, and C2's has the one before.
	v1 := b.onlyReply(n)
	require.Equal(t, number, v1.Blocks[0].Votes[0].Epoch)
	require.Zero(t, v2.Blocks[0].Votes[0].Epoch)

	// The FINISH moves C2 to the epoch of C1's vote.
	for _, s := range []shard.ID{1, 2} {
		b.finish(s, v1.Blocks[0], v2.Blocks[0])
	}
	b.tick(1)
	b.wantBalances(map[shard.Account]string{3: "6", 1003: "14"})
	require.Equal(t, number, b.replicas[b.leader(2)].state.Epoch())

	// The audit is void on C2, whose cut does not include the transfer.
	_, cert := b.auditCertificate(number)
	b.wantAudit(b.auditStep(2, wire.AuditBarrier, number, cert), ledger.ResultVoid)
	b.wantAudit(b.auditStep(2, wire.AuditConfirm, number), ledger.ResultVoid)
	require.Equal(t, "10000", b.collect(number, 2)[2].Totals[0].Customers, "the cut is not before the FINISH")
	b.wantConsistent()
}

// A BARRIER needs C1's certificate for its number. Steps that are unknown, out of order or sent to
// the wrong shard change nothing.
func TestAuditRefusals(t *testing.T) {
	b := newBank(t).boot()
	number, cert := b.allocate()

	// A BARRIER without the right certificate is refused, as is an unknown step.
	other := b.keys.Sign(2, latest, []txn.Vote{{Fact: ledger.FactNumber, Epoch: number}})
	vote := b.keys.Sign(1, latest, []txn.Vote{{Fact: ledger.FactYes, Epoch: number}})
	forged := cert
	forged.MAC[0]++
	for name, blocks := range map[string][]txn.Block{
		"no certificate": nil, "another shard's": {other}, "a vote": {vote}, "a forged one": {forged},
	} {
		require.Equal(t, wire.StatusBadRequest, b.auditStep(2, wire.AuditBarrier, number, blocks...).Status, name)
	}
	require.Equal(t, wire.StatusBadRequest, b.auditStep(2, wire.AuditBarrier, number+1, cert).Status, "another number")
	require.Equal(t, wire.StatusBadRequest, b.auditStep(1, 99, number).Status, "an unknown step")

	// Only C1 allocates numbers, and CONFIRM and COLLECT need a BARRIER first.
	b.wantAudit(b.auditStep(2, wire.AuditAllocate, 0), ledger.ResultNoEffect)
	b.wantAudit(b.auditStep(1, wire.AuditConfirm, number), ledger.ResultNoEffect)
	b.wantAudit(b.auditStep(1, wire.AuditCollect, number), ledger.ResultNoEffect)

	// No new number is allocated during an audit, because it would void that audit.
	b.wantAudit(b.auditStep(1, wire.AuditBarrier, number, cert), ledger.ResultWithholding)
	b.wantAudit(b.auditStep(1, wire.AuditAllocate, 0), ledger.ResultDefer)
	b.wantAudit(b.auditStep(1, wire.AuditVoid, number), ledger.ResultVoid)
	next, _ := b.allocate()
	require.Equal(t, number+1, next)
}

// When the withheld replies exceed Limits.WithheldBytes, the leader voids the audit.
func TestWithheldRepliesHaveABound(t *testing.T) {
	b := newBank(t)
	b.limits.WithheldBytes = 2000
	b.boot()
	number := b.barrier(1)
	lead := b.leader(1)

	// The replies to eight transfers exceed the limit.
	var asked []uint64
	for i := range byte(8) {
		asked = append(asked, b.call(lead, transferOf(transfer{id: i + 1, from: 1, to: 2, amount: 1}.record())))
	}
	b.settle()
	for _, n := range asked {
		wantResult(t, b.onlyReply(n), "committed")
	}
	b.wantAudit(b.auditStep(1, wire.AuditConfirm, number), ledger.ResultVoid)

	// A follower cannot void the audit, so it refuses new requests instead.
	b.barrier(1)
	follower := lead%3 + 1
	b.tick(1)
	stale := &wire.BalanceRequest{Accounts: []shard.Account{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20}}
	first := b.send(follower, stale)
	b.wantNoReply("a stale read", first)
	require.Equal(t, wire.StatusBusy, b.ask(follower, stale).Status)
	require.Equal(t, wire.StatusBusy, b.ask(follower, &wire.AdminRequest{Kind: wire.AdminStatus}).Status)

	// Closing a connection frees its withheld replies.
	b.replicas[follower].CloseConn(1)
	h := &b.replicas[follower].withheld
	require.Zero(t, h.bytes)
	require.Empty(t, h.replies)
	require.Empty(t, h.calls)
	b.tick(auditTimeoutTicks + 3)
	b.wantNoReply("a read on a closed connection", first)
}

// A COLLECT waits while the shard asks the other participant about a prepared transfer. If more
// than Limits.CutRows rows are written meanwhile, the result must be void.
func TestCollectIsVoidIfTheCutBecomesTooOld(t *testing.T) {
	b := newBank(t)
	b.limits.CutRows = 100
	b.boot()
	b.prepare(1, transfer{id: 1, from: 3, to: 1003, amount: 1}.record())
	number := b.barrier(1, 2, 3)
	for s := shard.ID(1); s <= 3; s++ {
		b.wantAudit(b.auditStep(s, wire.AuditRelease, number), ledger.ResultReleased)
	}

	// The COLLECT waits, because C2 does not answer.
	b.dropInquiries()
	n := b.call(b.leader(1), &wire.AuditRequest{Step: wire.AuditCollect, Number: number})
	b.settle()
	b.wantNoReply("a COLLECT that waits for the outcome of a prepared transfer", n)

	// By the time that C2 answers, 101 more rows have been written.
	batch := transfers{firstID: 1 << 20, count: 101, from: 1, to: 2, amount: 100}
	b.ask(b.leader(1), transferOf(batch.records()...)) // refusals are rows too
	b.drop = nil
	b.tick(6)
	b.wantAudit(b.onlyReply(n), ledger.ResultVoid)
}
