package payfile

// This file labels each entry with its values in the ignored columns, so that a run can show what it
// pays for each value.

import (
	"cmp"
	"slices"
)

// maxCategoryValues is the maximum number of distinct non-empty values in a Category.
// A status may have maxStatusValues, which is what a byte of Labels can count.
const (
	maxCategoryValues = 10
	maxStatusValues   = 255
)

// Category is an ignored column with few different values.
type Category struct {
	Column
	Values []string // always "" first, and then the values in the order of the file
	// Status is set if the header names the status or the result of a payment.
	Status bool
	// Marked is set if Options.Columns ignores the column, and it has a value such as "cancelled".
	Marked bool
	// Harmless is set if the header shows that the column only describes a line.
	Harmless bool

	index   int // the index of the column
	skipped bool
}

// Labels says which value an entry has in each Category. Byte i is an index into the Values of
// column i. Trailing zeros are omitted.
type Labels string

// ValueOf returns the index of an entry's value in Values.
func (c *Category) ValueOf(labels Labels) int {
	if c.index >= len(labels) {
		return 0
	}
	return int(labels[c.index])
}

// add returns the index of a value, or 0 once the column has too many.
func (c *Category) add(value string) byte {
	if c.skipped {
		return 0
	}
	if i := slices.Index(c.Values, value); i >= 0 {
		return byte(i)
	}
	if len(c.Values) > maxStatusValues || len(c.Values) > maxCategoryValues && !c.Status && !c.Marked {
		c.skipped, c.Values = true, nil
		return 0
	}
	c.Values = append(c.Values, value)
	return byte(len(c.Values) - 1)
}

// Categories returns the ignored columns with few different values, other than empty columns.
func (s *Summary) Categories() []Category {
	return slices.DeleteFunc(slices.Clone(s.categories), func(c Category) bool { return len(c.Values) < 2 })
}

// labelsOf notes the values that an entry has in ignored columns.
func (t *table) labelsOf(cells []cell) Labels {
	s := t.summary
	var labels []byte
	for i, c := range cells[:min(len(cells), maxColumns)] {
		if i == len(s.categories) {
			s.categories = append(s.categories, t.newCategory(i))
		}
		category := &s.categories[i]
		known := len(category.Values)
		if n := category.add(cmp.Or(c.shown, c.text)); n > 0 {
			if int(n) == known && t.isOverriddenMark(i, c) {
				category.Marked = true
			}
			labels = append(labels, make([]byte, i-len(labels))...)
			labels = append(labels, n)
		}
	}
	return Labels(labels)
}

func (t *table) isOverriddenMark(i int, c cell) bool {
	if t.layout == nil || i >= len(t.layout.columns) {
		return false
	}
	col := &t.layout.columns[i]
	return col.chosen && t.stops(col, c)
}

func (t *table) newCategory(i int) Category {
	c := Category{Letter: columnLetter(i), Values: []string{""}, index: i}
	columns := t.sheetColumns().columns
	if i < len(columns) {
		c.Header = columns[i].text
		c.Status = t.kind == paymentKind && columns[i].is(statusHeader) && columns[i].name != "state"
		c.Harmless = columns[i].harmless && columns[i].text != ""
		c.skipped = columns[i].role != roleNone || columns[i].exported
	} else {
		c.skipped = columns[len(columns)-1].role == roleReference && t.hides == nil // in a text file, extra cells continue the reference
	}
	return c
}
