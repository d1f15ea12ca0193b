package payfile

// This file collects what the columns without a role contain, so that a refusal can show it.

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"raftbank/internal/text/human"
)

// survey is what the rows have shown about a column.
type survey struct {
	used      bool
	objection string  // the first cell that is not harmless, with its line and the reason
	values    []value // in the order of the file; more than maxCategoryValues means "many"
	sum       big.Int // of its numbers, with totalDecimals; only if layout.summing is set

	addsUnit bool // some amount has a unit from this column that layout.unitColumn does not give
}

// value is one of the different values of a column.
type value struct {
	text  string
	lines int
	sums  map[unit]*big.Int // of the amounts of those lines, with totalDecimals
}

// noteCells adds an entry to the surveys. Its amount is the zero Amount if no column has that role.
func (t *table) noteCells(line int, cells []cell, amount Amount) {
	if t.layout == nil {
		return
	}
	l := t.layout
	for i := range l.columns {
		c, content := &l.columns[i], at(cells, i)
		c.used = c.used || content.value() != ""
		if l.summing && c.form.isNumber() {
			if number, err := t.options.amountOf(content); err == nil {
				c.sum.Add(&c.sum, t.totals.value(number))
			}
		}
		if !c.isFree() {
			continue
		}
		v := c.valueOf(cmp.Or(content.shown, content.text))
		if c.objection == "" && content.text != "" && (v == nil || v.lines == 0) {
			if why := t.objection(i, content); why != "" {
				c.objection = fmt.Sprintf("%s in line %d %s", quote(content.text), line, why)
			}
		}
		if v != nil {
			v.add(amount, &t.totals)
		}
	}
}

// valueOf returns the entry for a text, or nil once the column has too many values to list.
func (s *survey) valueOf(text string) *value {
	if len(s.values) > maxCategoryValues {
		return nil
	}
	i := slices.IndexFunc(s.values, func(v value) bool { return v.text == text })
	if i < 0 {
		i = len(s.values)
		s.values = append(s.values, value{text: text, sums: map[unit]*big.Int{}})
	}
	return &s.values[i]
}

func (v *value) add(a Amount, scratch *totals) {
	v.lines++
	if a.Number == "" {
		return
	}
	u := unit{a.Scale, a.Currencies}
	if v.sums[u] == nil {
		v.sums[u] = new(big.Int)
	}
	v.sums[u].Add(v.sums[u], scratch.value(a))
}

// surveyRow is used instead of reading an entry while a required column is unnamed.
func (t *table) surveyRow(r row) {
	l := t.layout
	cells := t.sampleCells(r, l.header, l.separator)
	if cells == nil {
		return
	}
	t.noteUnits(cells)
	amount, err := t.options.amountOf(at(cells, l.index[t.kind.money]))
	if err != nil {
		amount = Amount{}
	}
	t.noteCells(r.line, cells, amount.with(l.column(t.kind.money).unit))
}

// contents describes the values of a column.
func (c *column) contents() string {
	if len(c.values) > maxCategoryValues {
		return "many values, such as " + quote(c.first)
	}
	var all []string
	for _, v := range c.values {
		text := "nothing"
		if v.text != "" {
			text = quote(v.text)
		}
		text += " in " + human.Plural(v.lines, "line")
		var sums []string
		for u, sum := range v.sums {
			sums = append(sums, sumText(sum, u))
		}
		if sums != nil {
			slices.Sort(sums)
			text += " (amount " + strings.Join(sums, " and ") + ")"
		}
		all = append(all, text)
	}
	return strings.Join(all, ", ")
}

// sumText writes a sum with its unit. A fraction has at least two decimal places.
func sumText(sum *big.Int, u unit) string {
	whole, fraction, _ := strings.Cut(decimalText(sum), ".")
	if fraction != "" || !u.isScaled() {
		whole += "." + fraction + strings.Repeat("0", max(0, 2-len(fraction)))
	}
	return strings.TrimSpace(whole + " " + u.String())
}
