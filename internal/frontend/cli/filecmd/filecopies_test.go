package filecmd_test

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
)

const (
	decemberWages = "id,to,amount,reference\n2026-12-ana,ana:eur,20,December\n2026-12-ben,ben:eur,21,December\n"
	raisedWages   = "id,to,amount,reference\n2026-12-ana,ana:eur,20,December\n2026-12-ben,ben:eur,26,December\n"
	correctedCopy = "may be a corrected copy"
	changedIDs    = "but other ids"
	payItAgain    = "pay the whole file again"
)

var printedReversal = regexp.MustCompile(`(?m)raftbank (reverse .*)$`)

// advisedReversal returns the last reverse command in an output.
func (d desk) advisedReversal(out string) string {
	d.Helper()
	matches := printedReversal.FindAllStringSubmatch(out, -1)
	require.NotEmpty(d, matches, out)
	return matches[len(matches)-1][1]
}

// centLines returns lines that pay Ana from first to last cents.
func centLines(first, last int) (lines string) {
	for cents := first; cents <= last; cents++ {
		lines += fmt.Sprintf("ana:eur,%d.%02d\n", cents/100, cents%100)
	}
	return lines
}

func TestAgainNeedsABatchForRealMoney(t *testing.T) {
	d := newDesk(t)
	d.Want(exit.OK, "account set ben:eur --state frozen")

	// A script repeats its command until it succeeds.
	refusal := d.pay("pay.csv", decemberWages, "--again", exit.Usage)
	require.Contains(t, refusal, "may pay up to 41.00 EUR a second time")
	require.NotContains(t, refusal, "new batch")
	d.pay("pay.csv", decemberWages, "--again --dry-run", exit.Usage)
	d.wantPaid(0, 0)

	// The printed command is safe to repeat.
	command := d.advised(refusal, payItAgain)
	d.Want(exit.Refused, command)
	d.Want(exit.Usage, command, "has already finished")
	d.wantPaid(20, 0)
}

func TestDemoNeedsNoBatchAndAllowsCopies(t *testing.T) {
	o := newOffice(t)
	o.demo = true
	o.want(fromShop+"--again", "pay.csv", payroll, exit.OK, payrollPaid)
	o.want(fromShop, "copy.csv", payroll+"ana:eur,1\n", exit.OK)
}

func TestFinishedBatchFirstOffersItsRefusedLines(t *testing.T) {
	d := newDesk(t)
	d.Want(exit.OK, "account set ben:eur --state frozen")
	d.pay("pay.csv", decemberWages, "--batch dec --again", exit.Refused)
	d.Want(exit.OK, "account set ben:eur --state open")

	refusal := d.pay("pay.csv", decemberWages, "--batch dec --again", exit.Usage)

	require.Contains(t, refusal, "pays 20.00 EUR a second time")
	d.Want(exit.OK, d.advised(refusal, ""))
	d.wantPaid(20, 21)
}

func TestChangedPaidLineIsOfferedAReversal(t *testing.T) {
	withoutIDs := strings.NewReplacer("id,", "", "2026-12-ana,", "", "2026-12-ben,", "").Replace
	for name, c := range map[string]struct{ paid, raised, sum string }{
		"ids":       {decemberWages, raisedWages, "pays 41.00 EUR"},
		"positions": {withoutIDs(decemberWages), withoutIDs(raisedWages), "may pay up to 46.00 EUR"},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			d.pay("dec.csv", c.paid, "", exit.OK)
			d.wantPaid(20, 21)

			refusal := d.pay("dec.csv", c.raised, "", exit.Usage)
			require.Contains(t, refusal, c.sum+" a second time")
			require.Less(t, strings.Index(refusal, "To reverse line 3"), strings.Index(refusal, payItAgain))

			d.Want(exit.OK, d.advisedReversal(refusal))
			d.wantPaid(20, 0)
		})
	}
}

