package scenes

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/trace"
)

// Limits of a History. An action other than the latest is also dropped when its first event is
// dropped.
const (
	maxEvents     = 60_000
	maxActions    = 50
	maxBackground = 4096
	// collectTimeout bounds the wait for a server that hangs.
	collectTimeout = 2 * time.Second
)

// Kinds of event that the History adds to those of the servers.
const (
	faultEvent trace.Kind = "fault"
	gapEvent   trace.Kind = "gap" // Count events of the server are missing before this one
)

type event struct {
	trace.Event
	fault *fault
}

// fault is a fault that the demo has injected or removed.
type fault struct {
	label, sentence string
	conditions      map[int]string // each server's Bank.Condition after the fault
	// stopped has the servers that the fault has killed or paused. What they did from readNs, when
	// their events were last collected, until doneNs is not in the record.
	stopped        []int
	readNs, doneNs int64
}

// Bank is the bank whose events are collected. sandbox.Bank implements it.
type Bank interface {
	Topology() *shard.Topology
	// Condition returns "killed", "paused", "cut off" or "".
	Condition(server int) string
	// ReadTrace fails at once if the server is killed or paused.
	ReadTrace(ctx context.Context, server int, from trace.Cursor) (trace.Page, error)
}

// Action is something that the user did, in the shell or in the console.
type Action struct {
	Number int    `json:"number"`
	Title  string `json:"title"`
	// Pays is set if the action sends transfers. If it has an ID, that is the id of its only transfer.
	// Otherwise it gets all that clients send meanwhile and no other action has, so two paying actions
	// without an ID must not overlap.
	Pays bool   `json:"-"`
	ID   string `json:"-"`
	// Crashes is set if the action tries to kill the coordinator of its transfers.
	Crashes bool `json:"-"`
	// Delays is set if the action delays messages between servers.
	Delays  bool `json:"-"`
	Running bool `json:"running"`
	// Result is what the command has reported. It may be empty.
	Result string `json:"result"`

	beginNs, endNs int64
	crashed        bool // the coordinator has reached its crash point
}

// History has the recent actions and events of a bank. It is safe for concurrent use.
type History struct {
	bank Bank

	collecting sync.Mutex // guards cursors, and is taken before mu
	cursors    map[int]trace.Cursor

	mu          sync.Mutex // guards the fields below
	base        servers    // the state before the first event
	events      []event    // by time
	collectedNs int64      // when the last collection began
	actions     []*Action
	background  []string // ids of the background load's transfers; see Ignore
}

// NewHistory returns an empty History.
func NewHistory(b Bank) *History {
	return &History{bank: b, cursors: map[int]trace.Cursor{}, base: servers{}}
}

// Begin starts the scene of an action. Call end when its command has returned.
func (h *History) Begin(a Action) (end func(result string)) {
	h.mu.Lock()
	defer h.mu.Unlock()
	a.Number = 1
	if n := len(h.actions); n > 0 {
		a.Number = h.actions[n-1].Number + 1
	}
	a.Running = true
	a.beginNs = time.Now().UnixNano()
	h.actions = last(append(h.actions, &a), maxActions)
	return func(result string) {
		h.mu.Lock()
		defer h.mu.Unlock()
		a.Running = false
		a.Result = result
		a.endNs = time.Now().UnixNano()
	}
}

// Crashed records that a running action has killed its coordinator. A server cannot tell that from a
// client that exits.
func (h *History) Crashed() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, a := range h.actions {
		if a.Running && a.Crashes && !a.crashed {
			a.crashed = true
			return
		}
	}
}

// Ignore leaves a transfer of the demo's background load out of all scenes. Call it before the
// transfer is sent, or it belongs to a paying action until then.
func (h *History) Ignore(id string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.background = last(append(h.background, id), maxBackground)
}

// Fault calls inject, and records the fault if that succeeds. It first collects the events, because
// a server's ring is lost when it is killed, and cannot be read while it is paused.
func (h *History) Fault(ctx context.Context, label, sentence string, inject func() error) error {
	h.collecting.Lock()
	defer h.collecting.Unlock()
	h.collect(ctx)
	e := event{Kind: faultEvent, TimeNs: time.Now().UnixNano()}
	before := h.conditions()
	if err := inject(); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	e.fault = &fault{label: label, sentence: sentence, conditions: h.conditions(), readNs: h.collectedNs, doneNs: time.Now().UnixNano()}
	for server, condition := range e.fault.conditions {
		if isStopped(condition) && !isStopped(before[server]) {
			e.fault.stopped = append(e.fault.stopped, server)
		}
	}
	h.add([]event{e})
	return nil
}

func (h *History) conditions() map[int]string {
	all := map[int]string{}
	for _, s := range h.bank.Topology().Servers() {
		all[int(s.ID)] = h.bank.Condition(int(s.ID))
	}
	return all
}

func isStopped(condition string) bool { return condition == "killed" || condition == "paused" }

