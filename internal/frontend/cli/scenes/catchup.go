package scenes

import "raftbank/internal/server/trace"

// This file follows a server that returns from a fault, until it has what it missed. Those entries
// may have only transfers that the scene otherwise leaves out, such as the demo's background load.

// returning returns the servers that an event brings back. Call it before the event is applied.
func (n *narrator) returning(e *event) (list []int) {
	if e.Kind == trace.Started {
		return []int{e.Server}
	}
	if e.fault == nil {
		return nil
	}
	for number, s := range n.state {
		wasAway := s.Condition == "paused" || s.Condition == "cut off"
		if wasAway && e.fault.conditions[number] == "" {
			list = append(list, number)
		}
	}
	return list
}

// checkBehind notes whether a returning server lacks entries that its cluster has committed.
func (n *narrator) checkBehind(server int) {
	if n.behind[server] != 0 { // it starts again from a checkpoint that it has fetched
		return
	}
	for other, s := range n.state {
		if n.cluster(other) == n.cluster(server) && s.Commit > n.state[server].Commit {
			n.behind[server] = max(n.behind[server], s.Commit)
		}
	}
}

// catchUp completes the steps of an event of a server that is behind.
func (n *narrator) catchUp(e *event, steps []*Step) []*Step {
	for _, step := range steps {
		step.catchesUp = step.Style == Note || step.Style == RaftMessage
	}
	target := n.behind[e.Server]
	if e.State.Commit < target {
		return steps
	}
	delete(n.behind, e.Server)
	step := note(e, "has caught up", "has caught up: it has applied all that %s had committed when it returned, up to entry %d.", n.cluster(e.Server), target)
	step.topic = catchUpTopic
	return append(steps, step)
}
