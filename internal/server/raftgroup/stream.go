package raftgroup

import (
	"slices"

	"raftbank/internal/core/wire"
)

// maxParts is how many parts of a checkpoint may be in flight to one member. With parts of 256 KiB
// and a round trip of 30 ms, they use the source's whole budget of 64 MiB/s.
const maxParts = 8

// stream decides which parts of a checkpoint a source sends to one member.
//
// The member requests one part at a time, because it cannot know where a later part begins. The
// source sends the following parts without a request, and treats each request as an acknowledgement
// of the parts before it. This works with receivers of every release: they accept the next part
// whenever it arrives, and repeat their request if it does not arrive.
type stream struct {
	index    uint64 // of the checkpoint
	kind     wire.PartKind
	inFlight []uint64 // positions of the parts that are not acknowledged, ascending
	next     uint64   // position of the first part that has not been sent
	ended    bool     // there is no part to send at next
	// window limits inFlight. It grows by one per round trip and falls to one at a repeated
	// request, so that a slow link is not filled with copies.
	window int
	acked  int // parts, since the window last grew
}

// ask processes a request. A request that acknowledges nothing restarts the stream at its position.
func (s *stream) ask(m *wire.CheckpointAsk) {
	acked := slices.Index(s.inFlight, m.Position)
	if m.Position == s.next && !s.ended {
		acked = len(s.inFlight)
	}
	if m.Index != s.index || m.Kind != s.kind || acked <= 0 {
		*s = stream{index: m.Index, kind: m.Kind, next: m.Position, window: 1}
		return
	}
	s.inFlight = s.inFlight[acked:]
	s.acked += acked
	if s.acked >= s.window {
		s.window = min(s.window+1, maxParts)
		s.acked = 0
	}
}

// ready reports whether the part at next may be sent.
func (s *stream) ready() bool { return !s.ended && len(s.inFlight) < s.window }

// sent records that the part at next has been sent.
func (s *stream) sent(p *wire.CheckpointPart) {
	s.inFlight = append(s.inFlight, p.Position)
	s.next = p.End()
}

// earlyParts buffers the parts that a receiver has not passed to its intake yet, oldest first.
type earlyParts []*wire.CheckpointPart

// add buffers a part. It replaces an earlier copy, and evicts the oldest part if the buffer is
// full.
func (e *earlyParts) add(p *wire.CheckpointPart) {
	e.remove(p.Kind, p.Position)
	if len(*e) == maxParts {
		*e = slices.Delete(*e, 0, 1)
	}
	*e = append(*e, p)
}

// remove removes and returns a part, or returns nil if it is not buffered.
func (e *earlyParts) remove(kind wire.PartKind, position uint64) *wire.CheckpointPart {
	for i, p := range *e {
		if p.Kind == kind && p.Position == position {
			*e = slices.Delete(*e, i, i+1)
			return p
		}
	}
	return nil
}
