package filecmd_test

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestTimesThatMoveWithoutAZoneGetANote(t *testing.T) {
	const (
		note     = "the bank has no time zone yet"
		sameDay  = "@world,ana:eur,9,2022-12-30T09:00:00+01:00\n"
		midnight = "@world,ana:eur,8,2023-01-01T00:10:00+01:00\n"
		balances = "name,currency,balance,effective_date\ncy:eur,EUR,5,2023-01-01T00:10:00+01:00\n"
	)
	o := newOffice(t)
	o.want(carefully+"--dry-run", "a.csv", datedHeader+sameDay, exit.OK, "!"+note)

	// It is no warning, so the files are accepted.
	o.want(carefully+"--batch a", "a.csv", datedHeader+sameDay+midnight, exit.OK, note, "moves 1 line", "line 3: 2023-01-01 counts as 2022-12-31")
	o.want("account import --fail-on-warning", "b.csv", balances, exit.OK, note, "line 2: 2023-01-01 counts as 2022-12-31")

	// A bank that has chosen UTC gets none.
	clitest.MustRun(t, o, "books", "zone", "UTC")
	o.want(carefully+"--dry-run --batch c --again", "c.csv", datedHeader+midnight, exit.OK, "2022-12-31", "!"+note)
}
