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

func TestLockedPayrollNeedsAConfirmation(t *testing.T) {
	const file = "to,amount,Locked\nana:eur,2.50,yes\n"
	o := newOffice(t)
	o.want(fromShop, "p.csv", file, exit.Usage, "ignore=Locked")
	o.want(fromShop+"--columns ignore=C --dry-run", "p.csv", file, exit.OK, "total: 2.50 EUR", "warning")
}
