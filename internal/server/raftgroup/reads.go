package raftgroup

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"
)

// readRetryTicks without an answer, a read point is asked for again.
const readRetryTicks = 10

// ReadPoint is an index of the log: whoever has applied it sees all that was acknowledged before the point was asked for.
type ReadPoint struct {
	contexts []uint64 // of every attempt
	issued   uint64   // tick of the last one
	began    departure
	known    bool
	index    uint64
}

// readPoints are those that raft has yet to tell. Every attempt has a fresh context: reusing one has let a reader
// take a read point from before its request.
type readPoints struct {
	*core
	waiting  []*ReadPoint
	next     uint64
	askedAt  uint64 // tick of the last attempt
	distance distance
}

// ReadPoint asks for a read point. Only a leader may ask, and only once OwnTermApplied.
func (g *Group) ReadPoint() *ReadPoint {
	p := &ReadPoint{}
	g.reads.waiting = append(g.reads.waiting, p)
	g.reads.ask(p)
	return p
}

// Passed reports whether a read point is applied.
func (g *Group) Passed(p *ReadPoint) bool { return p.known && p.index <= g.disk.known().Index }

func (q *readPoints) ask(p *ReadPoint) {
	q.next++
	p.issued, p.contexts = q.now, append(p.contexts, q.next)
	p.began = q.distance.depart()
	q.askedAt = q.now
	ctx := binary.LittleEndian.AppendUint64(nil, q.next)
	q.node.ReadIndex(binary.LittleEndian.AppendUint64(ctx, q.Term()))
}

// retry asks again for what has no answer. Without leadership nobody waits for it any more.
func (q *readPoints) retry() {
	if !q.IsLeader() {
		q.waiting = nil
	}
	for _, p := range q.waiting {
		if q.now-p.issued >= readRetryTicks {
			q.ask(p)
		}
	}
}

// answered takes raft's answers.
func (q *readPoints) answered(states []raft.ReadState) {
	for _, s := range states {
		if len(s.RequestCtx) != 16 || binary.LittleEndian.Uint64(s.RequestCtx[8:]) != q.Term() {
			continue
		}
		n := binary.LittleEndian.Uint64(s.RequestCtx)
		for i := len(q.waiting) - 1; i >= 0; i-- {
			if p := q.waiting[i]; slices.Contains(p.contexts, n) {
				p.known, p.index = true, s.Index
				if len(p.contexts) == 1 { // otherwise the answer may be to an earlier attempt
					q.distance.arrive(p.began, p.issued)
				}
				q.waiting = slices.Delete(q.waiting, i, i+1)
				break
			}
		}
	}
}
