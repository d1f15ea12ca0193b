package ledger

import (
	"cmp"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/support/invariant"
)

// ref names a node of the prepared set; 0 is none.
type ref = int32

// links are a node's neighbours in its account's list.
type links struct {
	prev, next ref
}

// node is an account's share in an operation in P. A plain transfer has exactly one side here, and so one node. Others may have more: the
// first one stands for the operation, next leads from it to the others.
type node struct {
	record   Record
	digest   Digest
	epoch    uint32 // of the vote
	later    ref    // the operation's second part in preparedSet.later; 0: it has one part
	position uint64 // of the vote's row
	timeNs   int64  // of the vote's row
	slot     int32  // the local account
	side     uint8  // 0: the transfer debits it; 1: credits
	plain    bool   // one record that only moves money: what it does follows from these fields
	timed    bool   // the vote certifies timeNs
	next     ref
}

// laterPart is a part of a prepared operation other than its first. Keeping it saves a read of the
// history when the operation is finished.
type laterPart struct {
	record Record
	next   ref // the operation's next part, or the next free element; 0: none
}

// vote is a place in the order of votes.
type vote struct {
	position uint64 // of its row
	at       ref    // 0: its transfer has left P
}

// preparedSet is every transfer in P, in vote order, and by account. Nodes lie in one slice and are reused, so that a
// million of them are nothing to the garbage collector.
type preparedSet struct {
	byID  IDTable // of refs
	nodes []node  // nodes[0] is unused
	held  []links // a node's place among those of its account. Apart from the nodes and close together: to take a node out touches its neighbours
	free  []ref
	votes []vote // by position
	left  int    // how many of votes have left P

	later     []laterPart // later[0] is unused
	freeLater ref
}

func newPreparedSet() preparedSet {
	return preparedSet{byID: NewIDTable(), nodes: make([]node, 1), held: make([]links, 1), later: make([]laterPart, 1)}
}

// find returns the position of the vote of a transfer in P.
func (p *preparedSet) find(id TransferID) (position uint64, ok bool) {
	at := p.at(id)
	return p.nodes[at].position, at != 0
}

// at returns the node of a transfer in P; 0: it is not there.
func (p *preparedSet) at(id TransferID) ref { return p.byID.Get(id) }

// add puts n at the end of its account's list. head is the node that stands for the operation; 0: n is that, and comes at the end of the set.
// It returns the operation's head.
func (p *preparedSet) add(n node, head ref, held *accounts.List) ref {
	var at ref
	if last := len(p.free) - 1; last >= 0 {
		at, p.free = p.free[last], p.free[:last]
		p.nodes[at] = n
	} else {
		at = ref(len(p.nodes))
		p.nodes = append(p.nodes, n)
		p.held = append(p.held, links{})
	}
	p.link(at, held)
	if head != 0 {
		p.nodes[at].next = p.nodes[head].next
		p.nodes[head].next = at
		return head
	}
	twice := p.byID.Put(n.record.ID(), at)
	invariant.Check(twice == 0, "a transfer is prepared twice")
	if last := len(p.votes) - 1; last >= 0 {
		invariant.Check(p.votes[last].position < n.position, "votes stand in history in their order")
	}
	if p.left > len(p.votes)/2 {
		p.votes = slices.DeleteFunc(p.votes, func(v vote) bool { return v.at == 0 })
		p.left = 0
	}
	p.votes = append(p.votes, vote{position: n.position, at: at})
	return at
}

// keepParts stores the later parts of an operation until remove, and returns the value for node.later.
func (p *preparedSet) keepParts(parts []Record) (first ref) {
	for i := len(parts) - 1; i >= 0; i-- {
		at := p.freeLater
		if at == 0 {
			at = ref(len(p.later))
			p.later = append(p.later, laterPart{})
		}
		part := &p.later[at]
		p.freeLater = part.next
		part.record, part.next, first = parts[i], first, at
	}
	return first
}

// appendParts appends the parts of a prepared operation, without its text.
func (p *preparedSet) appendParts(op Operation, n *node) Operation {
	op = append(op, n.record)
	for at := n.later; at != 0; at = p.later[at].next {
		op = append(op, p.later[at].record)
	}
	return op
}

// search returns where in votes the first one from a position on stands.
func (p *preparedSet) search(position uint64) int {
	i, _ := slices.BinarySearchFunc(p.votes, position, func(v vote, position uint64) int { return cmp.Compare(v.position, position) })
	return i
}

// remove takes an operation out of the set, and out of its accounts' lists. vote is its place in votes, negative: it is to be found.
func (p *preparedSet) remove(at ref, vote int, x *accounts.Table) {
	n := &p.nodes[at]
	p.byID.Delete(n.record.ID())
	for part := n.later; part != 0; {
		next := p.later[part].next
		p.later[part].next, p.freeLater, part = p.freeLater, part, next
	}
	for ; at != 0; at = p.nodes[at].next {
		p.unlink(at, &x.At(int(p.nodes[at].slot)).Prepared)
		p.free = append(p.free, at)
	}
	if vote < 0 {
		vote = p.search(n.position)
	}
	p.votes[vote].at = 0
	p.left++
}

func (p *preparedSet) link(at ref, l *accounts.List) {
	p.held[at] = links{prev: l.Tail}
	if l.Tail == 0 {
		l.Head = at
	} else {
		p.held[l.Tail].next = at
	}
	l.Tail = at
}

func (p *preparedSet) unlink(at ref, l *accounts.List) {
	n := p.held[at]
	if n.prev == 0 {
		l.Head = n.next
	} else {
		p.held[n.prev].next = n.next
	}
	if n.next == 0 {
		l.Tail = n.prev
	} else {
		p.held[n.next].prev = n.prev
	}
}

// all yields the nodes in vote order.
func (p *preparedSet) all(yield func(*node) bool) {
	for _, v := range p.votes {
		if v.at != 0 && !yield(&p.nodes[v.at]) {
			return
		}
	}
}

// ids returns the ids of an account's list, oldest vote first.
func (p *preparedSet) ids(l accounts.List) []TransferID {
	var out []TransferID
	for at := l.Head; at != 0; at = p.held[at].next {
		out = append(out, p.nodes[at].record.ID())
	}
	return out
}
