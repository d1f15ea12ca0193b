package scenes

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"raftbank/internal/server/trace"
)

const (
	maxSteps = 150
	// aftermath is how long a scene continues after its command has returned. It covers the recovery
	// of an abandoned transfer.
	aftermath = 10 * time.Second
)

// Client is the number that stands for the client in From and To.
const Client = 0

// Scene is what happened after an action.
type Scene struct {
	Action
	// Topic names what the steps show, such as "Election", or else the action's command.
	Topic  string   `json:"topic"`
	Before []Server `json:"before"`
	Steps  []*Step  `json:"steps"`
	// Heartbeats is the number of heartbeats that leaders sent between their first and last events
	// in the scene.
	Heartbeats uint64 `json:"heartbeats"`
	// Unsent is set if no server has received the action's transfer.
	Unsent bool `json:"unsent"`
	// Shortened is set if the scene had more than maxSteps steps.
	Shortened bool `json:"shortened"`
	// TooManyAccounts is set if the steps have no accounts, because there are more than maxAccounts.
	TooManyAccounts bool `json:"too_many_accounts"`
}

// Style says how a step is drawn.
type Style string

// Styles. A message is an arrow, and a note is on one server. The others span the diagram.
const (
	RaftMessage   Style = "raft"
	CommitMessage Style = "request"
	Note          Style = "note"
	Decision      Style = "decision"
	Fault         Style = "fault"
	Gap           Style = "gap"
)

// Step is one element of a sequence diagram.
type Step struct {
	AtUs     int64  `json:"at_us"` // since the action began
	Style    Style  `json:"style"`
	From     int    `json:"from"`
	To       []int  `json:"to,omitzero"`
	Lost     []int  `json:"lost,omitzero"` // recipients that have no record of receiving the message
	Label    string `json:"label"`
	Sentence string `json:"sentence"`
	Repeats  int    `json:"repeats,omitzero"` // retries that are folded into this step
	// Message and Fields are the name and the content of a message. Of retries, they describe the first.
	Message string  `json:"message,omitzero"`
	Fields  []Field `json:"fields,omitzero"`
	// Changed has the servers whose state differs from that of the previous step.
	Changed []Server `json:"changed"`
	// Accounts has the accounts of the scene's transfers after the step, each payer before its payee.
	Accounts []Account `json:"accounts,omitzero"`

	ids      []string // ids of the transfers that the step concerns
	position int      // of its event in the history
	topic    topic
	// catchesUp is set if the step helps a returning server to catch up, whatever its entries contain.
	catchesUp bool
}

// topic is what a step shows. A scene is named after the highest topic among its steps.
type topic int

const (
	noTopic topic = iota
	transferTopic
	twoPhaseTopic
	repeatTopic
	electionTopic
	isolationTopic
	catchUpTopic
	splitVoteTopic
	overwriteTopic
	crashTopic
)

var topicNames = map[topic]string{
	transferTopic:  "Transfer",
	twoPhaseTopic:  "Two-phase commit",
	repeatTopic:    "Repeated id",
	electionTopic:  "Election",
	isolationTopic: "Isolated leader",
	catchUpTopic:   "Catching up",
	splitVoteTopic: "Split vote",
	overwriteTopic: "Overwritten entry",
	crashTopic:     "Dead coordinator",
}

// repeats reports whether a step is a retry of another, with the same result.
func (s *Step) repeats(other *Step) bool {
	sameWay := s.From == other.From && slices.Equal(s.To, other.To) && slices.Equal(s.Lost, other.Lost)
	return len(s.To) > 0 && sameWay && s.Sentence == other.Sentence && slices.Equal(s.ids, other.ids)
}

// selection decides which steps belong to a scene. A transfer's second phase continues after its
// command has returned, so in a script it overlaps with the next transfers.
type selection struct {
	own, foreign map[string]bool // ids of this action's transfers, and of other transfers to leave out
	// From nextNs, when the next action begins, until endNs only this action's own transfers are
	// followed.
	nextNs, endNs int64
}

func (s *selection) owns(step *Step) bool {
	return slices.ContainsFunc(step.ids, func(id string) bool { return s.own[id] })
}

func (s *selection) includes(step *Step, timeNs int64) bool {
	switch {
	case s.owns(step):
		return true
	case timeNs >= s.nextNs:
		return false
	case step.catchesUp:
		return true
	}
	return len(step.ids) == 0 || slices.ContainsFunc(step.ids, func(id string) bool { return !s.foreign[id] })
}

// selectionFor returns the selection for h.actions[i].
func (h *History) selectionFor(i int) selection {
	a := h.actions[i]
	s := selection{own: map[string]bool{}, foreign: map[string]bool{}, nextNs: math.MaxInt64, endNs: math.MaxInt64}
	for _, id := range h.sentBetween(0, math.MaxInt64) { // also by other clients, such as the console's forms
		s.foreign[id] = true
	}
	for _, other := range h.actions { // its request can be missing from the record of a killed server
		s.foreign[other.ID] = true
	}
	for j := 0; j < i && !a.Pays; j++ { // a fault's scene shows what becomes of earlier transfers
		for _, id := range h.sentDuring(j) {
			s.foreign[id] = false
		}
	}
	for _, id := range h.sentDuring(i) {
		s.own[id] = true
	}
	for _, id := range h.background {
		s.foreign[id] = true
		delete(s.own, id)
	}
	if a.Running {
		return s
	}
	s.endNs = a.endNs + aftermath.Nanoseconds()
	retryNs := int64(math.MaxInt64) // when a later action first sends one of its ids again
	for j := i + 1; j < len(h.actions); j++ {
		later := h.actions[j]
		beginNs := max(later.beginNs, a.endNs)
		s.nextNs = min(s.nextNs, beginNs)
		retries := slices.ContainsFunc(h.sentDuring(j), func(id string) bool { return s.own[id] })
		if !a.Pays || !later.Pays {
			s.endNs = min(s.endNs, beginNs)
			break
		}
		if retries {
			retryNs = min(retryNs, beginNs)
		}
	}
	if retryNs < s.endNs {
		s.endNs = h.finishedNs(&s, retryNs)
	}
	return s
}

