package filecmd

// This file tells the user about the columns of a file that raftbank does not know.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

func columnName(c payfile.Column) string {
	if c.Header == "" {
		return "column " + c.Letter
	}
	return fmt.Sprintf("%s (%s)", human.Quote(c.Header), c.Letter)
}

// checkColumns refuses a file whose columns are not settled, and adds them to the bad lines. Call it
// after reporting the other bad lines: the --columns that it offers would hide some of their faults.
func (t *tableArgs) checkColumns(s *payfile.Summary, badLines *[]string) error {
	r := s.Refusal
	if r == nil {
		return nil
	}
	*badLines = payrun.ProblemLines(t.File, r.Columns)
	var e *exit.Error
	switch columns := human.Plural(len(r.Columns), "column"); {
	case len(r.Missing) > 0:
		e = exit.Usagef("%s does not say clearly which column is the %s; nothing was sent", t.File, strings.Join(r.Missing, " or the "))
	case t.Strict:
		e = exit.Usagef("%s has %s that --strict needs you to name; nothing was sent", t.File, columns)
	default:
		e = exit.Usagef("%s has %s that you need to name or ignore; nothing was sent", t.File, columns)
	}
	if r.HasUnit {
		return e.Hint("a column with a currency or a unit cannot be ignored. Write each amount in its accounts' currency, " +
			"put that in one column named currency, move the unit to the header of the amounts, and delete the column")
	}
	steps := columnSteps(r)
	return e.Steps(steps[0], steps[1:]...)
}

// columnSteps returns the advice for a refusal, with each flag at the end of its own line.
func columnSteps(r *payfile.Refusal) (steps []string) {
	keys := strings.Join(r.Keys, ", ")
	if slices.Contains(r.Missing, "payer") {
		steps = append(steps, "if one account pays every line, pass --from ACCOUNT")
	}
	if len(r.Offers) == 0 {
		return append(steps, "name the columns with --columns KEY=COLUMN, where KEY is one of "+keys)
	}
	if slices.Contains(r.Missing, "balance") {
		steps = append(steps, "a positive balance is money that the account can spend, so write debts with a minus")
	}
	if slices.ContainsFunc(r.Offers[0].Choices, func(choice string) bool { return strings.HasPrefix(choice, "ignore=") }) {
		steps = append(steps, "delete the lines that are not due: an ignored column stops no line, whatever it says, also in later files",
			"to use a column, replace its ignore with one of "+keys)
	}
	for _, o := range r.Offers {
		condition := cmp.Or(o.Meaning, "this is right")
		steps = append(steps, fmt.Sprintf("if %s, add: %s", condition, columnsFlags(o.Choices)))
	}
	return steps
}

// columnsFlags returns entries of --columns as a user types them. It repeats the flag for a wide table,
// because error messages cut very long words.
func columnsFlags(choices []string) string {
	const maxBytes = 200
	var lists []string
	for _, choice := range choices {
		if last := len(lists) - 1; last >= 0 && len(lists[last])+len(choice) < maxBytes {
			lists[last] += "," + choice
		} else {
			lists = append(lists, choice)
		}
	}
	for i, list := range lists {
		lists[i] = "--columns " + cmdline.Word(list)
	}
	return strings.Join(lists, " ")
}

// groupsLines reports whether a column is a status, or has the same value in several lines and may be
// a kind of line. The sums of other columns would only repeat the file.
func groupsLines(c *payfile.Category, values []report.IgnoredValue) bool {
	isRepeated := func(v report.IgnoredValue) bool { return v.Lines > 1 }
	return c.Status || !c.Harmless && slices.ContainsFunc(values, isRepeated)
}

// showIgnored returns the count and the sum for each value of the ignored columns, and prints those
// that group lines. With --strict, the user has decided about every column, so only statuses count.
func (t *tableArgs) showIgnored(warnings fileWarnings, b payrun.Breakdown, thing string) (all []report.IgnoredValue) {
	a := warnings.app
	for i, c := range b.Columns() {
		values := b.List(i)
		if len(values) == 0 || t.Strict && !c.Status && !c.Marked {
			continue
		}
		all = append(all, values...)
		var sums []string
		for _, v := range values {
			value := "empty"
			if v.Value != "" {
				value = human.Quote(v.Value)
			}
			sums = append(sums, fmt.Sprintf("%s: %s in %s", value, a.Money(v.Amount, client.Currency(v.Currency)), human.Plural(v.Lines, thing)))
		}
		if c.Marked {
			warnings.add(report.WarnMarked, fmt.Sprintf("--columns ignores %s, so all of these count: %s. Delete the lines that must not count",
				columnName(c.Column), strings.Join(sums, "; ")))
		} else if !a.Format.IsJSON() && groupsLines(&c, values) {
			a.Notef("%s: %s is ignored, so all of these count:", t.File, columnName(c.Column))
			for _, sum := range sums {
				a.Notef("  %s", sum)
			}
		}
	}
	return all
}
