package payfile

// This file finds a column such as "Payout ID", which identifies the payments. If it may only number
// the rows or has empty cells, it is ignored, and checked for repeated values.

import (
	"fmt"
	"regexp"
	"slices"
)

// paymentIDHeader does not match the ids of people, orders or batches, which several lines may share.
var paymentIDHeader = regexp.MustCompile(`^((external|ext|unique|client|sender) )?` +
	`(payout|payment|transfer|transaction|txn|disbursement|instruction|request|idempotency|external|ext|unique|item|auszahlungs?|externe) ?` +
	`(item )?(id|uuid|identifier|key|no|nr|number|nummer)$`)

// likelyIDColumn returns the ignored column that seems to identify the payments, or -1.
func (t *table) likelyIDColumn(l *layout) int {
	if t.kind != paymentKind || l == nil || l.index[roleID] >= 0 || slices.Contains(t.choices, choice{role: roleID}) {
		return -1
	}
	return slices.IndexFunc(l.columns, func(c column) bool { return c.isFree() && c.is(paymentIDHeader) })
}

// counterHeader matches the headers of paymentIDHeader that may stand above row numbers.
var counterHeader = regexp.MustCompile(`(no|nr|number|nummer)$`)

// assignLikelyIDs makes a column such as "Payout ID" the id. A batch that was begun without it
// continues by position; see package payrun.
func (t *table) assignLikelyIDs(l *layout, sample [][]cell) {
	i := t.likelyIDColumn(l)
	isEmpty := func(cells []cell) bool { return !isID(at(cells, i)) }
	if i >= 0 && !l.columns[i].is(counterHeader) && !slices.ContainsFunc(sample, isEmpty) {
		l.assign(i, roleID)
	}
}

func isID(c cell) bool { return c.value() != "" && !noValue.MatchString(c.word()) }

// ignoredIDs collects the values of the column that likelyIDColumn returns.
type ignoredIDs struct {
	column int // -1: none
	used   bool
	keys   unique
}

func (x *ignoredIDs) add(cells []cell, line int) error {
	c := at(cells, x.column)
	if !isID(c) {
		return nil
	}
	x.used = true
	return x.keys.add(Key(c.text), line)
}

// check refuses the lines that repeat a value, and warns that the column is ignored. It fails only
// if a temporary file does.
func (x *ignoredIDs) check(l *layout, s *Summary) error {
	if !x.used {
		return nil
	}
	label, letter := l.label(x.column), columnLetter(x.column)
	before := s.Problems.Count
	err := x.keys.repeats(func(line, first int) {
		s.Problems.Add(line, fmt.Sprintf("%s: line %d has the same value, and may be the same payment: delete one of the two, or correct the value. "+
			"If all such lines are due, or to resume or reverse a batch that has sent them, pass --columns ignore=%s", label, first, letter))
	})
	if s.Problems.Count == before {
		s.IDWarning = fmt.Sprintf("%s seems to identify the payments, but is ignored, so a corrected copy of this file would be paid again. "+
			"To recognize lines by these ids, start each batch with --columns id=%s. To confirm positions, pass --columns ignore=%[2]s", label, letter)
	}
	return err
}
