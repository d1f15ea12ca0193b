package scenes

import (
	"fmt"
	"slices"

	"raftbank/internal/server/trace"
	"raftbank/internal/text/human"
)

// This file describes transfers and two-phase commit.

// request describes a request about transfers, from a client or from another cluster's leader.
func (n *narrator) request(e *event, step *Step) (label, sentence string) {
	label = string(e.Message)
	cluster := n.cluster(step.To[0])
	asker := "The client"
	if step.From != Client {
		asker = fmt.Sprintf("Server %d of %s", step.From, n.cluster(step.From))
	}
	if e.Count > 1 {
		return fmt.Sprintf("%s (%d)", label, e.Count), fmt.Sprintf("%s sends %s one %s with a batch of %d transfers, each of which has its own outcome.", asker, names(step.To...), label, e.Count)
	}
	movement := e.Transfers[0].Movement
	switch {
	case e.Message == trace.TransferRequest:
		sentence = fmt.Sprintf("The client sends the transfer %s to %s. It concerns only %s, so one log entry will decide it.", movement, names(step.To...), cluster)
	case e.Message == trace.Prepare:
		sentence = fmt.Sprintf("Phase 1: the client, as coordinator, asks %s to vote on the transfer %s.", cluster, movement)
	case e.Message == trace.Finish:
		sentence = fmt.Sprintf("Phase 2: %s forwards the signed votes to %s, which works out the outcome from them.", names(step.From), cluster)
	case e.Message == trace.Cancel:
		sentence = fmt.Sprintf("The client asks %s to abort the transfer, unless %[1]s has already accepted it.", cluster)
	case e.Message == trace.Poison:
		label = "INQUIRE, or abort"
		sentence = fmt.Sprintf("%s has waited long enough, but may not abort by itself, because %s could still vote YES. "+
			"It asks %[2]s to vote NO unless it has voted.", asker, cluster)
	case step.From == Client:
		sentence = fmt.Sprintf("The client asks %s what it knows of the transfer.", cluster)
	default:
		sentence = fmt.Sprintf("%s still lacks the outcome. It needs no coordinator for that: the votes alone decide, so it asks %s for its vote.", asker, cluster)
	}
	return label, sentence
}

var refusalMeanings = map[string]string{
	"NOT_LEADER": "it is not the leader, so the request must go to another server",
	"LOST":       "it has lost its leadership, and cannot tell whether the entry will commit. A retry under the same id is safe",
}

// reply describes the reply to a request about transfers.
func (n *narrator) reply(e *event) (label, sentence string) {
	t := e.Transfers[0]
	to, cluster := names(e.Peer), n.cluster(e.Server)
	switch {
	case e.Refusal == "NOT_LEADER" && (e.Message == trace.Inquire || e.Message == trace.Poison):
		return e.Refusal, says(e, "has no vote in its log. Any server can report a vote, but only the leader can be sure that there is none.")
	case refusalMeanings[e.Refusal] != "":
		return e.Refusal, says(e, "tells %s that %s.", to, refusalMeanings[e.Refusal])
	case e.Refusal != "":
		return e.Refusal, says(e, "cannot take the request of %s at the moment. That is not a vote.", to)
	case e.Count > 1:
		return "results", says(e, "sends %s results for its batch of %d transfers.", to, e.Count)
	case t.State == "prepared" && e.Peer == Client:
		return "YES", says(e, "sends the client the signed YES of %s. Once the client has every YES, it reports success, without waiting for phase 2.", cluster)
	case t.State == "prepared":
		return "YES", says(e, "finds the YES of %s in its log, and sends it, signed, to %s.", cluster, to)
	case t.State == "committed":
		return "COMMITTED", says(e, "tells %s that the transfer is committed.", to)
	case t.State == "aborted" && e.Message == trace.Prepare:
		return "NO", says(e, "sends %s the signed NO of %s (%s).", to, cluster, human.Words(t.Reason))
	case t.State == "aborted":
		return "ABORTED", says(e, "tells %s that the transfer is aborted (%s).", to, human.Words(t.Reason))
	case t.State == "conflict":
		return "id conflict", says(e, "tells %s that another transfer has this id.", to)
	}
	return "no vote yet", says(e, "tells %s that %s has not voted. It still could, so that decides nothing.", to, cluster)
}

