package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"text/tabwriter"
)

var (
	errCostsMore     = errors.New("a payment or a read costs more than in the baseline")
	errOtherWorkload = errors.New("the workload differs from the baseline's, so the counts cannot be compared")
)

// A measure is one count of a cost, with its limit. It may rise by percent or by slack, whichever is
// more. The slack keeps a count that is nearly zero from failing for a negligible rise.
type measure struct {
	name    string
	of      func(*cost) float64
	percent float64
	slack   float64
}

var instructions = measure{name: "instructions", of: func(c *cost) float64 { return c.Instructions }, percent: 3}

// measures lists the counts that are compared. Allocations have wider limits, because the
// instruction count already includes the work of allocating. They are counted as a proxy for the
// garbage collector's work, since the collector is off. Bytes allocated rise in steps when a buffer
// grows. The allocations of a replica vary by up to 0.07 per payment between runs.
var measures = []measure{
	instructions,
	{name: "allocations", of: func(c *cost) float64 { return c.Allocations }, percent: 5, slack: 0.2},
	{name: "bytes allocated", of: func(c *cost) float64 { return c.AllocatedBytes }, percent: 10, slack: 16},
	{name: "bytes written", of: func(c *cost) float64 { return c.WrittenBytes }, percent: 3},
	{name: "file reads or requests", of: func(c *cost) float64 { return c.Calls }, slack: 0.2},
}

// readPercent is the limit of every measure of a read. Each read is a round trip of its own, so the
// Go scheduler has a large share, and a busy machine adds up to 4% to a balance's instructions.
const readPercent = 10

// margin returns how far a count may rise above the baseline's.
func (m *measure) margin(baseline *cost) float64 {
	percent := m.percent
	if baseline.Reads {
		percent = readPercent
	}
	return max(m.of(baseline)*percent/100, m.slack)
}

// shownFunctions is how many functions are printed to explain a rise in instructions.
const shownFunctions = 10

// compare prints both sets of costs, and reports whether any cost has fallen by more than its
// margin. Errors: errCostsMore, errOtherWorkload.
func compare(out io.Writer, baseline, current []cost) (gained bool, err error) {
	sameWorkload := func(a, b cost) bool { return a.name() == b.name() && a.Digest == b.Digest }
	if len(current) == 0 || !slices.EqualFunc(baseline, current, sameWorkload) {
		return false, errOtherWorkload
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "\tper operation\tbaseline\tnow\tchange\tlimit\t")
	for i := range current {
		for _, m := range measures {
			was, is := m.of(&baseline[i]), m.of(&current[i])
			if was == 0 && is == 0 { // a read writes nothing to the disk
				continue
			}
			margin := m.margin(&baseline[i])
			verdict := ""
			if is > was+margin {
				verdict, err = "  TOO HIGH", errCostsMore
			}
			gained = gained || is < was-margin
			fmt.Fprintf(table, "%s\t%s\t%.2f\t%.2f\t%+.2f%%\t%.2f\t%s\n", current[i].name(), m.name, was, is, 100*(is/was-1), was+margin, verdict)
		}
	}
	_ = table.Flush() // the result does not depend on the output
	for i := range current {
		was, is := &baseline[i], &current[i]
		if is.Instructions > was.Instructions+instructions.margin(was) {
			fmt.Fprintf(out, "\n%s: the functions with the most added instructions per operation\n", is.name())
			printFunctions(out, added(was.Functions, is.Functions), shownFunctions)
		}
	}
	return gained, err
}

func added(was, is map[string]float64) map[string]float64 {
	rises := map[string]float64{}
	for function, n := range is {
		if n > was[function] {
			rises[function] = n - was[function]
		}
	}
	return rises
}

// printFunctions prints the n functions with the most instructions.
func printFunctions(out io.Writer, functions map[string]float64, n int) {
	mostFirst := func(a, b string) int { return cmp.Compare(functions[b], functions[a]) }
	names := slices.SortedFunc(maps.Keys(functions), mostFirst)
	for _, name := range names[:min(n, len(names))] {
		fmt.Fprintf(out, "%10.1f  %s\n", functions[name], name)
	}
}

// printCosts prints each cost with its n most expensive functions.
func printCosts(out io.Writer, costs []cost, n int) {
	for _, c := range costs {
		fmt.Fprintf(out, "%s, per operation: %.0f instructions, %.2f allocations, %.0f bytes allocated, %.0f bytes written, %.2f file reads or requests\n",
			c.name(), c.Instructions, c.Allocations, c.AllocatedBytes, c.WrittenBytes, c.Calls)
		printFunctions(out, c.Functions, n)
	}
}