// The id of an employee belongs to the first month that had it, which the user does not mean.
func TestPaymentOfAnotherBatchIsNotOfferedAReversal(t *testing.T) {
	const ana = "id,to,amount\n101,ana:eur,"
	d := newDesk(t)
	d.pay("oct.csv", ana+"20\n", "", exit.OK)
	d.pay("nov.csv", ana+"22\n", "--batch nov --again", exit.OK)

	refusal := d.pay("nov-v2.csv", ana+"23\n", "", exit.Usage)

	require.NotContains(t, refusal, "raftbank reverse")
}

func TestSumIncludesWhatAnEarlierBatchMayHavePaid(t *testing.T) {
	d := newDesk(t)
	d.pay("pay.csv", payroll, "--batch a", exit.OK)
	d.Want(exit.OK, "account set ben:eur --state frozen")
	d.pay("pay.csv", payroll, "--batch b --again", exit.Refused)

	// Batch b has paid only Ana, but Ben has been paid too.
	require.Contains(t, d.pay("pay.csv", payroll, "--batch b --again", exit.Usage), "up to 30.00 EUR a second time")

	// Undoing batch b leaves both paid.
	d.wantPaid(20, 20)
	d.Want(exit.OK, "reverse --file pay.csv --from shop:eur --batch b")
	require.Contains(t, d.pay("pay.csv", payroll, "--batch b", exit.Usage), "pays 30.00 EUR and repeats any payment that has not been reversed")
}

// After an insertion, the payment in a line's place is that of another line.
func TestMovedLineIsNotOfferedAReversal(t *testing.T) {
	d := newDesk(t)
	d.pay("pay.csv", payroll, "", exit.OK)

	refusal := d.pay("pay.csv", "to,amount\nana:eur,1\nana:eur,10\nben:eur,20\n", "", exit.Usage)

	require.NotContains(t, refusal, "raftbank reverse")
	require.Contains(t, refusal, "may pay up to 31.00 EUR a second time")
}

func TestCorrectedCopyWithoutIDsIsRefused(t *testing.T) {
	for name, c := range map[string]struct {
		paid, copy string
		code       int
	}{
		"one of two amounts":            {centLines(1, 2), centLines(2, 3), exit.Usage},
		"one of 100 amounts":            {centLines(1, 100), centLines(2, 101), exit.Usage},
		"one of 400 amounts":            {centLines(1, 400), centLines(2, 401), exit.Usage},
		"a line that was paid early":    {centLines(50, 50), centLines(1, 100), exit.Usage},
		"a cumulative export":           {centLines(1, 20), centLines(1, 200), exit.Usage},
		"half of the lines":             {centLines(1, 16), centLines(9, 24), exit.Usage},
		"less than half":                {centLines(1, 16), centLines(10, 25), exit.OK},
		"one of three":                  {centLines(1, 3), centLines(3, 5), exit.OK},
		"another single line":           {centLines(1, 1), centLines(2, 2), exit.OK},
		"only lines of zero":            {centLines(0, 1), centLines(0, 0) + centLines(2, 2), exit.OK},
		"a few recurring lines":         {centLines(1, 100), centLines(91, 190), exit.OK},
		"one recurring line many times": {centLines(1, 4), strings.Repeat(centLines(1, 1), 9), exit.OK},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			d.pay("payout.csv", "to,amount\n"+c.paid, "", exit.OK)

			out := d.pay("payout-v2.csv", "to,amount\n"+c.copy, "", c.code)

			require.Equal(t, c.code == exit.Usage, strings.Contains(out, correctedCopy), out)
		})
	}
}

func TestNextPayrollWithoutIDsIsOfferedANewBatch(t *testing.T) {
	const june = "to,amount\nana:eur,10\nben:eur,25\n"
	d := newDesk(t)
	d.pay("may.csv", payroll, "", exit.OK)

	refusal := d.pay("june.csv", june, "", exit.Usage)
	require.Contains(t, refusal, "such as line 2")
	require.Contains(t, refusal, "may pay up to 35.00 EUR a second time")
	d.wantPaid(10, 20)

	d.Want(exit.OK, d.advised(refusal, payItAgain))
	d.wantPaid(20, 45)
}

