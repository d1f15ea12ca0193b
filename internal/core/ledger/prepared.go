package ledger

import (
	"cmp"
	"slices"

	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/invariant"
)

// ref is an index into the nodes, postings or later parts of a preparedSet. 0 means none.
type ref = int32

// node is a prepared operation.
type node struct {
	record   Record
	digest   Digest
	position uint64 // of the vote's row
	timeNs   int64  // of the vote's row
	epoch    uint32 // of the vote
	later    ref    // the operation's second part in preparedSet.later; 0: it has one part
	postings ref    // its first posting in preparedSet.postings
	// peer is the only other participant under the table of the vote. It is 0 if there are several,
	// or if the node was rebuilt. It is not saved, and no result depends on it.
	peer  shard.ID
	timed bool // the vote certifies timeNs
}

// keptPosting is a posting of a prepared operation, and an element of its account's list.
type keptPosting struct {
	amount     Amount // net
	slot       int32
	node       ref
	sibling    ref // the operation's next posting, or the next free element; 0: none
	prev, next ref // in the account's list
	part, side uint8
	debit      bool
	captures   bool // the operation's capture is from this account
}

// laterPart is a part of a prepared operation other than its first. Keeping it saves a read of the
// history when the operation is finished.
type laterPart struct {
	record Record
	next   ref // the operation's next part, or the next free element; 0: none
}

// vote is an element of preparedSet.votes.
type vote struct {
	position uint64 // of its row
	at       ref    // its node, or 0 if the transfer is no longer prepared
}

// preparedSet has all prepared transfers, indexed by id, in vote order, and by account. Its
// elements are stored in slices, contain no pointers and are reused, so even a million of them
// cause almost no work for the garbage collector.
type preparedSet struct {
	byID  IDTable // the ref of each id's node
	nodes []node  // nodes[0] is unused
	free  []ref
	// votes is sorted by position. remove only clears an element, and add compacts the slice once
	// more than half of it is cleared.
	votes   []vote
	cleared int // the number of cleared elements in votes
	first   int // all votes before this index are cleared

	postings    []keptPosting // postings[0] is unused
	freePosting ref
	later       []laterPart // later[0] is unused
	freeLater   ref
}

func newPreparedSet() preparedSet {
	return preparedSet{byID: NewIDTable(), nodes: make([]node, 1), postings: make([]keptPosting, 1), later: make([]laterPart, 1)}
}

// find returns the position of a prepared transfer's vote.
func (p *preparedSet) find(id TransferID) (position uint64, ok bool) {
	at := p.at(id)
	return p.nodes[at].position, at != 0
}

// at returns the node of a prepared transfer, or 0 if the id is not prepared.
func (p *preparedSet) at(id TransferID) ref { return p.byID.Get(id) }

// add appends an operation to the set, and to the list of each account in its postings.
func (p *preparedSet) add(n *node, postings []posting, x *accounts.Table) {
	var at ref
	if last := len(p.free) - 1; last >= 0 {
		at, p.free = p.free[last], p.free[:last]
		p.nodes[at] = *n
	} else {
		at = ref(len(p.nodes))
		p.nodes = append(p.nodes, *n)
	}
	p.nodes[at].postings = p.keepPostings(at, postings, x)
	twice := p.byID.Put(n.record.ID(), at)
	invariant.Check(twice == 0, "a transfer is prepared twice")
	if last := len(p.votes) - 1; last >= 0 {
		invariant.Check(p.votes[last].position < n.position, "votes stand in history in their order")
	}
	if p.cleared > len(p.votes)/2 {
		p.votes = slices.DeleteFunc(p.votes, func(v vote) bool { return v.at == 0 })
		p.cleared, p.first = 0, 0
	}
	p.votes = append(p.votes, vote{position: n.position, at: at})
}

