package cli

import (
	"sync"

	"raftbank/lab/sim"
)

// A bug's budget, the most seeds to try, is budgetFactor times the mean number of seeds per
// detection. That mean comes from few detections and may be too low, so there is a minimum. Only a
// bug that survives uses up its budget.
const (
	measuredDetections = 3
	budgetFactor       = 10
	minBudget          = 30
)

// catch is the result of the search for a planted bug.
type catch struct {
	profile
	tried  int         // the number of seeds up to the first detection, or all that were run
	report *sim.Report // the report of the first detection; nil: the bug survived
}

// fired lists the checkers that fired at the first detection, in order.
func (c *catch) fired() (checkers []string) {
	if c.report == nil {
		return nil
	}
	for _, v := range c.report.Fired {
		checkers = append(checkers, string(v.Check))
	}
	return checkers
}

// runner runs one simulation.
type runner func(job) (*sim.Report, error)

// hunt searches for planted bugs. Several goroutines may use it at once.
type hunt struct {
	// detections is how many seeds must catch a bug before its search ends. If it is above 1, the
	// search also measures a new budget.
	detections int
	// passed has the command lines that passed without a bug. Many bugs share a profile.
	passed sync.Map
}

// search runs seeds until enough of them have caught the bug, or its budget is used up.
func (h *hunt) search(run runner, p profile) (catch, error) {
	c := catch{profile: p}
	var seeds, detections int
	for seeds < p.budget && detections < h.detections {
		r, err := h.try(run, p, p.firstSeed()+uint64(seeds))
		if err != nil {
			return c, err
		}
		seeds++
		if detections == 0 {
			c.tried = seeds
			c.report = r
		}
		if r != nil {
			detections++
		}
	}
	if h.detections > 1 && detections > 0 {
		c.budget = max(minBudget, budgetFactor*seeds/detections)
	}
	return c, nil
}

// try returns the report of a seed that fails with the bug and passes without it, and otherwise nil.
func (h *hunt) try(run runner, p profile, seed uint64) (*sim.Report, error) {
	sound := job{Options: p.options}
	sound.Seed = seed
	faulty := sound
	faulty.Planted = p.bug
	faulty.KeepGoing = true
	caught, err := run(faulty)
	if err != nil || caught.Violation == nil {
		return nil, err
	}
	if _, ok := h.passed.Load(sound.Line()); ok {
		return caught, nil
	}
	r, err := run(sound)
	if err != nil || r.Violation != nil {
		return nil, err
	}
	h.passed.Store(sound.Line(), true)
	return caught, nil
}
