package payfile

// This file finds a column such as "Payout ID", which seems to identify the payments but is
// ignored. The column is used only if the user asks for it, because a batch that was started
// without it could be paid again.

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"raftbank/internal/text/spool"
)

// paymentIDHeader does not match the ids of people, orders or batches, which several lines may share.
var paymentIDHeader = regexp.MustCompile(`^((external|ext|unique|client|sender) )?` +
	`(payout|payment|transfer|transaction|txn|disbursement|instruction|request|idempotency|external|ext|unique|item|auszahlungs?|externe) ?` +
	`(item )?(id|uuid|identifier|key|no|nr|number|nummer)$`)

// maxRepeatsShown is how many repeated values the warning lists.
const maxRepeatsShown = 5

// likelyIDColumn returns the ignored column that seems to identify the payments, or -1.
func (t *table) likelyIDColumn() int {
	l := t.layout
	if t.kind != paymentKind || l == nil || l.index[roleID] >= 0 || slices.Contains(t.choices, choice{role: roleID}) {
		return -1
	}
	return slices.IndexFunc(l.columns, func(c column) bool { return c.isFree() && c.is(paymentIDHeader) })
}

// ignoredIDs collects the values of the column that likelyIDColumn returns.
type ignoredIDs struct {
	column int // -1: none
	used   bool
	keys   unique
	values spool.Spool // line numbers and values, because keys has only hashes
	record spool.Record
}

func (x *ignoredIDs) add(cells []cell, line int) error {
	value := at(cells, x.column).value()
	if value == "" {
		return nil
	}
	x.used = true
	x.record = x.record[:0].Uint(uint64(line)).Text(value)
	return errors.Join(x.keys.add(Key(value), line), x.values.Add(x.record))
}

// warning returns the warning about the ignored ids, or "" if the column has no values. It fails
// only if a temporary file does.
func (x *ignoredIDs) warning(l *layout) (string, error) {
	if !x.used {
		return "", nil
	}
	repeated, err := x.repeated()
	if repeated != "" {
		repeated = ", and these values are repeated: " + repeated
	}
	return fmt.Sprintf("%s seems to identify the payments, but is ignored, so lines are recognized by their position%s. "+
		"To recognize them by these ids, start each batch with --columns id=%s. To confirm positions, pass --columns ignore=%[3]s",
		l.label(x.column), repeated, columnLetter(x.column)), err
}

// repeated lists the first values that an earlier line has too.
func (x *ignoredIDs) repeated() (string, error) {
	var repeats Problems
	err := x.keys.repeats(func(line, _ int) { repeats.Add(line, "") })
	if err != nil || repeats.Count == 0 {
		return "", err
	}
	wanted := repeats.First[:min(repeats.Count, maxRepeatsShown)]
	var shown []string
	for fields, err := range x.values.All() {
		if err != nil {
			return "", err
		}
		if len(shown) == len(wanted) {
			break
		}
		if line := int(fields.Uint()); line == wanted[len(shown)].Line {
			shown = append(shown, fmt.Sprintf("%s in line %d", quote(fields.Text()), line))
		}
	}
	if more := repeats.Count - len(shown); more > 0 {
		shown = append(shown, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(shown, ", "), nil
}

func (x *ignoredIDs) close() {
	x.keys.close()
	x.values.Close()
}
