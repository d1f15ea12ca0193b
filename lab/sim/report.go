package sim

import (
	"fmt"
	"strings"
)

// Violation is a broken promise that a checker found.
type Violation struct {
	Check Check  `json:"check"` // the checker's name
	AtMs  int64  `json:"at_ms"` // simulated time
	Text  string `json:"text"`
}

// Report is the outcome of one run.
type Report struct {
	Seed      uint64
	Shape     string       // the size of the bank, in words
	Events    uint64       // the number of events that ran
	Violation *Violation   // the first violation, or nil
	Fired     []*Violation // the first violation of each checker, in order
	TraceHash string
	Counts    Counts
	Repeat    string   // the command that repeats the run
	Marks     []string // the invariant.Sometimes marks that were reached
}

// Counts records how often things happened, by category and item. For example, c["fault"]["kill"]
// or c["transfer"]["committed"].
type Counts map[string]map[string]int

// Add adds every count in its argument to c.
func (c Counts) Add(more Counts) {
	for what, items := range more { // order does not matter in sums
		for item, n := range items { // order does not matter in sums
			c.add(what, item, n)
		}
	}
}

func (c Counts) add(what, item string, n int) {
	if c[what] == nil {
		c[what] = map[string]int{}
	}
	c[what][item] += n
}

// count adds n to one of the report's Counts.
func (w *world) count(what, item string, n int) { w.report.Counts.add(what, item, n) }

// Line returns the command that repeats a run.
func (o Options) Line() string {
	return fmt.Sprintf("raftlab sim --seed %d --seeds 1%s", o.Seed, o.Flags())
}

// Flags returns the options other than the seed as flags of raftlab sim, each after a space.
func (o Options) Flags() string {
	if o.Choose {
		o = o.chosen()
	}
	var b strings.Builder
	for _, f := range []struct {
		name  string
		value int
	}{{"shards", o.Shards}, {"replicas", o.Replicas}, {"clients", o.Clients}} {
		if f.value != 0 {
			fmt.Fprintf(&b, " --%s %d", f.name, f.value)
		}
	}
	if o.DurationMs != 0 && o.DurationMs != DefaultMs {
		fmt.Fprintf(&b, " --duration %dms", o.DurationMs)
	}
	if o.Splits {
		b.WriteString(" --splits")
	}
	if o.IDCheck {
		b.WriteString(" --id-check")
	}
	if o.Pack {
		b.WriteString(" --pack")
	}
	if o.Rot {
		b.WriteString(" --rot")
	}
	if o.Books {
		b.WriteString(" --books")
	}
	if o.Cards {
		b.WriteString(" --cards")
	}
	if o.Conditions {
		b.WriteString(" --conditions")
	}
	if o.Actors {
		b.WriteString(" --actors")
	}
	if len(o.Faults) > 0 {
		fmt.Fprintf(&b, " --faults %s", strings.Join(o.Faults, ","))
	}
	if len(o.Checkers) > 0 {
		fmt.Fprintf(&b, " --checkers %s", strings.Join(o.Checkers, ","))
	}
	if o.Planted != "" {
		fmt.Fprintf(&b, " --planted=%s", o.Planted)
	}
	return b.String()
}