// collect reads the new events of all running servers. The caller holds h.collecting.
func (h *History) collect(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, collectTimeout)
	defer cancel()
	beginNs := time.Now().UnixNano()
	all := h.bank.Topology().Servers()
	events := make([][]event, len(all))
	cursors := make([]trace.Cursor, len(all))
	var readers sync.WaitGroup
	for i, s := range all {
		readers.Go(func() { events[i], cursors[i] = h.read(ctx, int(s.ID)) })
	}
	readers.Wait()
	for i, s := range all {
		h.cursors[int(s.ID)] = cursors[i]
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.collectedNs = beginNs
	h.add(slices.Concat(events...))
}

// read returns the new events of one server. After an error, the next call continues at the cursor.
func (h *History) read(ctx context.Context, server int) (events []event, cursor trace.Cursor) {
	cursor = h.cursors[server]
	for {
		page, err := h.bank.ReadTrace(ctx, server, cursor)
		if err != nil {
			return events, cursor
		}
		if page.Missed > 0 {
			next := page.Events[0]
			gap := trace.Event{Kind: gapEvent, Server: server, TimeNs: next.TimeNs, State: next.State, Count: int(page.Missed)}
			events = append(events, event{Event: gap})
		}
		for _, e := range page.Events {
			events = append(events, event{Event: e})
		}
		cursor = page.Cursor
		if !page.More {
			return events, cursor
		}
	}
}

// add merges events into the history, and drops the oldest beyond its limit. The caller holds h.mu.
func (h *History) add(events []event) {
	if len(events) == 0 {
		return
	}
	byTime := func(a, b event) int { return cmp.Compare(a.TimeNs, b.TimeNs) }
	unchanged := h.position(slices.MinFunc(events, byTime).TimeNs)
	h.events = append(h.events, events...)
	slices.SortStableFunc(h.events[unchanged:], byTime)
	if len(h.events) <= maxEvents {
		return
	}
	for i := range len(h.events) - maxEvents {
		h.base.apply(&h.events[i])
	}
	h.events = last(h.events, maxEvents)
	for len(h.actions) > 1 && h.actions[0].beginNs < h.events[0].TimeNs {
		h.actions = h.actions[1:]
	}
}

// position returns the number of events before a time.
func (h *History) position(timeNs int64) int {
	i, _ := slices.BinarySearchFunc(h.events, timeNs, func(e event, t int64) int { return cmp.Compare(e.TimeNs, t) })
	return i
}

// Report is what the page shows.
type Report struct {
	Clusters []Cluster `json:"clusters"`
	Servers  []Server  `json:"servers"` // the servers' current state
	Actions  []Action  `json:"actions"` // oldest first
	Scene    *Scene    `json:"scene,omitzero"`
}

// Cluster lists the servers of a cluster.
type Cluster struct {
	Name    string `json:"name"`
	Servers []int  `json:"servers"`
	// First and Last are the range of its founding accounts, or 0 if it has none.
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
}

// Report collects the new events, and returns the scene of the action that has the given number. If
// there is no such action, it returns the scene of the latest action, if any.
func (h *History) Report(ctx context.Context, number int) Report {
	h.refresh(ctx)
	h.mu.Lock()
	defer h.mu.Unlock()
	now := h.stateAt(len(h.events))
	r := Report{Clusters: h.clusters(), Actions: []Action{}}
	r.Servers = newRivalTerms(h.bank.Topology(), now, nil).mark(now.changedSince(nil))
	chosen := len(h.actions) - 1
	for i, a := range h.actions {
		r.Actions = append(r.Actions, *a)
		if a.Number == number {
			chosen = i
		}
	}
	if chosen >= 0 {
		r.Scene = h.scene(chosen)
	}
	return r
}

// Recording is what a saved page replays.
type Recording struct {
	Clusters []Cluster `json:"clusters"`
	Scenes   []*Scene  `json:"scenes"` // oldest first
}

// Recording collects the new events, and returns the scenes of all actions that are kept.
func (h *History) Recording(ctx context.Context) Recording {
	h.refresh(ctx)
	h.mu.Lock()
	defer h.mu.Unlock()
	r := Recording{Clusters: h.clusters(), Scenes: []*Scene{}}
	for i := range h.actions {
		r.Scenes = append(r.Scenes, h.scene(i))
	}
	return r
}

func (h *History) refresh(ctx context.Context) {
	h.collecting.Lock()
	defer h.collecting.Unlock()
	h.collect(ctx)
}

func (h *History) clusters() (all []Cluster) {
	for _, c := range h.bank.Topology().Clusters {
		cluster := Cluster{Name: c.Shard.String(), First: uint64(c.Range.First), Last: uint64(c.Range.Last)}
		for _, s := range c.Servers {
			cluster.Servers = append(cluster.Servers, int(s.ID))
		}
		all = append(all, cluster)
	}
	return all
}

// stateAt returns the servers' state after the first n events.
func (h *History) stateAt(n int) servers {
	state := h.base.clone()
	for i := range n {
		state.apply(&h.events[i])
	}
	return state
}

// last returns the last n elements of a list, or all of a shorter one.
func last[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }
