package scenes

import (
	"fmt"
	"slices"
	"strings"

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
	case e.Transfers[0].Repeated:
		label += " again"
		sentence = fmt.Sprintf("The client sends %s the transfer %s, under an id that %s has already recorded.", names(step.To...), movement, cluster)
	case e.Message == trace.TransferRequest:
		sentence = fmt.Sprintf("The client sends the transfer %s to %s. It concerns only %s, so one log entry will decide it.", movement, names(step.To...), cluster)
	case e.Message == trace.Prepare:
		step.topic = twoPhaseTopic
		sentence = fmt.Sprintf("Phase 1: the client, as coordinator, asks %s to vote on the transfer %s.", cluster, movement)
	case e.Message == trace.Finish:
		sentence = fmt.Sprintf("Phase 2: %s forwards the signed votes to %s, which works out the outcome from them.", names(step.From), cluster)
	case e.Message == trace.Cancel:
		sentence = fmt.Sprintf("The client asks %s to abort the transfer, unless %[1]s has already accepted it.", cluster)
	case e.Message == trace.Poison && n.local[e.Transfers[0].ID]:
		label = "INQUIRE, or abort"
		sentence = fmt.Sprintf("The client has waited long enough. It asks %s to abort the transfer, unless its log entry has been committed.", cluster)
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

// refusal describes a reply with which a server declines a request. Its label is about the server,
// and is in lower case, so that it cannot be mistaken for a vote or for the transfer's outcome.
func (n *narrator) refusal(e *event) (label, sentence string) {
	label = human.Words(strings.ToLower(e.Refusal))
	to := names(e.Peer)
	remark := ""
	isLocal := n.local[e.Transfers[0].ID]
	isInquiry := e.Message == trace.Inquire || e.Message == trace.Poison
	known := n.state[e.Server]
	logged := slices.IndexFunc(known.Log, func(entry trace.Entry) bool { return slices.Contains(entry.IDs, e.Transfers[0].ID) })
	switch {
	case e.Refusal == "LOST":
		label = "no longer leader"
		sentence = says(e, "tells %s that it is no longer the leader, and does not know what became of its own entry.", to)
		remark = " A retry under the same id is safe."
	case e.Refusal != "NOT_LEADER" && isLocal:
		sentence = says(e, "cannot take the request of %s at the moment. That decides nothing.", to)
	case e.Refusal != "NOT_LEADER":
		sentence = says(e, "cannot take the request of %s at the moment. That is not a vote.", to)
	case isInquiry && logged >= 0 && known.Log[logged].Index > known.Commit:
		entry := known.Log[logged : logged+1]
		sentence = says(e, "has %s in its log, but does not know whether it will be committed. It tells %s to ask the leader.",
			spanOf(entry[0].Index, entry).withContent(entry), to)
	case isInquiry && logged < 0 && isLocal:
		sentence = says(e, "has no committed entry for the transfer. Only a leader can be sure that the cluster has none.")
	case isInquiry && logged < 0:
		sentence = says(e, "has no vote in its log. Any server can report a vote, but only the leader can be sure that there is none.")
	default:
		sentence = says(e, "tells %s that it is not the leader, so the request must go to another server.", to)
	}
	if b := n.votes[e.Transfers[0].ID]; e.Count == 1 && b != nil && b.outcome != "" {
		remark = fmt.Sprintf(" The transfer is already %s, and this reply does not change that.", b.outcome)
	}
	return label, sentence + remark
}

// reply describes the reply to a request about transfers.
func (n *narrator) reply(e *event) (label, sentence string) {
	t := e.Transfers[0]
	to, cluster := names(e.Peer), n.cluster(e.Server)
	switch {
	case e.Refusal != "":
		return n.refusal(e)
	case e.Count > 1:
		return "results", says(e, "sends %s results for its batch of %d transfers.", to, e.Count)
	case t.Repeated && t.State == "prepared":
		return "YES again", says(e, "sends %s the YES that %s has already given under this id. It reserves nothing more.", to, cluster)
	case t.Repeated && t.State == "committed":
		return "COMMITTED before", says(e, "tells %s that the transfer with this id was committed before. It is not paid again.", to)
	case t.Repeated && t.State == "aborted":
		return "ABORTED before", says(e, "tells %s that the transfer with this id was aborted before (%s). It is not tried again.", to, human.Words(t.Reason))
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
	case n.local[t.ID]:
		return "not committed yet", says(e, "tells %s that %s has committed no entry for the transfer. It still could, so that decides nothing.", to, cluster)
	}
	return "no vote yet", says(e, "tells %s that %s has not voted. It still could, so that decides nothing.", to, cluster)
}

// effect says what a leader's commit did to transfers, with a leading space.
func (n *narrator) effect(e *event) (sentence string) {
	switch {
	case e.Count == 1:
		sentence = n.singleEffect(e)
	case e.Count > 1:
		sentence = n.batchEffect(e)
	}
	for _, t := range e.Transfers {
		if _, sentAgain := n.repeated[request{e.Server, t.ID}]; sentAgain && isFinish(t) {
			return sentence + " That completes the first request with this id, not the repeated one."
		}
	}
	return sentence
}

func (n *narrator) singleEffect(e *event) string {
	t, cluster := e.Transfers[0], n.cluster(e.Server)
	vote, side := sideOf(e, t)
	switch {
	case t.State == "prepared":
		return fmt.Sprintf(" With it, %s votes YES and %s. It can never take that vote back.", cluster, vote)
	case t.Row == "commit":
		return fmt.Sprintf(" With it, %s posts its side of the transfer%s.", cluster, side)
	case t.Row == "abort":
		return fmt.Sprintf(" With it, %s releases the pending amount.", cluster)
	case t.Row == "prepare":
		return fmt.Sprintf(" With it, %s votes NO (%s).", cluster, human.Words(t.Reason))
	case t.Row == "tombstone":
		return fmt.Sprintf(" From now on, %s refuses the transfer, even if its request arrives late.", cluster)
	}
	return ""
}

// sideOf says what the vote and the outcome of a transfer do on the cluster that recorded e.
func sideOf(e *event, t trace.Transfer) (vote, outcome string) {
	has := func(number uint64) bool {
		return slices.ContainsFunc(e.Accounts, func(a trace.Account) bool { return a.Number == number })
	}
	switch {
	case has(t.Payer):
		return "reserves the payer's money", ": the payer's debit"
	case has(t.Payee):
		return "marks the amount as pending for the payee", ": the payee's credit"
	}
	return "marks the amount as pending", ""
}

// batchEffect names the transfer of each kind of result, or counts them if there are several.
func (n *narrator) batchEffect(e *event) string {
	var actions []string
	transfers := map[string][]trace.Transfer{}
	for _, t := range e.Transfers {
		action := batchAction(t)
		if transfers[action] == nil {
			actions = append(actions, action)
		}
		transfers[action] = append(transfers[action], t)
	}
	for i, action := range actions {
		object := human.Plural(len(transfers[action]), "transfer")
		if list := transfers[action]; len(list) == 1 && list[0].Movement != "" {
			object = "the transfer " + list[0].Movement
		}
		actions[i] = action + " " + object
	}
	sentence := fmt.Sprintf(" With it, %s %s.", n.cluster(e.Server), human.List(actions))
	if e.Count > len(e.Transfers) {
		sentence += " It also applies others, whose results are not recorded."
	}
	return sentence
}

func batchAction(t trace.Transfer) string {
	switch {
	case t.State == "prepared":
		return "votes YES on"
	case t.Row == "commit":
		return "posts its side of"
	case t.Row == "abort":
		return "releases the pending amount of"
	case t.Row == "prepare":
		return "votes NO on"
	case t.State == "committed":
		return "moves the money of"
	}
	return "refuses"
}

// isFinish reports whether a result is the second phase of a transfer between clusters.
func isFinish(t trace.Transfer) bool { return t.Row == "commit" || t.Row == "abort" }

// repeats returns a step for each repeated request in the entries that a leader has committed.
func (n *narrator) repeats(e *event, entries []trace.Entry) (steps []*Step) {
	cluster := n.cluster(e.Server)
	for _, id := range entryIDs(entries) {
		if !n.repeated[request{e.Server, id}] {
			continue
		}
		n.repeated[request{e.Server, id}] = false
		steps = append(steps, &Step{
			Style: Decision, Label: cluster + " already has this id: the repeated request changes nothing", ids: []string{id}, topic: repeatTopic,
			Sentence: fmt.Sprintf("The repeated request changes nothing, because %s has already recorded its id. "+
				"A client may therefore retry whenever it is unsure, and no money moves twice.", cluster),
		})
	}
	return steps
}

// disconnected describes the death of a coordinator, which the servers see as a closed connection.
func (n *narrator) disconnected(e *event) *Step {
	n.closed[connection{e.Server, e.Conn}] = true
	if !n.awaitsCrash {
		return nil
	}
	n.awaitsCrash = false
	return &Step{
		Style: Fault, Label: "the coordinator crashes", topic: crashTopic,
		Sentence: fmt.Sprintf("The coordinator is gone: its connection to server %d closes, perhaps with replies unread. "+
			"No decision is lost with it, because it only carries messages, and every vote is in a cluster's log.", e.Server),
	}
}

// ballots has the votes on each transfer, by id.
type ballots map[string]*ballot

type ballot struct {
	yes     []string // the clusters that have voted yes
	decided bool
	outcome string // "committed" or "aborted", if the deciding result is in the record
}

// count adds the results that a server of a cluster has applied, and returns a step for each transfer
// that they decide. It returns none for a batch of which the event describes only a part.
func (all ballots) count(cluster string, e *event) (decisions []*Step) {
	for _, t := range e.Transfers {
		if all[t.ID] == nil {
			all[t.ID] = &ballot{}
		}
		outcome, sentence := all[t.ID].add(cluster, t)
		if outcome == "" {
			continue
		}
		all[t.ID].outcome = outcome
		if e.Count > len(e.Transfers) {
			continue
		}
		subject := "transfer"
		if e.Count > 1 && t.Movement != "" {
			subject += " " + t.Movement
		}
		decisions = append(decisions, &Step{
			Style: Decision, Label: fmt.Sprintf("the %s is %s", subject, outcome), ids: []string{t.ID}, topic: transferTopic,
			Sentence: fmt.Sprintf("The %s is %s %s", subject, outcome, sentence),
		})
	}
	return decisions
}

// add counts one result. If it decides the transfer, add returns the outcome, and the words
// that follow "The transfer is committed" or "The transfer is aborted".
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
		return "committed", fmt.Sprintf("at this moment, because the logs of %s each have a committed YES. "+
			"Neither the client nor a server knows that yet, but no crash can change it.", human.List(b.yes))
	case isFinish(t): // the deciding vote is not in the record
		return "", ""
	case t.State == "committed":
		return "committed", "with its log entry, and the money has moved. Every future leader will have that entry."
	}
	return "aborted", fmt.Sprintf("at this moment (%s), because the log of %s has a committed refusal. No money moves.",
		human.Words(t.Reason), cluster)
}
