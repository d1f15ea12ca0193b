package sim

import (
	"fmt"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// A transfer's text is its reference and metadata. The text is not part of the transfer's identity,
// so a request with "rent" and its retry with "rent for May" are the same transfer, and each
// participant stores the text that reaches it first. To keep the payer's and the payee's statements
// equal, the text on one participant, the text shard, is authoritative. A participant that cannot
// confirm that its copy is the same refers readers to that shard. The same rule covers the actor,
// which records who sent the transfer (docs/internals/protocol/text.md).
//
// This file sends such retries, and checks that all readers get one text.

// sentText is a text that a client sent with a transfer, and that the bank confirmed as stored.
type sentText struct {
	content *content
	text    string
}

// sendWithTwoTexts imitates a retry whose text has changed: it submits one transfer twice, usually
// through different clients, with different texts.
func (l *workload) sendWithTwoTexts(c *clientProc) {
	rng := l.clerks.rng
	id := l.newID()
	var parts []ledger.Record
	for from := l.account(); len(parts) == 0 || len(parts) < 3 && rng.chance(0.4); {
		parts = append(parts, ledger.Transfer{ID: id, Debit: from, Credit: pick(rng, l.accounts), Amount: ledger.Units(1)}.Record())
	}
	plain := l.w.o.Actors && rng.chance(0.6) // the copies have no text, and differ only in their actors
	withText := func(sender int) ledger.Operation {
		if plain {
			return ledger.Link(slices.Clone(parts)...)
		}
		return ledger.Link(slices.Clone(parts)...).WithText(fmt.Sprintf("from sender %d", sender))
	}
	k := l.content(withText(1)...)
	l.submit(c, k)
	l.w.count("transfer", "sent twice with different text", 1)
	other := pick(rng, l.w.clients)
	l.soon(other, pick(rng, []int64{100, millisecond, 50 * millisecond, 2 * second}), func() {
		k.submissions++
		l.track(other, other.driver.Transfer(withText(2), l.originOf(k.op)), &submission{kind: askTransfer, content: k, id: id, belowLevel: l.w.check.belowLevel(k)})
	})
	if rng.chance(0.2) {
		l.clerks.texts = append(l.clerks.texts, id) // lets a client erase the text later
	}
}

// textShard returns the shard that stores the authoritative text of an operation: the shard of its
// first debit.
func (k *checker) textShard(c *content) shard.ID {
	return (&refShard{smap: k.w.table}).sides(c.op)[0].home
}

// shardsAgreeOnText checks that readers get the same text for a transfer on every shard. If the
// bank has confirmed a text to its sender, it must be the stored text. Transfers on which a shard
// voted below the format level ledger.LevelFacts are exempt.
func (k *checker) shardsAgreeOnText() {
	clerks := &k.w.load.clerks
	// compareText returns c's authoritative text, and whether text agrees with it. Either text
	// may be empty if clients were allowed to erase it.
	compareText := func(c *content, text string) (string, bool) {
		stored, _ := k.truth(k.textShard(c)).state.StoredText(c.ID)
		erased := (text == "" || stored.Text() == "") && slices.Contains(clerks.texts, c.ID)
		return stored.Text(), text == stored.Text() || erased
	}
	for _, c := range k.w.load.order {
		for _, p := range c.participants {
			state := k.truth(p).state
			// Skip c if it has no text (a single record), if it is not what this shard has
			// committed under the id, or if it has no commit time, which shows a vote below
			// ledger.LevelFacts.
			if o, _ := state.Lookup(c.ID); len(c.op) == 1 || o.State != ledger.Committed || !o.Timed || !o.Operation().Same(c.op) {
				continue
			}
			// at is the shard to which p refers readers. If it is 0, p serves its own copy, which
			// must be right. Otherwise it must be the text shard according to p's placement table.
			own, at := state.StoredText(c.ID)
			if want, same := compareText(c, own.Text()); at == 0 && !same || at != 0 && at != k.w.ancestor(k.textShard(c), k.truth(p).version()) {
				k.w.fail(CheckAgreement, "%s has the text %q for %s and refers readers to shard %d (0 means to its own copy), but the authoritative text is %q on %s", p, own.Text(), c.ID, at, want, k.textShard(c))
				return
			}
		}
	}
	for _, sent := range clerks.sentTexts {
		if want, same := compareText(sent.content, sent.text); !same {
			k.w.fail(CheckAgreement, "%s was confirmed with the text %q, but the stored text is %q", sent.content.ID, sent.text, want)
			return
		}
	}
}