// keepPostings stores the postings of a node until remove, and returns the value for node.postings.
func (p *preparedSet) keepPostings(node ref, postings []posting, x *accounts.Table) (first ref) {
	for i := len(postings) - 1; i >= 0; i-- {
		at := p.freePosting
		if at == 0 {
			at = ref(len(p.postings))
			p.postings = append(p.postings, keptPosting{})
		}
		to, from := &p.postings[at], &postings[i]
		p.freePosting = to.sibling
		to.amount = from.amount
		to.slot = int32(from.slot)
		to.node = node
		to.sibling = first
		to.part = from.part
		to.side = from.side
		to.debit = from.debit
		to.captures = !from.captured.IsZero()
		p.link(at, &x.At(from.slot).Prepared)
		first = at
	}
	return first
}

// appendPostings appends the postings of a prepared operation, without the fields that only decide
// reads. op comes from appendParts.
func (p *preparedSet) appendPostings(list []posting, n *node, op Operation) []posting {
	for at := n.postings; at != 0; at = p.postings[at].sibling {
		list = append(list, posting{})
		to, from := &list[len(list)-1], &p.postings[at]
		to.debit = from.debit
		to.amount = from.amount
		to.slot = int(from.slot)
		to.part = from.part
		to.side = from.side
		for i := 0; from.captures && i < len(op); i++ {
			if op[i].kind() == KindCapture {
				to.add(&op[i], true)
			}
		}
	}
	return list
}

// keepParts stores the later parts of an operation until remove, and returns the value for
// node.later.
func (p *preparedSet) keepParts(parts []Record) (first ref) {
	for i := len(parts) - 1; i >= 0; i-- {
		at := p.freeLater
		if at == 0 {
			at = ref(len(p.later))
			p.later = append(p.later, laterPart{})
		}
		part := &p.later[at]
		p.freeLater = part.next
		part.record = parts[i]
		part.next = first
		first = at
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

// search returns the index in votes of the first vote at or after a position.
func (p *preparedSet) search(position uint64) int {
	i, _ := slices.BinarySearchFunc(p.votes, position, func(v vote, position uint64) int { return cmp.Compare(v.position, position) })
	return i
}

// remove takes an operation out of the set, and out of its accounts' lists. vote is its index in
// votes, or negative if remove has to search for it.
func (p *preparedSet) remove(at ref, vote int, x *accounts.Table) {
	n := &p.nodes[at]
	p.byID.Delete(n.record.ID())
	for part := n.later; part != 0; {
		next := p.later[part].next
		p.later[part].next = p.freeLater
		p.freeLater = part
		part = next
	}
	for next := n.postings; next != 0; {
		this, kept := next, &p.postings[next]
		p.unlink(this, &x.At(int(kept.slot)).Prepared)
		next = kept.sibling
		kept.sibling = p.freePosting
		p.freePosting = this
	}
	p.free = append(p.free, at)
	if vote < 0 {
		vote = p.search(n.position)
	}
	p.votes[vote].at = 0
	p.cleared++
	for p.first < len(p.votes) && p.votes[p.first].at == 0 {
		p.first++
	}
}

func (p *preparedSet) link(at ref, l *accounts.List) {
	p.postings[at].prev, p.postings[at].next = l.Tail, 0
	if l.Tail == 0 {
		l.Head = at
	} else {
		p.postings[l.Tail].next = at
	}
	l.Tail = at
}

func (p *preparedSet) unlink(at ref, l *accounts.List) {
	n := &p.postings[at]
	if n.prev == 0 {
		l.Head = n.next
	} else {
		p.postings[n.prev].next = n.next
	}
	if n.next == 0 {
		l.Tail = n.prev
	} else {
		p.postings[n.next].prev = n.prev
	}
}

// all yields the nodes in vote order.
func (p *preparedSet) all(yield func(*node) bool) {
	for _, v := range p.votes[p.first:] {
		if v.at != 0 && !yield(&p.nodes[v.at]) {
			return
		}
	}
}

// ids returns the ids of an account's list, oldest vote first.
func (p *preparedSet) ids(l accounts.List) []TransferID {
	var out []TransferID
	for at := l.Head; at != 0; at = p.postings[at].next {
		out = append(out, p.nodes[p.postings[at].node].record.ID())
	}
	return out
}
