package sim

import (
	"math"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// liarConn is the connection of strangers. Nobody reads what comes back.
const liarConn = 1 << 62

// maxOverheard bounds the certificates that liars remember.
const maxOverheard = 64

// overhear keeps certificates of replies, for liars to send where they do not belong.
func (l *workload) overhear(r *wire.Reply) {
	l.overhearTable(r.Table)
	for i := range r.Blocks {
		if b := &r.Blocks[i]; len(b.Votes) == 1 {
			if t := l.traps[b.Votes[0].ID]; t != nil && !slices.Contains(t.content.parts, b.Shard) {
				t.block = b
				if t.voted {
					l.spring(t.content.ID)
				}
			}
		}
		if len(l.blocks) < maxOverheard {
			l.blocks = append(l.blocks, r.Blocks[i])
		} else if l.rng.chance(0.2) {
			l.blocks[l.rng.IntN(maxOverheard)] = r.Blocks[i]
		}
	}
}

// lie sends something that a client must not be able to do harm with.
func (l *workload) lie() {
	if l.w.calm {
		return
	}
	l.w.after(l.rng.between(0, 500*millisecond), l.lie)
	known := l.recent(1)
	if len(known) == 0 {
		return
	}
	if l.rng.chance(0.2) {
		l.collude()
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
		m = &wire.FinishRequest{Header: h, Blocks: l.misled()}
	case 2:
		// A copy of a PREPARE or TRANSFER that comes late, or to somebody it is not for.
		k.copied = true
		m = &wire.PrepareRequest{Header: h, Records: k.op, Digests: []ledger.Digest{k.op.Digest()}}
		if len(k.parts) == 1 {
			m = &wire.TransferRequest{Header: h, Records: k.op}
		}
	case 3:
		// An inquiry with wrong participants. Poison is anybody's right, and at a bystander it is harmless.
		m = &wire.InquireRequest{Header: h, Poison: l.rng.chance(0.5), Reason: ledger.ReasonTimedOut, Items: []wire.Inquiry{{
			ID: k.ID, Digest: k.op.Digest(), Participants: []shard.ID{s.shard},
		}}}
	}
	l.send(s, l.rng.between(0, 2*second), m)
}

// send hands a liar's message to a server after a while.
func (l *workload) send(s *server, us int64, m wire.Message) {
	l.w.struck(faultLies)
	l.stranger(s, us, m)
}

// stranger sends a message of somebody who is none of the clients. Nobody reads the answer.
func (l *workload) stranger(s *server, us int64, m wire.Message) {
	frame := wire.Append(nil, m)
	l.w.after(us, func() {
		if s.up {
			l.w.note('l', uint64(s.id), 0, frame)
			s.receive(input{Conn: liarConn, Message: fromLiar(l.w, l.w.net.received(frame, false))})
		}
	})
}

// collude lets a bystander write a tombstone for a transfer that is about to begin, and shows its real
// certificate to the participants while they hold the transfer prepared. It must not undo a vote.
func (l *workload) collude() {
	k := l.drawAny(ledger.TransferID{})
	bystander := pick(l.rng, l.w.servers).shard
	if len(k.parts) < 2 || slices.Contains(k.parts, bystander) {
		return
	}
	l.tombstoneOf(bystander, k, 0)
	l.traps[k.ID] = &trap{content: k}
	if c := pick(l.rng, l.w.clients); c.up {
		c.after(l.rng.between(50*millisecond, 500*millisecond), func() {
			if !l.w.calm {
				l.submit(c, k)
			}
		})
	}
}

// tombstoneOf lets a shard write a tombstone for a transfer, whether it takes part in it or not.
func (l *workload) tombstoneOf(id shard.ID, k *content, us int64) {
	q := wire.Inquiry{ID: k.ID, Digest: k.op.Digest(), Participants: []shard.ID{id}}
	for _, s := range l.w.of(id) {
		l.send(s, us, &wire.InquireRequest{
			Header: l.w.header(l.rng.Uint64(), id),
			Poison: true, Reason: ledger.ReasonTimedOut, Items: []wire.Inquiry{q},
		})
	}
}

// trap is a transfer for which a bystander has written a tombstone.
type trap struct {
	content *content
	block   *txn.Block // the bystander's certificate, once it has come
	voted   bool       // a participant had voted yes before the tombstone
}

// spring shows a bystander's certificate to the participants once one of them has voted yes; before that it
// would only write a tombstone, which is anybody's right.
func (l *workload) spring(id ledger.TransferID) {
	t := l.traps[id]
	if t == nil || t.block == nil {
		return
	}
	delete(l.traps, id)
	for _, p := range t.content.parts {
		for _, s := range l.w.of(p) {
			for range 3 {
				l.send(s, l.rng.between(0, 50*millisecond), &wire.FinishRequest{
					Header: l.w.header(l.rng.Uint64(), p), Blocks: []txn.Block{*t.block},
				})
			}
		}
	}
}

// tempt shows the participants of a transfer that was just voted on what another one is said to have done.
func (l *workload) tempt(t *shardTruth, r *ledger.Row) {
	k := l.w.check.contentOf(t, r)
	if k == nil || !l.w.plan.liars || l.w.calm || !l.rng.chance(0.05) {
		return
	}
	for i, p := range k.parts {
		b := l.counterfeit(k, k.parts[(i+1)%len(k.parts)])
		for _, s := range l.w.of(p) {
			l.send(s, l.rng.between(0, 20*millisecond), &wire.FinishRequest{
				Header: l.w.header(l.rng.Uint64(), p), Blocks: []txn.Block{b},
			})
		}
	}
}

// counterfeit is a certificate in the name of a shard: with a MAC that is none, under a key that is not in the key
// file, or of another bank that has the same key.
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
		keys.Keys = []txn.Key{{ID: 77, Secret: [32]byte{77}}}
	default:
		keys.Bank = txn.BankID{99}
	}
	return keys.Sign(by, txn.Stamp{Term: math.MaxUint64}, votes)
}

// forged is a certificate that nobody stated.
func (l *workload) forged(k *content) txn.Block {
	fact := pick(l.rng, []ledger.Fact{ledger.FactYes, ledger.FactAborted, ledger.FactCommitted})
	b := txn.Block{
		Bank: l.w.keys.Bank, Shard: l.w.check.shards[l.rng.between(0, int64(len(l.w.check.shards))-1)].id, KeyID: 1,
		Votes: []txn.Vote{{ID: k.ID, Digest: k.op.Digest(), Fact: fact}},
	}
	_, _ = l.rng.Read(b.MAC[:])
	return b
}

// misled is real certificates: as they are, or changed.
func (l *workload) misled() []txn.Block {
	blocks := []txn.Block{pick(l.rng, l.blocks), pick(l.rng, l.blocks)}
	if l.rng.chance(0.5) && len(blocks[0].Votes) > 0 {
		votes := slices.Clone(blocks[0].Votes)
		votes[0].Fact = pick(l.rng, []ledger.Fact{ledger.FactYes, ledger.FactAborted, ledger.FactCommitted})
		blocks[0].Votes = votes
	}
	if rng := l.w.growing.rng; l.w.o.Splits && rng.chance(0.3) {
		blocks[1].Placement = pick(rng, []shard.Version{0, 2, 3}) // 0 is the first
	}
	return blocks
}
