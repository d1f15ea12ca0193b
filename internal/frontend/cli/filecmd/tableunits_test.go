package filecmd_test

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
)

func TestStrictOffersOnlyUnitsWhileTheUnitIsInDoubt(t *testing.T) {
	o := newOffice(t)
	const pay, file = fromShop + "--strict --fail-on-warning ", "to,Amount (base units)\nana:eur,250\n"
	o.want(pay, "p.csv", file, exit.Usage, "amount_minor=Amount (base units)", "amount_whole=Amount (base units)", "!amount=")

	// Naming the column is not enough, but stating its unit is.
	o.want(pay+"--columns amount=B", "p.csv", file, exit.Usage, "amount_minor=B")
	o.want(pay+"--columns amount_minor=B --dry-run", "p.csv", file, exit.OK, " 2.50 EUR")
}

func TestLockedPayrollIsPaidWithAWarning(t *testing.T) {
	newOffice(t).want(fromShop+"-o json", "p.csv", "to,amount,Locked\nana:eur,2.50,yes\n", exit.OK, "marked_lines", "--columns ignore=C")
}
