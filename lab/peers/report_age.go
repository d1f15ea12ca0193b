package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftbank/internal/text/human"
)

// ageStepBound ends a step that hangs.
const ageStepBound = time.Hour

// ageOptions are the sizes of the section age. A bank's age is the number of its payments.
type ageOptions struct {
	ages             []int // ascending
	extrapolateAbove int   // the highest age at which the costly steps run
}

// parseAges parses the flag --ages.
func parseAges(list string) ([]int, error) {
	var ages []int
	for text := range strings.SplitSeq(list, ",") {
		age, err := strconv.Atoi(text)
		if err != nil || age < 1 {
			return nil, fmt.Errorf("invalid age %q in --ages: must be a positive number of payments", text)
		}
		ages = append(ages, age)
	}
	slices.Sort(ages)
	return slices.Compact(ages), nil
}

// metric names a figure of a step, with its unit.
type metric string

const (
	wallSeconds   metric = "time, s"
	serverSeconds metric = "server CPU time, s"
	ownSeconds    metric = "CPU time of the command, s"
	readMiB       metric = "read by the server, MiB"
	sizeMiB       metric = "size, MiB"
	peakMemoryMiB metric = "peak memory, MiB"
	peakDiskMiB   metric = "peak disk per server, MiB"
	peakDiskRatio metric = "peak disk against the running bank's"
	paymentRate   metric = "per second"
	paymentUs     metric = "server CPU time for each, us"
)

// proportional reports whether this figure of a costly step grows in proportion to the age.
func (m metric) proportional() bool { return m != peakMemoryMiB && m != peakDiskRatio }

// metrics are the figures of one step.
type metrics map[metric]float64

// ageStep is something that is done to the bank of each age.
type ageStep struct {
	name   string
	run    func(*agedBank, context.Context) (metrics, error)
	rows   []metric // those of its figures that the table shows
	costly bool     // it takes too much time or disk space for the oldest banks
}

var (
	timeRows    = []metric{wallSeconds}
	readRows    = []metric{wallSeconds, serverSeconds, readMiB}
	restoreRows = []metric{wallSeconds, ownSeconds, peakMemoryMiB, peakDiskMiB, peakDiskRatio}
)

// ageSteps run in this order, and each continues from the state that the previous one has left. The
// longest step of the oldest bank is the last, so that an interruption loses little.
var ageSteps = []ageStep{
	{name: "Start without stored sums", run: (*agedBank).startWithoutSums},
	{name: "First trial balance, without stored sums", run: (*agedBank).trialBalance, rows: readRows},
	{name: "Background work", run: (*agedBank).finishWork},
	{name: "Data directory", run: (*agedBank).disk, rows: []metric{sizeMiB}},
	{name: "Restart after a kill", run: (*agedBank).restart, rows: readRows},
	{name: "Trial balance after the restart", run: (*agedBank).trialBalance, rows: readRows},
	{name: "Background work after the restart", run: (*agedBank).finishWork},
	{name: "Repeated trial balance", run: (*agedBank).trialBalance, rows: readRows},
	{name: "Search for an invoice", run: (*agedBank).search, rows: timeRows},
	{name: "Statement of 50 lines", run: (*agedBank).statement, rows: timeRows},
	{name: "Audit", run: (*agedBank).audit, rows: timeRows},
	{name: "Backup", run: (*agedBank).backUp, rows: []metric{wallSeconds, sizeMiB}},
	{name: "Server from the restart to the backup", run: (*agedBank).stop, rows: []metric{peakMemoryMiB}},
	{name: "Payments", run: (*agedBank).pay, rows: []metric{paymentRate, paymentUs, peakMemoryMiB}},
	{name: "Verifying the backup", run: (*agedBank).verify, rows: []metric{wallSeconds, ownSeconds}, costly: true},
	{name: "Restoring one server", run: (*agedBank).restoreOne, rows: restoreRows},
	{name: "Restoring three servers", run: (*agedBank).restoreThree, rows: restoreRows, costly: true},
	{name: "Restored servers, until idle", run: (*agedBank).startRestored, rows: []metric{wallSeconds, peakDiskRatio}, costly: true},
	{name: "Trial balance of the restored bank", run: (*agedBank).checkRestored, costly: true},
	{name: "Replacing a server", run: (*agedBank).replace, rows: timeRows, costly: true},
}

// ageResults are the figures of the section age.
type ageResults struct {
	ageOptions
	figures map[stepAtAge]metrics // lacks the steps that failed or did not run
}

type stepAtAge struct {
	step string
	age  int
}

// byAge measures a bank of one server at each age. It prints its table after an interruption too.
func (s *sitting) byAge(ctx context.Context) error {
	results := &ageResults{s.age, map[stepAtAge]metrics{}}
	for _, age := range s.age.ages {
		if ctx.Err() != nil {
			break
		}
		if err := s.measureAge(ctx, age, results); err != nil {
			s.fail(fmt.Errorf("age %d: %w", age, err))
		}
		s.cleanUp()
	}
	s.print(results.table())
	return nil
}

// measureAge runs the steps on one bank, and goes on after one that fails.
func (s *sitting) measureAge(ctx context.Context, age int, results *ageResults) error {
	b, err := s.openAged(ctx, age)
	if err != nil {
		return err
	}
	for _, step := range ageSteps {
		if s.age.skips(step, age) || ctx.Err() != nil {
			continue
		}
		bounded, cancel := context.WithTimeout(ctx, ageStepBound)
		figures, err := step.run(b, bounded)
		cancel()
		if err != nil {
			s.fail(fmt.Errorf("age %d: %s: %w", age, step.name, err))
			continue
		}
		results.figures[stepAtAge{step.name, age}] = figures
		s.logf("age %d: %s: %s", age, step.name, figures)
	}
	return nil
}

func (o ageOptions) skips(step ageStep, age int) bool { return step.costly && age > o.extrapolateAbove }

func (m metrics) String() string {
	var texts []string
	for name, value := range m {
		texts = append(texts, fmt.Sprintf("%s = %s", name, number(value)))
	}
	slices.Sort(texts)
	return strings.Join(texts, "; ")
}

func (r *ageResults) table() *table {
	t := newTable("A bank of one server, by age", "Measure")
	for _, age := range r.ages {
		t.Header = append(t.Header, ">"+human.Plural(age, "payment"))
	}
	for _, step := range ageSteps {
		for _, m := range step.rows {
			cells := []string{step.name + ": " + string(m)}
			for _, age := range r.ages {
				cells = append(cells, r.cell(step, m, age))
			}
			t.add(cells...)
		}
	}
	return t
}

// cell prints a figure. That of a skipped step is extrapolated from the highest age that has one.
func (r *ageResults) cell(step ageStep, m metric, age int) string {
	if value, ok := r.figures[stepAtAge{step.name, age}][m]; ok {
		return number(value)
	}
	if !r.skips(step, age) {
		return noFigure
	}
	for _, base := range slices.Backward(r.ages) {
		if value, ok := r.figures[stepAtAge{step.name, base}][m]; ok && m.proportional() {
			return number(value*float64(age)/float64(base)) + " (extrapolated)"
		}
	}
	return "not measured"
}
