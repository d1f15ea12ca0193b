package payfile

// This file compares the amount with the other columns of numbers.

import (
	"fmt"
	"math"
	"slices"
)

// maxTerms bounds the columns whose sums are tried.
const maxTerms = 9

// holds reports whether an equation holds in every sampled row that has an amount, to within rounding.
func (l *layout) holds(amount int, value func(row []float64) float64) bool {
	return slices.ContainsFunc(l.numbers, func(row []float64) bool { return row[amount] != 0 }) &&
		!slices.ContainsFunc(l.numbers, func(row []float64) bool { return row[amount] != 0 && !(math.Abs(value(row)-row[amount]) < 0.0101) })
}

func (l *layout) numberColumns() []int {
	return l.where(func(c column) bool { return c.isFree() && c.form.isNumber() && !c.isCounter() && !c.has(dateWord) })
}

// termsOf returns the columns to the left of an amount from which it is calculated: as a sum with any
// signs, or as a product or quotient. It returns nil if there are none.
func (l *layout) termsOf(amount int) []int {
	left := slices.DeleteFunc(l.numberColumns(), func(i int) bool { return i >= amount })
	left = left[max(len(left)-maxTerms, 0):]
	var best []int
	signs := make([]float64, len(left))
	for n := range int(math.Pow(3, float64(len(left)))) {
		for k := range signs {
			signs[k], n = float64(n%3-1), n/3
		}
		if l.holds(amount, func(row []float64) (sum float64) {
			for k, i := range left {
				sum += signs[k] * row[i]
			}
			return sum
		}) {
			terms := slices.DeleteFunc(slices.Clone(left), func(i int) bool { return signs[slices.Index(left, i)] == 0 })
			if len(terms) > max(len(best), 1) {
				best = terms
			}
		}
	}
	for _, a := range left {
		for _, b := range left {
			if best == nil && a != b && (l.holds(amount, func(row []float64) float64 { return row[a] * row[b] }) || l.holds(amount, func(row []float64) float64 { return row[a] / row[b] })) {
				best = []int{a, b}
			}
		}
	}
	return best
}

// explainAmount marks the columns from which the amount is calculated, so that they raise no doubt. It
// refuses two columns that add up to the amount, as a deposit and the rest to pay do.
func (l *layout) explainAmount() error {
	i := l.index[roleAmount]
	amount := l.columns[i]
	// "Invoice currency" belongs to "Invoice amount" if the amount's header has its own currency.
	for _, j := range l.where(func(c column) bool {
		return c.has(currencyWord) && c.has(unknownWord) && !c.chosen && amount.unit.currencies != ""
	}) {
		if slices.ContainsFunc(l.numberColumns(), func(k int) bool { return (k == j-1 || k == j+1) && l.columns[k].looksPayable() }) {
			if l.columns[j].explained = true; l.index[roleCurrency] == j {
				l.unassign(roleCurrency)
			}
		}
	}
	if amount.chosen {
		return nil
	}
	for _, j := range l.termsOf(i) {
		c := &l.columns[j]
		c.explained = amount.isFinal() || amount.looksPayable() && !c.isNet() && !c.isFinal() && !c.has(balanceWord) && statusOf(c.words) == unclear
	}
	for j, c := range l.columns {
		l.columns[j].compared = c.comparisonWith(amount)
	}
	others := slices.DeleteFunc(l.numberColumns(), func(j int) bool { return l.columns[j].is(vatHeader) || amount.isFinal() && l.columns[j].explained })
	for n, second := range others {
		for _, first := range others[:n] {
			if slices.ContainsFunc(l.numbers, func(row []float64) bool { return row[first] != 0 && row[second] != 0 }) &&
				l.holds(i, func(row []float64) float64 { return row[first] + row[second] }) {
				return fmt.Errorf("%s is the amount minus %s, so it could be what is left to pay: choose with %s", l.label(second), l.label(first), l.offer(roleAmount, []int{i, second}))
			}
		}
	}
	return nil
}

// comparison is how the numbers of an ignored column have compared with the amounts so far.
type comparison struct {
	wanted        bool
	maxQuantity   float64 // smaller numbers may be the quantity of a price
	lower         int     // the first line in which it is lower
	equal, higher bool
	aboveOne      bool // it is not a flag
}

// comparisonWith says how an ignored column has to be compared with the column of amounts.
func (c column) comparisonWith(amount column) comparison {
	x := comparison{wanted: !c.explained && !c.isCounter() && !c.has(dateWord|idWord|accountWord) && !c.is(vatHeader) && (c.form.isNumber() || c.form == formUnknown)}
	switch unclear := amount.guess && !amount.looksPayable(); {
	case c.is(quantityHeader) && (amount.isPrice() || unclear && c.words != "hours" && c.words != "stunden"):
		x.maxQuantity = math.Inf(1)
	case amount.isPrice() && !c.counts && !c.has(otherWord|balanceWord) && !c.is(documentHeader) && !c.is(invoiceHeader):
		x.maxQuantity = 1000 // larger numbers are taken for codes
	}
	return x
}

// compare notes how the cell in the ignored column i compares with the amount. It refuses what may be
// the quantity of a price.
func (t *table) compare(line, i int, cells []cell) error {
	l := t.layout
	c, money := &l.columns[i], l.index[roleAmount]
	if !c.compared.wanted || c.blamed || c.form == formUnknown && !hasDigit(at(cells, i).text) {
		return nil
	}
	value, due := t.options.magnitude(at(cells, i)), t.options.magnitude(at(cells, money))
	if value != 0 && value != 1 && value < c.compared.maxQuantity {
		c.blamed = true
		return fmt.Errorf("this could be a quantity, and %s the price of one unit: add a column named amount, or pay the price once with --columns amount=%s", l.label(money), columnLetter(money))
	}
	if c.compared.lower == 0 && value < due && (at(cells, i).text != "" || c.has(balanceWord)) {
		c.compared.lower = line
	}
	c.compared.equal, c.compared.higher = c.compared.equal || value == due && due != 0, c.compared.higher || value > due
	c.compared.aboveOne = c.compared.aboveOne || value > 1
	return nil
}

// checkOpenAmounts reports a column that looks like the unpaid part of the amounts: it is the whole
// amount in some lines and less in others, or it is a balance that never exceeds the amount.
func (t *table) checkOpenAmounts() {
	l := t.layout
	money := l.index[t.kind.money]
	for i, c := range l.columns {
		x := c.compared
		balance := c.has(balanceWord) || x.aboveOne && statusOf(c.words) == proceed // Outstanding, Offen
		if x.lower > 0 && !c.blamed && (x.equal && (balance || !x.higher && !c.has(otherWord)) || balance && !x.higher && !l.columns[money].isFinal()) {
			t.summary.Problems.Add(x.lower, fmt.Sprintf("%s is less than %s, and could be what is left to pay: choose with %s", l.label(i), l.label(money), l.offer(roleAmount, []int{i, money})))
		}
	}
}
