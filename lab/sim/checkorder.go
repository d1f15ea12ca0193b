package sim

import (
	"raftbank/internal/core/shard"
)

// A strong read of one or several accounts promises the shard's state at a single instant. Of any
// two reads of a shard, one must therefore include every transfer that the other includes, on the
// accounts that they share. Porcupine (checklinear.go) sees only one account at a time. This file
// compares all pairs of reads across accounts, and infers from their sums which transfers they
// include.
//
// For example, suppose that credits of 5 to Alice and 7 to Bob are prepared, and two requests each
// read both accounts. If one shows only the 5 and the other only the 7, each account may be
// linearizable, but no order of the two transfers explains both replies. checkread.go explains
// strong reads and their read index; the design is in docs/internals/protocol/reads.md.

// readAnswer groups the accounts that one request has read. They share a read index.
type readAnswer struct {
	facts []*readFact
	// early lists the transfers that the reply includes although they were only prepared at its
	// read index.
	early []shownLeg
}

// shownLeg is a transfer with the account on which it is shown.
type shownLeg struct {
	account shard.Account
	leg     *postedLeg
}

// visibility is what a read's sums reveal about whether the read includes a transfer.
type visibility uint8

const (
	legAmbiguous visibility = iota // the sums are possible both with and without the transfer
	legShown
	legNotShown
)

// visibilityOf infers whether r includes l. legs lists all committed transfers of r's account.
func (k *checker) visibilityOf(r *readFact, legs []postedLeg, l *postedLeg) visibility {
	switch {
	case l.index <= r.readIndex:
		return legShown
	case !l.optionalFor(r):
		return legNotShown
	case !k.sumsArePossibleWithout(r, legs, nil, l):
		return legShown
	case !k.sumsArePossible(r, legs, func(c *content) bool { return c == l.content }):
		return legNotShown
	}
	return legAmbiguous
}

// of returns what the request read for an account, or nil if it did not read that account.
func (g *readAnswer) of(a shard.Account) *readFact {
	for _, r := range g.facts {
		if r.account == a {
			return r
		}
	}
	return nil
}

// readsHaveAnOrder checks that all reads of a shard agree on the order of transfers: no two reads
// each include a transfer that the other omits.
func (k *checker) readsHaveAnOrder() {
	legs := k.postedLegs()
	// Group the reads by founding shard and by request.
	answers := make([][]*readAnswer, len(k.shards))
	for i, r := range k.reads {
		id, _ := k.w.founding.ShardOf(r.account) // a child continues its parent's indexes
		if i == 0 || k.reads[i-1].request != r.request {
			answers[id-1] = append(answers[id-1], &readAnswer{})
		}
		of := answers[id-1]
		g := of[len(of)-1]
		g.facts = append(g.facts, r)
		for j := range legs[r.account] {
			if l := &legs[r.account][j]; l.optionalFor(r) && k.visibilityOf(r, legs[r.account], l) == legShown {
				g.early = append(g.early, shownLeg{r.account, l})
			}
		}
	}
	// Suppose that g's read index is not above h's. Then any transfer that g includes and h omits
	// must be in g.early, so only reads with early transfers need to be compared.
	for _, of := range answers {
		for _, g := range of {
			for _, h := range of {
				if len(g.early) > 0 && g.facts[0].readIndex <= h.facts[0].readIndex && !k.readPairIsOrdered(g, h, legs) {
					return
				}
			}
		}
	}
}

// readPairIsOrdered reports a violation and returns false if g and h each include a transfer that
// the other omits. h's read index must not be below g's.
func (k *checker) readPairIsOrdered(g, h *readAnswer, legs map[shard.Account][]postedLeg) bool {
	for _, e := range g.early {
		r := h.of(e.account)
		if r == nil || k.visibilityOf(r, legs[e.account], e.leg) != legNotShown {
			continue
		}
		for _, r := range h.facts {
			first := g.of(r.account)
			for i := range legs[r.account] {
				l := &legs[r.account][i]
				if first == nil || k.visibilityOf(r, legs[r.account], l) != legShown || k.visibilityOf(first, legs[r.account], l) != legNotShown {
					continue
				}
				k.w.fail(CheckReads, "two reads disagree on the order of transfers: %s read account %d at index %d with %s, and account %d without %s; %s at index %d saw only the second transfer",
					first.by, e.account, first.readIndex, e.leg.content.ID, r.account, l.content.ID, r.by, r.readIndex)
				return false
			}
		}
	}
	return true
}
