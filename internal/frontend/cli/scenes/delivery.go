package scenes

import (
	"fmt"
	"slices"
	"time"

	"raftbank/internal/server/trace"
)

// This file finds out what became of the messages between servers.

const (
	// transitMax is how long a message without a record of its receipt counts as still in transit. One
	// that takes twice as long is called delayed.
	transitMax = 200 * time.Millisecond
	// delayMax replaces transitMax while an action delays messages. A delayed message can also wait for
	// the one before it.
	delayMax = 2500 * time.Millisecond
)

// fate is what the record says about a message.
type fate int

const (
	ordinary fate = iota // it has arrived promptly, or may still do so
	delayed
	lost
	// A server is killed or paused a moment after its events were collected, and works until then.
	receiptUnrecorded // of a Sent event: its receiver was in that moment
	sendingUnrecorded // of a Received event: its sender was
)

// fates returns the fates of the messages since an action began, by position. Each received message is
// matched with the latest equal sent message that is still unmatched.
func (h *History) fates(a *Action) map[int]fate {
	type key struct {
		from     int
		envelope trace.Envelope
	}
	fates := map[int]fate{}
	waiting, sent, received := map[key][]int{}, map[key][]int{}, map[key][]int{}
	var faults []*fault
	var unmatched []int
	for i := h.position(a.beginNs - delayMax.Nanoseconds()); i < len(h.events); i++ {
		e := &h.events[i]
		switch {
		case e.fault != nil:
			faults = append(faults, e.fault)
		case e.Peer == Client:
		case e.Kind == trace.Sent:
			k := key{e.Server, e.Envelope}
			waiting[k] = append(waiting[k], i)
			sent[k] = append(sent[k], i)
		case e.Kind == trace.Received:
			k := key{e.Peer, e.Envelope}
			k.envelope.Peer = e.Server
			if len(waiting[k]) == 0 {
				unmatched = append(unmatched, i)
				continue
			}
			waiting[k] = waiting[k][:len(waiting[k])-1]
			received[k] = append(received[k], i)
		}
	}
	for k, positions := range waiting {
		unmatched = append(unmatched, positions...)
		for n, i := range sent[k] { // equal messages arrive in order, so if all did, each one's time is known
			if len(positions) == 0 && h.events[received[k][n]].TimeNs-h.events[i].TimeNs > 2*transitMax.Nanoseconds() {
				fates[i] = delayed
			}
		}
	}
	overdueNs := h.collectedNs - transitMax.Nanoseconds()
	if a.Running && a.Delays {
		overdueNs = h.collectedNs - delayMax.Nanoseconds()
	}
	for _, i := range unmatched {
		fates[i] = fateOfUnmatched(&h.events[i], faults, overdueNs)
	}
	return fates
}

// fateOfUnmatched returns the fate of a message that only one of its two servers has recorded.
func fateOfUnmatched(e *event, faults []*fault, overdueNs int64) fate {
	// The message is recorded before its receiver gets it, or after its sender has sent it.
	fromNs, untilNs := e.TimeNs, e.TimeNs+transitMax.Nanoseconds()
	if e.Kind == trace.Received {
		fromNs, untilNs = e.TimeNs-delayMax.Nanoseconds(), e.TimeNs
	}
	unrecorded := slices.ContainsFunc(faults, func(f *fault) bool {
		return slices.Contains(f.stopped, e.Peer) && f.readNs <= untilNs && fromNs <= f.doneNs
	})
	switch {
	case unrecorded && e.Kind == trace.Received:
		return sendingUnrecorded
	case unrecorded:
		return receiptUnrecorded
	case e.Kind == trace.Sent && e.TimeNs < overdueNs:
		return lost
	}
	return ordinary
}

// lastMessage describes a message from the record of its receiver, because that of its sender has ended.
// It returns nil for one that would be left out anyway.
func (n *narrator) lastMessage(e *event) *Step {
	step := &Step{Style: RaftMessage, From: e.Peer, To: []int{e.Server}, ids: transferIDs(e.Transfers)}
	step.Label, _ = describeMessage(e, step)
	what := "this message"
	if e.Message == trace.AppendEntries {
		entries := e.Entries
		if e.Reply {
			entries = n.before.between(e.State.Commit, e.Index)
		}
		if len(entries) == 0 || bookkeeping(entries) || e.Refusal != "" {
			return nil
		}
		s := spanOf(entries[0].Index, entries)
		step.ids = entryIDs(entries)
		step.Label = "append " + s.short()
		what = s.withContent(entries)
		if e.Reply {
			step.Label = fmt.Sprint("ack ", e.Index)
			what = "an acknowledgement of " + s.String()
		}
	}
	step.Sentence = says(e, "receives %s from server %d, which sent it in its last moment, after its own record had ended.", what, e.Peer)
	return step
}
