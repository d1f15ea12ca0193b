package accountcmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/lab/fixtures/clitest"
)

func TestBooksReports(t *testing.T) {
	c := clitest.BooksBank(t)
	known := regexp.MustCompile(`"known_at":"([^"]+)"`).FindStringSubmatch(clitest.MustRun(t, c, "books", "trial-balance", "-o", "json"))[1]
	clitest.RunSteps(t, c, []clitest.Step{
		{"books trial-balance --month 2025-11 -o table", exit.OK, "EUR account type opening debit opening credit debits credits closing debit closing credit " +
			"@world asset 1,200.00 12.00 1,188.00 @vat liability 19.00 19.00 *:wallet liability 1,200.00 119.00 1,081.00"},
		{"books trial-balance --month 2025-11 -o csv", exit.OK, "EUR,liability,company,@vat,0.00,0.00,0.00,19.00,0.00,19.00,2025-11-01,2025-11-30,false,2"},
		{"books trial-balance --month 2024-02 -o table", exit.OK, "Trial balance from 2024-02-01 through 2024-02-29 (UTC) period open"},
		{"books trial-balance --to 2025-10-31 --group 'b*' -o csv", exit.OK, "EUR,liability,group,other,0.00,0.00,0.00,1200.00,0.00,1200.00"},
		{"books income-statement --month 2025-11 -o table", exit.OK, "Revenue @revenue:usage 100.00 Total revenue 100.00 Expenses @rent 12.00 Total expenses 12.00 Net income 88.00"},
		{"books income-statement --month 2025-10 -o table", exit.OK, "nothing to report"},
		{"books balance-sheet --month 2025-11 -o table", exit.OK, "retained earnings 88.00 Total equity 88.00 Total liabilities and equity 1,188.00"},
		{"books balance-sheet --to 2025-11-30 -o json", exit.OK, `"owed_to_customers":"108100"`},
		{"books group *:wallet --month 2025-11 -o table", exit.OK, "ana:wallet 1,200.00 119.00 1,081.00 EUR"},
		{"books group a* --month 2025-11 -o table", exit.OK, "ana:wallet 1,200.00 119.00 1,081.00 EUR"},
		{"books journal --month 2025-10 -o table", exit.OK, "date account debit credit id 2025-10-05 @world 1,200.00 EUR top ana:wallet 1,200.00 EUR"},
		{"books journal --month 2025-11 -o csv", exit.OK, ",@vat,liability,-19.00,EUR,'@vat,"},
		{"books journal --month 2025-11 -o hledger", exit.OK, "liabilities:customers:ana:wallet 100.00 EUR revenues:usage -100.00 EUR"},
		{"books journal --month 2024-01 -o json", exit.OK, `"payments":[]}`},

		// A late invoice changes November, but not what was known before it.
		{"transfer ana:wallet @revenue:usage 1 --effective-date 2025-11-02", exit.OK, ""},
		{"books income-statement --month 2025-11 -o json", exit.OK, `"net_income":"8900"`},
		{"books income-statement --month 2025-11 -o json --known-at " + known, exit.OK, `"net_income":"8800"`},
		{"balance ana:wallet --effective-date 2025-11-29", exit.OK, "ana:wallet 2025-11-29 EUR 1199.00"},
		{"balance ana:wallet --effective-date 2025-11-29 --known-at " + known, exit.OK, "EUR 1200.00"},
		{"balance @vat --effective-date 2025-11-30 -o json", exit.OK, `"balances":[{"currency":"EUR","balance":"1900"}]`},
		{"history ana:wallet --effective-from 2025-11-01 --effective-to 2025-11-29 -o table", exit.OK, "opening balance 1,200.00 EUR, closing balance 1,199.00 EUR"},
		{"history ana:wallet -o table --known-at " + known, exit.OK, "closing balance 1,081.00 EUR"},
		{"history ana:wallet --from 2025-01-01 --to 2025-12-31 -o table", exit.OK, "use --effective-from and --effective-to"},
		{"history @vat -o table", exit.OK, "2025-11-30 ana:wallet 19.00 19.00 @vat use"},
		{"find --effective-to 2025-10-31 -o json", exit.OK, `{"results":[{"id":"top",`},
		{"find --effective-to 2025-10-31 -o table", exit.OK, "2025-10-05 @world ana:wallet 1,200.00 EUR top"},

		{"books trial-balance --month 2025-13", exit.Usage, "invalid month"},
		{"books trial-balance --month 2025-11 --to 2025-11-05", exit.Usage, "cannot be combined"},
		{"books trial-balance --month ''", exit.Usage, "--month is empty"},
		{"books trial-balance --from yesterday -o json", exit.Usage, `{"error":{"code":"usage"`},
		{"books trial-balance -o hledger", exit.Usage, "only for the journal"},
		{"books journal --limit 0", exit.Usage, "must be positive"},
		{"books group wallet", exit.Usage, "not a group"},
		{"books trial", exit.Usage, "trial-balance"},
		{"balance ana:wallet --at 2025-11-01 --effective-date 2025-11-01", exit.Usage, "cannot be combined"},
		{"history ana:wallet --from 2025-11-01 --effective-to 2025-11-30", exit.Usage, "only one period"},
	})

	// The command that is printed for the next page continues the same list.
	for _, line := range []string{"books journal --to 2025-12-31 -o csv", "books group numbered --group x* -o csv --known-at " + known, "history ana:wallet --effective-to 2025-12-31 -o csv"} {
		_, want, _ := strings.Cut(clitest.MustRun(t, c, strings.Fields(line)...), "\n")
		got := ""
		for next := line + " --limit 2"; next != ""; {
			args, _ := shell.SplitWords(next)
			_, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", nil, args...)
			_, rows, _ := strings.Cut(out, "\n")
			_, next, _ = strings.Cut(strings.TrimSpace(errs), ": raftbank ")
			got += rows
		}
		if got != want {
			t.Errorf("%s in pages:\n%s\nwant\n%s", line, got, want)
		}
	}
}

