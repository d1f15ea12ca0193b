package scenes

import (
	"fmt"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/trace"
	"raftbank/internal/text/human"
)

// narrator goes through the events of a scene, and turns them into steps.
type narrator struct {
	topology *shard.Topology
	events   []event // up to the end of the scene
	state    servers // after the current event
	before   Server  // the state of the current event's server before that event

	fates      map[int]fate // by position
	folded     map[int]bool // positions of the messages that an earlier step includes
	closed     map[connection]bool
	rejections map[rejection]bool // in the whole scene
	votes      ballots
	// supporters has the servers that have voted for each candidate in its current election.
	supporters map[int][]int
	// refused has the last term in which each candidate has refused its vote to a rival.
	refused map[int]uint64
	// written has the last write of each follower, until the follower has acknowledged it.
	written map[int]*event
	// behind has the servers that have returned from a fault and are still catching up, with the
	// commit index that their cluster had when they returned.
	behind map[int]uint64
	terms  rivalTerms
	// repeated has the requests whose id a server had already recorded when it received them. The
	// value is true until their entry is committed.
	repeated map[request]bool
	// local has the ids of the transfers within one cluster, which are decided without votes.
	local map[string]bool
	// isForeign reports whether a transfer is not part of the scene.
	isForeign func(trace.Transfer) bool

	awaitsCrash    bool // the next client that disconnects is the coordinator that was killed
	heartbeats     uint64
	lastHeartbeats map[int]uint64 // each server's count at its previous event
}

type request struct {
	server int
	id     string
}

type connection struct {
	server int
	conn   uint64
}

// rejection identifies an AppendEntries that a follower has rejected, by the index that precedes
// its entries.
type rejection struct {
	follower int
	index    uint64
}

// newNarrator returns a narrator for h.events[first:end].
func newNarrator(h *History, first, end int) *narrator {
	n := &narrator{
		topology: h.bank.Topology(), events: h.events[:end], state: h.stateAt(first),
		folded: map[int]bool{}, refused: map[int]uint64{}, closed: map[connection]bool{},
		votes: ballots{}, supporters: map[int][]int{}, written: map[int]*event{}, lastHeartbeats: map[int]uint64{},
		rejections: map[rejection]bool{}, behind: map[int]uint64{}, repeated: map[request]bool{}, local: map[string]bool{},
	}
	for i := range end {
		if e := &h.events[i]; e.Message == trace.TransferRequest {
			for _, t := range e.Transfers {
				n.local[t.ID] = true
			}
		}
	}
	n.terms = newRivalTerms(n.topology, n.state, h.events[first:end])
	for i := first; i < end; i++ {
		if e := &h.events[i]; e.Kind == trace.Sent && e.Message == trace.AppendEntries && e.Refusal != "" {
			n.rejections[rejection{e.Server, e.Index}] = true
		}
	}
	for i := range first {
		if e := &h.events[i]; e.Kind == trace.Committed {
			n.votes.count(n.cluster(e.Server), e)
		}
	}
	return n
}

// narrate applies the event at a position, and returns its steps.
func (n *narrator) narrate(i int) []*Step {
	e := &n.events[i]
	n.before = n.state[e.Server]
	returning := n.returning(e)
	n.state.apply(e)
	n.countHeartbeats(e)
	for _, server := range returning {
		n.checkBehind(server)
	}
	steps := n.describe(i)
	if n.behind[e.Server] == 0 {
		return steps
	}
	return n.catchUp(e, steps)
}

// ownPart returns an event without the foreign transfers that share it with those of the scene. If
// all are foreign, it keeps them, so that its steps have their ids and are left out.
func (n *narrator) ownPart(e *event) *event {
	own := *e
	own.Transfers = slices.DeleteFunc(slices.Clone(e.Transfers), n.isForeign)
	if len(own.Transfers) == 0 {
		return e
	}
	own.Count -= len(e.Transfers) - len(own.Transfers)
	return &own
}

// describe returns the steps of the event at a position.
func (n *narrator) describe(i int) []*Step {
	e := n.ownPart(&n.events[i])
	var step *Step
	switch e.Kind {
	case faultEvent:
		step = &Step{Style: Fault, Label: e.fault.label, Sentence: e.fault.sentence}
	case gapEvent:
		step = gapStep(e)
	case trace.Started:
		step = n.started(e)
	case trace.Changed:
		step = n.changed(e)
	case trace.Wrote:
		step = n.wrote(e)
	case trace.Committed:
		return n.committed(e)
	case trace.Closed:
		step = n.disconnected(e)
	case trace.Received:
		step = n.received(e)
		if n.fates[i] == sendingUnrecorded {
			step = n.lastMessage(e)
		}
	case trace.Sent:
		step = n.sent(i)
	}
	if step == nil {
		return nil
	}
	if len(step.To) > 0 {
		step.Message, step.Fields = describeMessage(e, step)
	}
	if split := n.splitVote(e); split != nil {
		return []*Step{step, split}
	}
	return []*Step{step}
}