// effect says what a leader's commit did to a transfer, with a leading space.
func (n *narrator) effect(e *event) string {
	if e.Count != 1 {
		return ""
	}
	t, cluster := e.Transfers[0], n.cluster(e.Server)
	switch {
	case t.State == "prepared":
		return fmt.Sprintf(" With it, %s votes YES and marks the amount as pending. It can never take that vote back.", cluster)
	case t.Row == "commit":
		return fmt.Sprintf(" With it, %s posts its side of the transfer: the payer's debit, or the payee's credit.", cluster)
	case t.Row == "abort":
		return fmt.Sprintf(" With it, %s releases the pending amount.", cluster)
	case t.Row == "prepare":
		return fmt.Sprintf(" With it, %s votes NO (%s).", cluster, human.Words(t.Reason))
	case t.Row == "tombstone":
		return fmt.Sprintf(" From now on, %s refuses the transfer, even if its request arrives late.", cluster)
	}
	return ""
}

// disconnected describes the death of a coordinator, which the servers see as a closed connection.
func (n *narrator) disconnected(e *event) *Step {
	n.closed[connection{e.Server, e.Conn}] = true
	if !n.awaitsCrash {
		return nil
	}
	n.awaitsCrash = false
	return &Step{
		Style: Fault, Label: "the coordinator crashes",
		Sentence: fmt.Sprintf("The coordinator is gone: its connection to server %d closes, perhaps with replies unread. "+
			"No decision is lost with it, because it only carries messages, and every vote is in a cluster's log.", e.Server),
	}
}

// ballots has the votes on each transfer, by id.
type ballots map[string]*ballot

type ballot struct {
	yes     []string // the clusters that have voted yes
	decided bool
}

// count adds the results that a server of a cluster has applied. If they are about one transfer and
// decide it, count returns the step that marks this moment.
func (all ballots) count(cluster string, results []trace.Transfer) (decision *Step) {
	for _, t := range results {
		if all[t.ID] == nil {
			all[t.ID] = &ballot{}
		}
		outcome, sentence := all[t.ID].add(cluster, t)
		if outcome != "" && len(results) == 1 {
			decision = &Step{Style: Decision, Label: "the transfer is " + outcome, Sentence: sentence, ids: []string{t.ID}}
		}
	}
	return decision
}

// add counts one result. If it decides the transfer, add returns the outcome and an explanation.
func (b *ballot) add(cluster string, t trace.Transfer) (outcome, sentence string) {
	if b.decided {
		return "", ""
	}
	if t.State == "prepared" && !slices.Contains(b.yes, cluster) {
		b.yes = append(b.yes, cluster)
	}
	if t.State == "prepared" && len(b.yes) < t.Participants {
		return "", ""
	}
	b.decided = true
	switch {
	case t.State == "prepared":
		slices.Sort(b.yes)
		return "committed", fmt.Sprintf("The transfer is committed at this moment, because the logs of %s each have a committed YES. "+
			"Neither the client nor a server knows that yet, but no crash can change it.", human.List(b.yes))
	case t.Row == "commit" || t.Row == "abort": // the deciding vote is not in the record
		return "", ""
	case t.State == "committed":
		return "committed", "The transfer is committed with its log entry, and the money has moved. Every future leader will have that entry."
	}
	return "aborted", fmt.Sprintf("The transfer is aborted at this moment (%s), because the log of %s has a committed refusal. No money moves.",
		human.Words(t.Reason), cluster)
}