func TestCompanyAccountsAndPeriods(t *testing.T) {
	c := clitest.BooksBank(t)
	clitest.RunSteps(t, c, []clitest.Step{
		{"account open @vat --type liability --refundable true", exit.OK, ""},
		{"account open @vat --type asset", exit.Refused, `raftbank account set "@vat" --type asset`},
		{"account open @new", exit.Usage, "--type is required"},
		{"account open @new --type asset --currency EUR", exit.Usage, "--currency does not apply"},
		{"account open @new --type debt", exit.Usage, "invalid account type"},
		{"account open cy:eur --currency EUR --type asset", exit.Usage, "only to company accounts"},
		{"account set @vat --state frozen", exit.Usage, "--state does not apply"},
		{"account set @new --type asset", exit.Refused, "does not exist"},
		{"account set @rent --type equity", exit.OK, ""},
		{"account show @rent -o table", exit.OK, "type equity"},
		{"account show @new", exit.Refused, "does not exist"},
		{"account import " + clitest.NewFile(t, "new.csv", "name,currency,balance\n@new,EUR,5\n"), exit.Usage, `raftbank account open "@new" --type TYPE`},
		{"account import " + clitest.NewFile(t, "vat.csv", "name,currency,balance\n@vat,USD,5\n"), exit.OK, ""},
		{"balance @vat -o csv", exit.OK, "@vat,EUR,19.00 @vat,USD,5.00"},
		{"history @vat", exit.Usage, "choose one of EUR, USD with --currency"},
		{"history @vat --currency USD -o csv", exit.OK, ",@world,5.00,"},
		{"transfer @new ana:wallet 1 -o table", exit.Refused, "does not exist"},

		{"books zone Mars/Olympus", exit.Usage, "unknown time zone"},
		{"books zone Europe/Berlin -o table", exit.OK, "time zone Europe/Berlin"},
		{"books zone UTC", exit.Refused, "only once"},
		{"books close 2100-01-01", exit.Usage, "before it has ended"},
		{"books close", exit.Usage, "missing DATE or --month"},
		{"books close 2025-11-30 --month 2025-11", exit.Usage, "cannot be combined"},
		{"books close --month 2025-11 -o json", exit.OK, `"action":"closed","date":"2025-11-30"}],"type_changes":[`},
		{"books close 2025-11-15 -o table", exit.OK, "nothing changed: 2025-11-15 is already closed"},
		{"books reopen 2025-12-01 -o json", exit.OK, `"unchanged":true`},
		{"transfer 1 11 1 --effective-date 2025-11-30 --id late", exit.Refused, "period_locked"},
		{"transfer 1 11 1 --effective-date 2025-11-30 -o table", exit.Refused, "raftbank books reopen 2025-11-30"},
		{"refund use 1 --effective-date 2025-11-30 -o json", exit.Refused, "raftbank books reopen 2025-11-30"},
		{"transfer 1 11 1 --effective-date 2100-01-01", exit.Usage, "in the future"},
		{"transfer 1 11 1 --effective-date ''", exit.Usage, "is empty"},
		{"books reopen 2025-11-30 -o csv", exit.OK, ",2025-11-29,"},
		{"transfer 1 11 1 --effective-date 2025-11-30 --id late -o json", exit.Refused, `use a new id to try again","retryable":false,"id"`},
		{"transfer 1 11 1 --id late", exit.Refused, "a refused transfer with the same parts, but with the effective date 2025-11-30; use a new id"},
		{"books -o table", exit.OK, "reopened from 2025-11-30"},
		{"books -o csv", exit.OK, "@revenue:usage,revenue,"},
		{"transfer 1 11 1 --effective-date 2025-11-30", exit.OK, ""},
	})
}