func (n *narrator) countHeartbeats(e *event) {
	previous, known := n.lastHeartbeats[e.Server]
	if known && e.State.Heartbeats > previous {
		n.heartbeats += e.State.Heartbeats - previous
	}
	n.lastHeartbeats[e.Server] = e.State.Heartbeats
}

// received describes a client's request. A server's message is drawn when it is sent.
func (n *narrator) received(e *event) *Step {
	granted := e.Message == trace.RequestVote && e.Reply && e.Refusal == "" && e.Term == e.State.Term
	if granted && !slices.Contains(n.supporters[e.Server], e.Peer) {
		n.supporters[e.Server] = append(n.supporters[e.Server], e.Peer)
	}
	if e.Peer != Client {
		return nil
	}
	for _, t := range e.Transfers {
		if t.Repeated {
			n.repeated[request{e.Server, t.ID}] = true
		}
	}
	step := &Step{Style: CommitMessage, From: Client, To: []int{e.Server}, ids: transferIDs(e.Transfers)}
	step.Label, step.Sentence = n.request(e, step)
	return step
}

// sent describes a message, together with the copies that its sender sends next to other servers.
func (n *narrator) sent(i int) *Step {
	if n.folded[i] {
		return nil
	}
	e := n.ownPart(&n.events[i])
	step := &Step{Style: CommitMessage, From: e.Server, ids: transferIDs(e.Transfers)}
	fates := map[fate][]int{}
	for j := i; j < len(n.events); j++ {
		next := &n.events[j]
		if next.Server != e.Server || j > i && next.Kind == trace.Sent && next.Reply { // a reply can come between two copies
			continue
		}
		if j > i && (!isCopy(&n.events[i], next) || slices.Contains(step.To, next.Peer)) {
			break
		}
		n.folded[j] = true
		step.To = append(step.To, next.Peer)
		fates[n.fates[j]] = append(fates[n.fates[j]], next.Peer)
		if n.fates[j] == lost || n.closed[connection{e.Server, e.Conn}] {
			step.Lost = append(step.Lost, next.Peer)
		}
	}
	switch {
	case e.Count == 0:
		step.Style = RaftMessage
		step.Label, step.Sentence = n.raftMessage(e, step)
	case e.Reply:
		step.Label, step.Sentence = n.reply(e)
	default:
		step.Label, step.Sentence = n.request(e, step)
	}
	if step.Label == "" {
		return nil
	}
	if servers := fates[delayed]; servers != nil {
		step.Sentence += " It is delayed on its way to " + names(servers...) + "."
	}
	if servers := fates[receiptUnrecorded]; servers != nil {
		step.Sentence += " The record of " + names(servers...) + " ends too early to show whether it arrives."
	}
	for _, server := range step.Lost {
		if n.state[server].Condition == "paused" {
			step.Sentence += " The paused " + names(server) + " has not read it."
		} else {
			step.Sentence += " It does not reach " + names(server) + "."
		}
	}
	return step
}

// isCopy reports whether b sends the same request as a.
func isCopy(a, b *event) bool {
	envelope := b.Envelope
	envelope.Peer = a.Peer
	sameContent := len(a.Entries) == len(b.Entries) && slices.Equal(a.Transfers, b.Transfers)
	return b.Kind == trace.Sent && !a.Reply && envelope == a.Envelope && sameContent
}

func gapStep(e *event) *Step {
	return &Step{
		Style: Gap, Label: "gap in the record of " + names(e.Server), Changed: []Server{},
		Sentence: fmt.Sprintf("The record of %s lacks %s, because a server keeps only its newest ones. "+
			"Steps may be missing, and messages to it may seem lost.", names(e.Server), human.Plural(e.Count, "event")),
	}
}

// note returns a step on the event's server. The sentence begins with that server.
func note(e *event, label, format string, args ...any) *Step {
	return &Step{Style: Note, From: e.Server, Label: label, Sentence: says(e, format, args...)}
}

// says returns a sentence whose subject is the event's server.
func says(e *event, format string, args ...any) string {
	return fmt.Sprintf("Server %d ", e.Server) + fmt.Sprintf(format, args...)
}

// cluster returns the name of a server's cluster.
func (n *narrator) cluster(server int) string {
	return clusterOf(n.topology, server)
}

func clusterOf(t *shard.Topology, server int) string {
	_, c, _ := t.Server(shard.ServerID(server))
	return c.Shard.String()
}

// names returns "the client", "server 2" or "servers 2 and 3".
func names(numbers ...int) string {
	if numbers[0] == Client {
		return "the client"
	}
	if len(numbers) == 1 {
		return fmt.Sprint("server ", numbers[0])
	}
	return "servers " + human.Numbers(slices.Sorted(slices.Values(numbers)))
}

func transferIDs(transfers []trace.Transfer) (ids []string) {
	for _, t := range transfers {
		ids = append(ids, t.ID)
	}
	return ids
}

func entryIDs(entries []trace.Entry) (ids []string) {
	for _, e := range entries {
		ids = append(ids, e.IDs...)
	}
	return ids
}
