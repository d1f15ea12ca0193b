package sim

import (
	"math"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// The fault "lies" imitates a buggy or malicious client. Clients carry certificates (a shard's
// signed statements about a transfer) between shards, but are not trusted: no forged, altered,
// replayed or misdirected message may break a transfer's atomicity.
//
// A bystander is a shard that is not a participant of a transfer. To poison a transfer is to make a
// shard that has not voted yet write a tombstone, a row that prevents it from ever voting yes.
//
// For example, a transfer between C1 and C2 has both yes votes, and C1 has committed it. A client
// poisons it at the bystander C3, and shows C3's answer to C2. If C2 took that as a reason to
// abort, only half of the transfer would be booked. This file calls that sequence a trap. It only
// sends the requests; the ordinary checkers detect any harm
// (docs/internals/protocol/invariants.md).

// liarConn is the connection id of requests that bypass the clients. Replies to it are dropped.
const liarConn = 1 << 62

// maxCollected bounds the number of certificate blocks that are kept for replay. A block is a list
// of facts under one signature, which is a MAC.
const maxCollected = 64

// collectCertificates keeps a sample of the certificates in replies, to replay them later. It also
// completes a trap that waits for a bystander's certificate.
func (l *workload) collectCertificates(r *wire.Reply) {
	l.recordTable(r.Table)
	for i := range r.Blocks {
		if b := &r.Blocks[i]; len(b.Votes) == 1 {
			if t := l.traps[b.Votes[0].ID]; t != nil && !slices.Contains(t.content.participants, b.Shard) {
				t.block = b
				if t.voted {
					l.sendBystanderCertificate(t.content.ID)
				}
			}
		}
		if len(l.blocks) < maxCollected {
			l.blocks = append(l.blocks, r.Blocks[i])
		} else if l.rng.chance(0.2) {
			l.blocks[l.rng.IntN(maxCollected)] = r.Blocks[i]
		}
	}
}

// lie sends one dishonest request, which must do no harm, and schedules the next.
func (l *workload) lie() {
	if l.w.faultsStopped {
		return
	}
	l.w.after(l.rng.between(0, 500*millisecond), l.lie)
	known := l.recent(1)
	if len(known) == 0 {
		return
	}
	if l.rng.chance(0.2) {
		l.setBystanderTrap()
		return
	}
	k := known[0]
	s := pick(l.rng, l.w.servers)
	h := l.w.header(l.rng.Uint64(), s.shard)
	var m wire.Message
	switch l.rng.IntN(4) {
	case 0:
		m = &wire.FinishRequest{Header: h, Blocks: []txn.Block{l.forged(k)}}
	case 1:
		if len(l.blocks) == 0 {
			return
		}
		m = &wire.FinishRequest{Header: h, Blocks: l.replayedCertificates()}
	case 2:
		// A copy of a PREPARE or TRANSFER that arrives late or at the wrong shard.
		k.sentDirectly = true
		m = &wire.PrepareRequest{Header: h, Records: k.op, Digests: []ledger.Digest{k.op.Digest()}}
		if len(k.participants) == 1 {
			m = &wire.TransferRequest{Header: h, Records: k.op}
		}
	case 3:
		// An inquiry with the wrong participants. Any client may poison a transfer, and doing so at
		// a bystander must have no effect on it.
		m = &wire.InquireRequest{Header: h, Poison: l.rng.chance(0.5), Reason: ledger.ReasonTimedOut, Items: []wire.Inquiry{{
			ID: k.ID, Digest: k.op.Digest(), Participants: []shard.ID{s.shard},
		}}}
	}
	l.sendLie(s, l.rng.between(0, 2*second), m)
}

// sendLie calls sendRaw and counts the fault.
func (l *workload) sendLie(s *server, us int64, m wire.Message) {
	l.w.countFault(faultLies)
	l.sendRaw(s, us, m)
}

// sendRaw delivers a request to a server after us microseconds, bypassing the clients and the
// network's faults. The reply is dropped.
func (l *workload) sendRaw(s *server, us int64, m wire.Message) {
	frame := wire.Append(nil, m)
	l.w.after(us, func() {
		if s.up {
			l.w.hashEvent('l', uint64(s.id), 0, frame)
			s.receive(input{Conn: liarConn, Message: withBypassActor(l.w, l.w.net.decodeFrame(frame, false))})
		}
	})
}

// setBystanderTrap makes a bystander write a tombstone for a transfer, and then starts the
// transfer. The participants later get the bystander's genuine certificate while the transfer is
// prepared. It must not undo their votes.
func (l *workload) setBystanderTrap() {
	k := l.drawAny(ledger.TransferID{})
	bystander := pick(l.rng, l.w.servers).shard
	if len(k.participants) < 2 || slices.Contains(k.participants, bystander) {
		return
	}
	l.requestTombstone(bystander, k, 0)
	l.traps[k.ID] = &trap{content: k}
	if c := pick(l.rng, l.w.clients); c.up {
		c.after(l.rng.between(50*millisecond, 500*millisecond), func() {
			if !l.w.faultsStopped {
				l.submit(c, k)
			}
		})
	}
}

// requestTombstone poisons a transfer at a shard, whether or not the shard is a participant.
func (l *workload) requestTombstone(id shard.ID, k *content, us int64) {
	q := wire.Inquiry{ID: k.ID, Digest: k.op.Digest(), Participants: []shard.ID{id}}
	for _, s := range l.w.serversOf(id) {
		l.sendLie(s, us, &wire.InquireRequest{
			Header: l.w.header(l.rng.Uint64(), id),
			Poison: true, Reason: ledger.ReasonTimedOut, Items: []wire.Inquiry{q},
		})
	}
}

// trap is a transfer for which a bystander has written a tombstone.
type trap struct {
	content *content
	block   *txn.Block // the bystander's certificate, or nil until it arrives
	voted   bool       // a participant had voted yes before the tombstone
}

// sendBystanderCertificate sends a trap's certificate to the participants. It is called once a
// participant has voted yes. Before that, the certificate could only cause a tombstone, which any
// client is allowed to request.
func (l *workload) sendBystanderCertificate(id ledger.TransferID) {
	t := l.traps[id]
	if t == nil || t.block == nil {
		return
	}
	delete(l.traps, id)
	for _, p := range t.content.participants {
		for _, s := range l.w.serversOf(p) {
			for range 3 {
				l.sendLie(s, l.rng.between(0, 50*millisecond), &wire.FinishRequest{
					Header: l.w.header(l.rng.Uint64(), p), Blocks: []txn.Block{*t.block},
				})
			}
		}
	}
}

// sendCounterfeits is called after a yes vote. It sometimes sends each participant a counterfeit
// certificate which claims that another participant has committed or aborted the transfer.
func (l *workload) sendCounterfeits(t *shardTruth, r *ledger.Row) {
	k := l.w.check.contentOf(t, r)
	if k == nil || !l.w.plan.liars || l.w.faultsStopped || !l.rng.chance(0.05) {
		return
	}
	for i, p := range k.participants {
		b := l.counterfeit(k, k.participants[(i+1)%len(k.participants)])
		for _, s := range l.w.serversOf(p) {
			l.sendLie(s, l.rng.between(0, 20*millisecond), &wire.FinishRequest{
				Header: l.w.header(l.rng.Uint64(), p), Blocks: []txn.Block{b},
			})
		}
	}
}

// counterfeit returns an invalid certificate in the name of the given shard. The certificate has a
// random MAC, or is signed with an unknown key, or comes from another bank that has the same key.
func (l *workload) counterfeit(k *content, by shard.ID) txn.Block {
	votes := []txn.Vote{{
		ID: k.ID, Digest: k.op.Digest(), Fact: pick(l.rng, []ledger.Fact{ledger.FactAborted, ledger.FactCommitted}),
	}}
	keys := *l.w.keys
	switch l.rng.IntN(3) {
	case 0:
		b := keys.Sign(by, txn.Stamp{Term: math.MaxUint64}, votes)
		_, _ = l.rng.Read(b.MAC[:])
		return b
	case 1:
		keys.Keys = []txn.Key{{ID: 77, Secret: [32]byte{77}}} // an arbitrary key that no server has
	default:
		keys.Bank = txn.BankID{99} // an arbitrary other bank
	}
	return keys.Sign(by, txn.Stamp{Term: math.MaxUint64}, votes)
}

// forged returns a certificate with a random shard, fact and MAC.
func (l *workload) forged(k *content) txn.Block {
	fact := pick(l.rng, []ledger.Fact{ledger.FactYes, ledger.FactAborted, ledger.FactCommitted})
	b := txn.Block{
		Bank: l.w.keys.Bank, Shard: l.w.check.shards[l.rng.between(0, int64(len(l.w.check.shards))-1)].id, KeyID: 1,
		Votes: []txn.Vote{{ID: k.ID, Digest: k.op.Digest(), Fact: fact}},
	}
	_, _ = l.rng.Read(b.MAC[:])
	return b
}

// replayedCertificates returns two collected certificate blocks. The first may have an altered
// fact, and the second an altered placement version.
func (l *workload) replayedCertificates() []txn.Block {
	blocks := []txn.Block{pick(l.rng, l.blocks), pick(l.rng, l.blocks)}
	if l.rng.chance(0.5) && len(blocks[0].Votes) > 0 {
		votes := slices.Clone(blocks[0].Votes)
		votes[0].Fact = pick(l.rng, []ledger.Fact{ledger.FactYes, ledger.FactAborted, ledger.FactCommitted})
		blocks[0].Votes = votes
	}
	if rng := l.w.growing.rng; l.w.o.Splits && rng.chance(0.3) {
		blocks[1].Placement = pick(rng, []shard.Version{0, 2, 3}) // 0 encodes version 1
	}
	return blocks
}
