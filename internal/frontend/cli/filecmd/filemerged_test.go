package filecmd_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/exit"
)

// sortedBelowFirstRow sorts a rejected file as a spreadsheet does, which takes its first comment for the header.
func sortedBelowFirstRow(text string, column int) string {
	rows := strings.Split(strings.TrimSpace(text), "\n")
	key := func(row string) string { return strings.Split(row+",,,,,,,,", ",")[column] }
	slices.SortStableFunc(rows[1:], func(a, b string) int { return strings.Compare(key(a), key(b)) })
	return strings.Join(rows, "\n") + "\n"
}

func TestSortedRejectedFileIsPaid(t *testing.T) {
	// The header ends up below far more rows than are searched in other files.
	file := "id,to,amount,reference\n"
	for i := range 300 {
		file += fmt.Sprintf("%d,gus:eur,1.00,Order %[1]d\n", i)
	}
	o := newOffice(t)
	rest := o.reject(fromShop+"--batch may", "pay.csv", file)
	o.want("account import", "gus.csv", openGus, exit.OK)

	for column := range 8 {
		o.want(carefully+"--batch again --dry-run", "rest.csv", sortedBelowFirstRow(rest, column), exit.OK, "total: 300.00 EUR in 300", `reference "reference"`)
	}
	o.want(carefully+"--batch again --dry-run", "rest.csv", "sep=,\nRefused in May\n"+sortedBelowFirstRow(rest, 1), exit.OK, "total: 300.00 EUR in 300")

	// The header of another table must not reverse the lines above it.
	foreign := strings.Replace(rest, "from,to,amount,", "# ", 1) + "to,from,amount\n"
	o.want("file-transfer --batch again", "rest.csv", foreign, exit.Usage, "1 bad line")

	o.want(carefully+"--batch again", "rest.csv", sortedBelowFirstRow(rest, 1), exit.OK, "paid: 300.00 EUR")

	// In any other file, a header below the first line is a mistake.
	o.want(carefully+"--batch june", "pay.csv", "shop:eur,gus:eur,1\nto,from,amount\n", exit.Usage, "bad line")
}

func TestMergedRejectedFilesArePaid(t *testing.T) {
	o := newOffice(t)
	files := []string{
		o.reject(fromShop+"--batch a", "a.csv", "id,to,amount\n1,gus:eur,5\n"),
		o.reject(fromShop+"--batch b --again", "b.csv", "id,to,amount\n1,zoe:eur,7\n"),
		o.reject(fromShop+"--batch c", "c.csv", "to,amount\ngus:eur,11\n"),
	}
	dated := o.reject("file-transfer --batch d", "d.csv", "id,from,to,amount,overdraw\n9,ana:eur,gus:eur,13,yes\n")
	dated = strings.NewReplacer(",id,", ",id,effective_date,overdraw,", ",9,", ",9,,yes,").Replace(dated)
	o.want("account import", "new.csv", openGus+"zoe:eur,EUR,0\n", exit.OK)
	plain := strings.Join(files, "")

	// Ana can pay only if her line keeps the columns that the other files lack.
	o.want(carefully+"--batch all --dry-run", "all.csv", dated+plain, exit.OK, "total: 36.00 EUR in 4")
	o.want("file-transfer --batch all", "all.csv", sortedBelowFirstRow(plain+dated, 2), exit.Usage, "more columns than the header")
	o.want(carefully+"--batch all", "all.csv", plain+dated, exit.OK, "paid: 36.00 EUR in 4")
}

func TestRetriesThatMayBeOnePaymentCannotShareAnID(t *testing.T) {
	const file = "id,to,amount\n1,gus:eur,5\n"
	o := newOffice(t)
	first := o.reject(fromShop+"--batch a", "pay.csv", file)
	second := o.reject(fromShop+"--batch b --again", "pay.csv", file)

	for name, other := range map[string]string{
		"same line":        second,
		"corrected payee":  strings.Replace(second, "\nshop:eur,gus", "\nshop:eur,ben", 1),
		"corrected amount": strings.Replace(second, "gus:eur,5", "gus:eur,6", 1),
		"other spelling":   strings.Replace(second, "\nshop:eur,gus:eur,5", "\nshop:eur,ben:eur,5.00", 1),
		"no retry id":      "shop:eur,ben:eur,6,,,,1,\n",
	} {
		t.Log(name)
		o.want("file-transfer --batch both", "both.csv", first+other, exit.Usage, "has the same id", "1 bad line")
	}
}

func TestApostrophesOfARejectedFileAreRemoved(t *testing.T) {
	const reference = "Order 7;=6*7;thanks;'=1"
	o := newOffice(t)
	rest := o.reject(fromShop+"--batch may", "pay.csv", "id,to,amount,reference\nA,gus:eur,5,REF\n")
	rest = strings.Replace(rest, "REF,,A", `"Order 7;'=6*7;thanks;''=1",,"A;'=1"`, 1)

	o.want("account import", "gus.csv", openGus, exit.OK)
	o.want(carefully+"--dry-run -o json", "rest.csv", rest, exit.OK, `"reference":"`+reference+`"`, `"line_id":"A;=1"`)

	// A line without a retry id keeps its apostrophes.
	o.want(fromShop+"--dry-run -o json", "new.csv", "to,amount,reference\ngus:eur,5,\"a;'=1\"\n", exit.OK, `"reference":"a;'=1"`)
}