func TestEffectiveDatesAndOverdraw(t *testing.T) {
	c := clitest.BooksBank(t)
	file := clitest.NewFile(t, "pay.csv", "from,to,amount\n2,3,10\n")
	clitest.RunSteps(t, c, []clitest.Step{
		{"hold ana:wallet bob:wallet 5 --for 100000d --id h", exit.OK, ""},
		{"hold capture h 5 --effective-date 2025-12-01 --id c", exit.OK, ""},
		{"get-transfer c -o table", exit.OK, "effective 2025-12-01"},
		{"reverse top", exit.Refused, "insufficient_funds"},
		{"reverse top -o table", exit.Refused, "a new --id and --overdraw"},
		{"transfer @world ana:wallet 1200 --id top", exit.Refused, "same parts, but with the effective date 2025-10-05; a retry must have the same effective date"},
		{"transfer @world ana:wallet 1200 --effective-date 2025-10-05 --overdraw --id top", exit.Refused, "same parts, but without overdraw;"},
		{"transfer ana:wallet @vat 19 + ana:wallet @revenue:usage 100 --id use", exit.Refused, "in the same order, with the same conditions, effective date, overdraw and force"},
		{"reverse top --overdraw --effective-date 2025-12-02 --id back", exit.OK, ""},
		{"reverse top --id back", exit.Refused, "a refund with the effective date 2025-12-02 and with overdraw; a retry must"},
		{"get-transfer back -o table", exit.OK, "effective 2025-12-02, overdraw"},
		{"get-transfer back -o csv", exit.OK, ",2025-12-02,true"},
		{"history ana:wallet -o table", exit.OK, "2025-12-02 @world -1,200.00 -124.00 refund, overdraw back"},
		{"events -o table", exit.OK, "2025-12-02 committed ana:wallet @world 1,200.00 EUR overdraw back"},
		{"events -o json", exit.OK, `"effective_date":"2025-12-02","overdraw":true`},
		{"find back -o table", exit.OK, "2025-12-02 ana:wallet @world 1,200.00 EUR refund, overdraw back"},
		{"transfer 1 2 11 --overdraw -o json", exit.OK, `"overdraw":true`},
		{"transfer 2 1 all --overdraw", exit.Usage, "cannot overdraw"},

		{"file-transfer " + file, exit.OK, ""},
		{"transfer 3 4 all", exit.OK, ""},
		{"reverse --file " + file + " --effective-date 2100-01-01 --dry-run", exit.Usage, "in the future"},
		{"reverse --file " + file + " --effective-date 2025-12-03", exit.Refused, "--effective-date 2025-12-03"},
		{"reverse --file " + file + " --effective-date 2025-12-03 --overdraw", exit.OK, ""},
		{"history 3 -o table", exit.OK, "2025-12-03 2 -10 -10 refund, overdraw"},
	})
}

func TestGroupsOfTheChart(t *testing.T) {
	clitest.RunSteps(t, clitest.BooksBank(t), []clitest.Step{
		{"account open ana:loan-1:principal --currency EUR --credit-line 100", exit.OK, ""},
		{"transfer ana:loan-1:principal ana:wallet 100", exit.OK, ""},
		{"books set-group *:principal", exit.Usage, "missing --type"},
		{"books set-group *:principal --type revenue", exit.Usage, "must be asset or liability"},
		{"books set-group *:principal --type asset -o table", exit.OK, "pattern type *:principal asset"},
		{"books set-group *:principal --type asset -o table", exit.OK, "nothing changed"},
		{"books balance-sheet -o table", exit.OK, "*:principal 100.00 Total assets"},
		{"books journal -o hledger", exit.OK, "assets:customers:ana:loan-1:principal 100.00 EUR liabilities:customers:ana:wallet -100.00 EUR"},
		{"books zone UTC", exit.OK, ""},
		{"books close 2025-11-30", exit.OK, ""},
		{"books set-group *:fees --type asset -o table", exit.OK, "the periods closed through 2025-11-30 keep their earlier groups"},
		{"books remove-group *:principal -o json", exit.OK, `"group_changes":[`},
		{"books -o table", exit.OK, "*:principal removed"},
	})
}

func TestNarrowTrialBalanceKeepsTheTypesOfAssetGroups(t *testing.T) {
	c := clitest.BooksBank(t)
	narrow := func() string {
		_, out, _ := clitest.Run(clitest.StaysOpen{Backend: c}, "", map[string]string{"COLUMNS": "60"}, "books", "trial-balance", "-o", "table")
		return strings.Join(strings.Fields(out), " ")
	}
	require.Contains(t, narrow(), "account debits credits")

	clitest.MustRun(t, c, "books", "set-group", "*:wallet", "--type", "asset")
	require.Contains(t, narrow(), "*:wallet asset")
}
