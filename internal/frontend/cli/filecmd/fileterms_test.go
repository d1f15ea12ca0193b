package filecmd_test

import (
	"testing"

	"raftbank/internal/core/ledger"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

func TestFilesWithEffectiveDates(t *testing.T) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseLevel()
	c := clitest.ClientOf(t, served)
	const head = "from,to,amount,Effective date,overdraw\n"
	const paid, late = head + "@world,bob:eur,10,31.01.2020\nann:eur,bob:eur,2,2020-02-01,yes\n", head + "@world,bob:eur,1,2020-01-15\n@world,bob:eur,3,2020-02-03\n"
	runFileSteps(t, c, []fileStep{
		{"account import FILE", "ann:eur,EUR,0\nbob:eur,EUR,0\n", 0, "", "0"},
		{"file-transfer FILE", paid, 2, "only after an upgrade", "0"},
	})
	served.RaiseTo(ledger.Level)
	runFileSteps(t, c, []fileStep{
		{"file-transfer FILE", paid + "@world,bob:eur,1,2140-01-01\n", 2, "pay.csv:4: the effective date 2140-01-01 is in the future", "0"},
		{"file-transfer FILE --dry-run -o table", paid, 0, "2.00 EUR new 2020-02-01 true", "0"},
		{"file-transfer FILE --batch a", paid, 0, `effective date "Effective date" (D)`, "1200"},
		{"history bob:eur -o json", "", 0, `"effective_date":"2020-01-31"`, "1200"},
		{"file-transfer FILE --batch a", head + "@world,bob:eur,10,30.01.2020\n", 2, "10.00 EUR with the effective date 2020-01-30", "1200"},
		{"file-transfer FILE --batch a --columns effective_date=", paid, 2, "without an effective date", "1200"},
	})
	clitest.MustRun(t, c, "books", "zone", "UTC")
	if _, err := c.Books().Close(t.Context(), "2020-01-31"); err != nil {
		t.Fatal(err)
	}
	runFileSteps(t, c, []fileStep{
		{"file-transfer FILE --batch a", paid, 0, "0 new, 2 already done", "1200"},
		{"file-transfer FILE --batch b --dry-run -o table", late, 3, "the books are closed through 2020-01-31", "1200"},
		{"file-transfer FILE --batch b", late, 3, "closed", "1500"},
		{"file-transfer FILE --batch b --retry --hold-back=false --dry-run -o json", late, 3, `"status":"period_locked","effective_date":"2020-01-15"`, "1500"},
		{"reverse --file FILE --batch a", paid, 3, "1 line not reversed", "1300"},
		{"reverse --file FILE --batch a --effective-date 2020-02-01", paid, 0, "", "300"},
	})
}