func TestCopyIsRefusedFor35DaysAfterTheLatestRun(t *testing.T) {
	const corrected = "to,amount\nana:eur,10\nben:eur,25\n"
	o := newOffice(t)
	o.want(fromShop, "may.csv", payroll, exit.OK)
	o.day = 31
	o.want(fromShop+"--batch june --again", "june.csv", payroll, exit.OK)

	o.day = 31 + 35
	o.want(fromShop, "copy.csv", corrected, exit.Usage, correctedCopy)
	o.day++
	o.want(fromShop, "copy.csv", corrected, exit.OK)
}

func TestLinesOfSeveralBatchesDoNotAddUp(t *testing.T) {
	d := newDesk(t)
	var oneOfEach string
	for n := range 4 {
		d.pay(fmt.Sprint(n, ".csv"), "to,amount\n"+centLines(10*n+1, 10*n+4), "", exit.OK)
		oneOfEach += centLines(10*n+1, 10*n+1)
	}

	d.pay("new.csv", "to,amount\n"+oneOfEach, "", exit.OK)
}

func TestBatchThatSentNothingIsNoCopyOfItself(t *testing.T) {
	d := newDesk(t)
	healthy := d.office.Backend
	d.office.Backend = unavailableBank{healthy}
	d.pay("pay.csv", payroll, "--batch may", exit.Unavailable)
	d.office.Backend = healthy

	d.pay("pay.csv", payroll+"ana:eur,1\n", "--batch may", exit.OK)

	d.wantPaid(11, 20)
}

func TestChangedIDsAreRefused(t *testing.T) {
	const paid = "id,to,amount,reference\n202612.09,ana:eur,22.00,December\n202612.10,ben:eur,21.00,December\n"
	oneChanged := strings.Replace(paid, "202612.10", "202612.1", 1)
	allChanged := strings.ReplaceAll(paid, "202612.", "12/2026/")
	for name, c := range map[string]struct{ name, text, flags string }{
		"all ids":          {"pay.csv", allChanged, ""},
		"all ids, renamed": {"saved.csv", allChanged, ""},
		"one id":           {"pay.csv", oneChanged, ""},
		"one id, resumed":  {"pay.csv", oneChanged, "--batch pay.csv"},
		"one id, renamed":  {"saved.csv", oneChanged, ""},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			d.pay("pay.csv", paid, "", exit.OK)

			refusal := d.pay(c.name, c.text, c.flags, exit.Usage)
			require.Contains(t, refusal, changedIDs)
			require.Contains(t, refusal, "43.00 EUR a second time")
			require.Len(t, printedCommand.FindAllString(refusal, -1), 1)

			// The restored file pays nothing, and the printed command pays every line.
			d.pay("pay.csv", paid, "--batch pay.csv", exit.OK)
			d.wantPaid(22, 21)
			d.save(c.name, c.text)
			d.Want(exit.OK, d.advised(refusal, payItAgain))
			d.wantPaid(44, 42)
		})
	}
}

func TestNewIDsAreNewAfterFiveDaysOrWithNewReferences(t *testing.T) {
	newIDs := strings.ReplaceAll(decemberWages, "2026-12", "2027-01")
	o := newOffice(t)
	o.want(fromShop, "pay.csv", decemberWages, exit.OK)

	o.want(fromShop+"--dry-run", "pay.csv", strings.ReplaceAll(newIDs, "December", "January"), exit.OK)
	o.day = 5
	o.want(fromShop, "pay.csv", newIDs, exit.Usage, changedIDs)
	o.day = 6
	o.want(fromShop, "pay.csv", newIDs, exit.OK)
}

// unavailableBank applies no transfer.
type unavailableBank struct{ app.Backend }

func (unavailableBank) Transfer(_ context.Context, t client.Transfer) (client.Result, error) {
	result := client.Result{Transfer: t, Outcome: client.Unavailable}
	return result, result.Err()
}
