package main

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"raftbank/lab/bench"
)

// noFigure stands for what was not measured, because a run failed.
const noFigure = "n/a"

// table is a table of the report. A column whose header begins with ">" is right-aligned.
type table struct {
	Title  string     `json:"title"`
	Header []string   `json:"header"`
	Rows   [][]string `json:"rows"`
}

func newTable(title string, header ...string) *table { return &table{Title: title, Header: header} }

func (t *table) add(cells ...string) { t.Rows = append(t.Rows, cells) }

// markdown writes the table below a heading.
func (t *table) markdown(w io.Writer) {
	var names []string
	rule := "|"
	for _, column := range t.Header {
		name, right := strings.CutPrefix(column, ">")
		names, rule = append(names, name), rule+"---"
		if right {
			rule += ":"
		}
		rule += "|"
	}
	_, _ = fmt.Fprintf(w, "## %s\n\n| %s |\n%s\n", t.Title, strings.Join(names, " | "), rule)
	for _, row := range t.Rows {
		_, _ = fmt.Fprintf(w, "| %s |\n", strings.Join(row, " | "))
	}
	_, _ = fmt.Fprintln(w)
}

// measured returns a figure, or NaN if it was not measured.
func measured(v *float64) float64 {
	if v == nil {
		return math.NaN()
	}
	return *v
}

// number prints a figure with three significant digits.
func number(v float64) string {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return noFigure
	}
	if v >= 1000 {
		unit := math.Pow(10, math.Floor(math.Log10(v))-2)
		v = math.Round(v/unit) * unit
	}
	return bench.FigureText(v)
}

// quotient prints a divided by b, with two decimals.
func quotient(a, b float64) string {
	if number(a/b) == noFigure {
		return noFigure
	}
	return fmt.Sprintf("%.2f", a/b)
}

// figure picks one figure from a run.
type figure func(*result) float64

// median returns the median of a figure over the runs; NaN without runs.
func (c *contender) median(f figure) float64 {
	if len(c.Runs) == 0 {
		return math.NaN()
	}
	var values []float64
	for _, r := range c.Runs {
		values = append(values, f(r))
	}
	return bench.Median(values)
}

// mean returns the mean of a figure over the runs, by a weight. Unlike the median, it includes work
// that falls into only a few runs, such as a checkpoint.
func (c *contender) mean(f, weight figure) float64 {
	var sum, weights float64
	for _, r := range c.Runs {
		sum, weights = sum+f(r)*weight(r), weights+weight(r)
	}
	return sum / weights
}

// overall returns a rate of payments over all runs together.
func (c *contender) overall(rate figure) float64 {
	return c.mean(rate, func(r *result) float64 { return r.payments() / rate(r) })
}

func (c *contender) rate() float64     { return c.overall((*result).rate) }
func (c *contender) serverUs() float64 { return c.mean((*result).serverUs, (*result).payments) }

func (c *contender) clientUs() float64 {
	return c.mean(func(r *result) float64 { return measured(r.Bench.CPUUsPerTransfer.Client) }, (*result).payments)
}

// failed returns the number of payments that did not commit, in all runs.
func (c *contender) failed() (n int) {
	for _, r := range c.Runs {
		n += r.failed()
	}
	return n
}

// ratio divides a figure of a by that of b in each round, and prints the median and the range.
func ratio(a, b *contender, f figure) string {
	var ratios []float64
	for i := range min(len(a.Runs), len(b.Runs)) {
		ratios = append(ratios, f(a.Runs[i])/f(b.Runs[i]))
	}
	if len(ratios) == 0 || number(slices.Max(ratios)) == noFigure {
		return noFigure
	}
	return fmt.Sprintf("%.2f (%.2f to %.2f)", bench.Median(ratios), slices.Min(ratios), slices.Max(ratios))
}

// rateRatio compares a rate of two contenders over all their runs, and by pair. The first figure can be
// outside the range of the pairs, because each contender's runs count by their own size.
func rateRatio(a, b *contender, rate figure) string {
	return quotient(a.overall(rate), b.overall(rate)) + "; by pair " + ratio(a, b, rate)
}

// rateTable lists the absolute figures of some contenders.
func rateTable(title string, contenders ...*contender) *table {
	t := newTable(title, "System and load", ">Per second", ">p50, ms", ">p99, ms", ">CPU time per payment in us (servers + client)", ">Not committed")
	for _, c := range contenders {
		p99Us := c.median((*result).p99Us)
		t.add(c.Name, number(c.rate()), number(c.median((*result).p50Us)/1000), number(p99Us/1000), number(c.serverUs())+" + "+number(c.clientUs()), fmt.Sprint(c.failed()))
	}
	return t
}