// finishedNs returns when the clusters have finished those of a selection's own transfers that were
// still open at fromNs. A retry's steps have the same ids, so the scene must not continue after that.
func (h *History) finishedNs(s *selection, fromNs int64) int64 {
	finishedNs := fromNs
	for _, e := range h.events[h.position(fromNs):h.position(s.endNs)] {
		finishes := slices.ContainsFunc(e.Transfers, func(t trace.Transfer) bool { return s.own[t.ID] && isFinish(t) })
		if finishes && e.State.Role == "leader" {
			finishedNs = e.TimeNs + 1
		}
	}
	return finishedNs
}

// sentDuring returns the ids of the transfers of h.actions[n].
func (h *History) sentDuring(n int) []string {
	a := h.actions[n]
	switch {
	case !a.Pays:
		return nil
	case a.ID != "":
		return []string{a.ID}
	}
	// The transfer of an action that has ended can become this one's too, as in Resolve.
	return slices.DeleteFunc(h.sentBetween(a.beginNs, cmp.Or(a.endNs, math.MaxInt64)), func(id string) bool {
		return slices.ContainsFunc(h.actions, func(other *Action) bool {
			return other.ID == id && (other.Running || other.endNs > a.beginNs)
		})
	})
}

// sentBetween returns the ids of the transfers that clients began in a period.
func (h *History) sentBetween(beginNs, endNs int64) (ids []string) {
	for i := h.position(beginNs); i < len(h.events) && h.events[i].TimeNs < endNs; i++ {
		e := &h.events[i]
		if e.Kind == trace.Received && e.Peer == Client && e.Message != trace.Finish {
			ids = append(ids, transferIDs(e.Transfers)...)
		}
	}
	return ids
}

// scene builds the scene of h.actions[i].
func (h *History) scene(i int) *Scene {
	action := h.actions[i]
	selected := h.selectionFor(i)
	first, end := h.position(action.beginNs), h.position(selected.endNs)
	n := newNarrator(h, first, end)
	n.fates = h.fates(action)
	n.awaitsCrash = action.crashed
	n.isForeign = func(t trace.Transfer) bool { return selected.foreign[t.ID] && !selected.own[t.ID] }
	scene := &Scene{Action: *action, Before: n.terms.mark(n.state.changedSince(nil))}
	scene.Steps = h.gapsAround(action, min(end, h.position(selected.nextNs)))
	scene.addSteps(n, &selected, first)
	mayBeSent := func(step *Step) bool { return step.Style == Gap || selected.owns(step) }
	scene.Unsent = action.Pays && !slices.ContainsFunc(scene.Steps, mayBeSent)

	highest := noTopic
	transfers := map[string]bool{}
	for _, step := range scene.Steps {
		highest = max(highest, step.topic)
		for _, id := range step.ids {
			transfers[id] = selected.own[id] || !selected.foreign[id]
		}
	}
	command, _, _ := strings.Cut(action.Title, " ")
	scene.Topic = cmp.Or(topicNames[highest], command)
	h.addMoney(scene, transfers, first, end)
	return scene
}

// addSteps adds the selected steps of a narrator's events, beginning at a position.
func (scene *Scene) addSteps(n *narrator, selected *selection, first int) {
	shown := n.state.clone()
	for j := first; j < len(n.events); j++ {
		timeNs := n.events[j].TimeNs
		for _, step := range n.narrate(j) {
			if !selected.includes(step, timeNs) {
				continue
			}
			if k := slices.IndexFunc(scene.Steps, step.repeats); k >= 0 {
				scene.Steps[k].Repeats++
				continue
			}
			if len(scene.Steps) == maxSteps {
				scene.Shortened = true
				return
			}
			step.position = j
			step.AtUs = (timeNs - scene.beginNs) / 1000
			step.Changed = n.terms.mark(n.state.changedSince(shown))
			shown = n.state.clone()
			scene.Steps = append(scene.Steps, step)
			scene.Heartbeats = n.heartbeats
		}
	}
}

// gapsAround returns a step for each gap that may hide events of a scene, but whose mark is outside
// the scene. end is the position of the first event after the scene.
func (h *History) gapsAround(a *Action, end int) []*Step {
	steps := []*Step{}
	if len(h.base) > 0 && a.beginNs < h.events[0].TimeNs {
		steps = append(steps, &Step{
			Style: Gap, Label: "gap in the record", Changed: []Server{},
			Sentence: "The beginning of this action is missing, because only the newest events are kept.",
		})
	}
	seen := map[int]bool{}
	for i := end; i < len(h.events); i++ {
		e := &h.events[i]
		if e.Kind == gapEvent && !seen[e.Server] {
			steps = append(steps, gapStep(e))
		}
		seen[e.Server] = true
	}
	return steps
}
