package filecmd

// This file tells the user about the columns of a file that raftbank does not know.

import (
	"fmt"
	"strings"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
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

// checkStrict returns the refusal of --strict, or nil. Call it after reporting the bad lines: the
// --columns that it suggests would turn off the checks that found them.
func (t *tableArgs) checkStrict(a *app.App, s *payfile.Summary) error {
	if len(s.Unnamed) == 0 {
		return nil
	}
	values := map[string][]string{}
	for _, c := range s.Categories() {
		for _, value := range c.Values[1:] {
			values[c.Letter] = append(values[c.Letter], human.Quote(value))
		}
	}
	var choices []string
	for _, c := range s.Unnamed {
		if c.Choice == "" {
			return exit.Usagef("%s: %s gives some amounts a currency or a unit that no other column gives them, so it cannot be ignored; nothing was sent", t.File, columnName(c.Column)).
				Hint("write each amount in its accounts' currency, put that in one column named currency, move the unit to the header of the amounts, and delete this column")
		}
		choices = append(choices, c.Choice)
		if found := values[c.Letter]; found != nil && !a.Format.IsJSON() {
			a.Tellf("%s: %s has %s", t.File, columnName(c.Column), strings.Join(found, ", "))
		}
	}
	return exit.Usagef("%s has %s that --strict needs you to name; nothing was sent", t.File, human.Plural(len(s.Unnamed), "column")).
		Hint("first delete any line that must not count: an ignored column stops no line, whatever it says, also in later files. "+
			"Check that this is right, and add it to the command: %s", columnsFlags(choices))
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

// showIgnored prints the count and the sum for each value of the ignored columns, and returns them for
// the summary. With --strict, the user has decided about every column, so it shows only statuses.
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
		} else if !a.Format.IsJSON() {
			a.Notef("%s: %s is ignored, so all of these count:", t.File, columnName(c.Column))
			for _, sum := range sums {
				a.Notef("  %s", sum)
			}
		}
	}
	return all
}
