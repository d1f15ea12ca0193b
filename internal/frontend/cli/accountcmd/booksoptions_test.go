package accountcmd_test

import (
	"testing"
	"time"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestFinancialYearsAndSubtotals(t *testing.T) {
	clitest.RunSteps(t, clitest.BooksBank(t), []clitest.Step{
		{"account open @4000:sales --type revenue", exit.Usage, "for example @sales:4000"},
		{"account open @revenue:plans:pro --type revenue", exit.OK, ""},
		{"transfer ana:wallet @revenue:usage 7 --effective-date 2026-01-01", exit.OK, ""},
		{"transfer ana:wallet @revenue:plans:pro 30 --effective-date 2026-02-01", exit.OK, ""},
		{"books trial-balance --month 2026-02 --year-start 01-01 -o table", exit.OK,
			"retained earnings equity 88.00 88.00 @revenue:plans:pro revenue 30.00 30.00 @revenue:usage revenue 7.00 7.00 Total"},
		{"books income-statement --to 2026-02-28 --year-start 11-02 --subtotals -o table", exit.OK,
			"@revenue:plans:* (subtotal) 30.00 @revenue:usage 107.00 @revenue:* (subtotal) 137.00 Total revenue 137.00 Total expenses 0.00"},
		{"books balance-sheet --from 2025-01-01 --to 2026-02-28 --year-start 01-01 --subtotals -o table", exit.OK,
			"retained earnings 88.00 earnings since 2026-01-01 37.00 Total equity 125.00"},
		{"books trial-balance --year-start 02-29", exit.Usage, "that every year has"},
		{"account set @rent --type asset", exit.OK, ""},
		{"books -o table", exit.OK, "@rent from expense to asset"},
	})
}

func TestGrossBalanceSheet(t *testing.T) {
	clitest.RunSteps(t, clitest.BooksBank(t), []clitest.Step{
		{"transfer bob:wallet @world 80 --overdraw --effective-date 2025-11-30", exit.OK, ""},
		{"account list --overdrawn -o json", exit.OK, `"name":"bob:wallet"`},
		{"transfer @world bob:wallet 80", exit.OK, ""},
		{"account list --overdrawn -o json", exit.OK, `"accounts":[]`},
		{"books balance-sheet --month 2025-11 --gross -o table", exit.OK, "*:wallet (overdrawn) 80.00 Total assets 1,188.00 Liabilities @vat 19.00 *:wallet 1,081.00"},
		{"books balance-sheet --month 2025-11 --gross -o json", exit.OK, `"owed_to_customers":"100100","owed_gross":"108100","overdrawn":"8000"`},
		{"books group *:wallet --month 2025-11 --overdrawn -o json", exit.OK, `"lines":[{"name":"bob:wallet"`},
	})
}

func TestTotalsCountCompanyAccountsByType(t *testing.T) {
	c := clitest.BooksBank(t)
	// The test cannot cross midnight in a zone whose hour is far from it.
	totals := "totals --time-zone UTC "
	if hour := time.Now().UTC().Hour(); hour < 6 || hour >= 18 {
		totals = "totals --time-zone Etc/GMT+12 "
	}
	clitest.RunSteps(t, c, []clitest.Step{
		{"account open @bank --type asset", exit.OK, ""},
		{"account open @scheme --type liability --refundable true", exit.OK, ""},
		{"transfer @bank bob:wallet 100", exit.OK, ""},
		{"transfer bob:wallet @scheme 60 + bob:wallet @fees 1 + bob:wallet @fx 2 + ana:wallet @scheme 5", exit.OK, ""},
		{totals + "-o csv", exit.OK, ",1.00,1200.00,0.00,0.00,1300.00,84.00,0.00,0.00,0.00,101.00,0.00,0.00,0.00,0.00,0.00"},
		{totals + "--owner bob -o table", exit.OK, "EUR liability 60.00 0.00"},
		{"account set @scheme --type asset", exit.OK, ""},
		{totals + "--owner bob -o table", exit.OK, "EUR asset 60.00 100.00"},
	})
}
