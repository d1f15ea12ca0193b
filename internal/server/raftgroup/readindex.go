package raftgroup

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"

	"raftbank/internal/core/shard"
)

// readRetryTicks is how long a read index request may stay unconfirmed before it is repeated.
const readRetryTicks = 10

// A ReadIndex makes a read linearizable (Raft thesis, section 6.4). Once the replica has applied
// this index, its state includes every write that was acknowledged before the ReadIndex was
// requested.
type ReadIndex struct {
	contexts []uint64 // the number of each attempt; an answer to any of them is valid
	issued   uint64   // tick of the last attempt
	began    departure
	// confirmed is set, together with index, once a majority has confirmed the leadership.
	confirmed bool
	index     uint64
	// clocks has each server's highest clock reading since the request. It is nil unless the request
	// comes from AskClocks.
	clocks map[shard.ServerID]int64
}

// Confirmed reports whether a majority has replied to the request.
func (p *ReadIndex) Confirmed() bool { return p.confirmed }

// pendingReads are the read index requests that Raft has not confirmed yet.
//
// Every attempt has a new context, made of a counter and the term. If a context were reused, a late
// answer could give a read an index from before the read began.
type pendingReads struct {
	*core
	waiting  []*ReadIndex
	next     uint64 // the number of the last attempt
	askedAt  uint64 // tick of the last attempt
	distance distance
}

// ReadIndex requests a read index. The replica must be the leader, and OwnTermApplied must hold. If
// the replica loses its leadership first, the request is never confirmed.
func (g *Group) ReadIndex() *ReadIndex {
	p := &ReadIndex{}
	g.reads.waiting = append(g.reads.waiting, p)
	g.reads.request(p)
	return p
}

// ReadIndexApplied reports whether p is confirmed and applied, so that its reads may be served.
func (g *Group) ReadIndexApplied(p *ReadIndex) bool {
	return p.confirmed && p.index <= g.disk.lastApplied().Index
}

func (q *pendingReads) request(p *ReadIndex) {
	q.next++
	p.issued, p.contexts = q.now, append(p.contexts, q.next)
	p.began = q.distance.depart()
	q.askedAt = q.now
	ctx := binary.LittleEndian.AppendUint64(nil, q.next)
	q.node.ReadIndex(binary.LittleEndian.AppendUint64(ctx, q.Term()))
}

// retry repeats the requests that have timed out. If the replica is no longer the leader, it drops
// all requests.
func (q *pendingReads) retry() {
	if !q.IsLeader() {
		q.waiting = nil
	}
	for _, p := range q.waiting {
		if q.now-p.issued >= readRetryTicks {
			q.request(p)
		}
	}
}

// confirm matches raft's answers to the pending requests, and ignores those of an earlier term.
func (q *pendingReads) confirm(states []raft.ReadState) {
	for _, s := range states {
		if len(s.RequestCtx) != 16 || binary.LittleEndian.Uint64(s.RequestCtx[8:]) != q.Term() {
			continue
		}
		n := binary.LittleEndian.Uint64(s.RequestCtx)
		for i := len(q.waiting) - 1; i >= 0; i-- {
			if p := q.waiting[i]; slices.Contains(p.contexts, n) {
				p.confirmed, p.index = true, s.Index
				if len(p.contexts) == 1 { // after a retry, the duration of the round trip is ambiguous
					q.distance.arrive(p.began, p.issued)
				}
				q.waiting = slices.Delete(q.waiting, i, i+1)
				break
			}
		}
	}
}
