package filecmd_test

import (
	"context"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

// companyBank returns a function that runs a command, in which FILE is replaced by a file that
// contains text. It checks the exit code and the output, and returns the output.
func companyBank(t *testing.T, empty bool) func(command, text string, code int, says string) string {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.Level)
	c := clitest.ClientOf(t, served)
	return func(command, text string, code int, says string) string {
		t.Helper()
		var out strings.Builder
		a := app.New(strings.NewReader(""), &out, &out)
		a.Getenv = func(name string) string { return map[string]string{"COLUMNS": "200"}[name] }
		a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) {
			if empty { // only the command's own checks depend on it
				a.Topology.MakeEmpty()
			}
			return clitest.StaysOpen{Backend: c}, nil
		}
		got := cli.Run(t.Context(), a, strings.Fields(strings.Replace(command, "FILE", clitest.NewFile(t, "pay.csv", text), 1)))
		printed := strings.Join(strings.Fields(out.String()), " ")
		if got != code || !strings.Contains(printed, says) {
			t.Errorf("%s on %q: exit %d, want %d and %q\n%s", command, text, got, code, says, &out)
		}
		return printed
	}
}

func TestFileLinesBetweenCompanyAccounts(t *testing.T) {
	run := companyBank(t, false)
	const head = "from,to,amount,currency\n"
	const paid = head + "@world,@fees,100.00,CHF\n@world,@fees,7 JPY\n@world,@fees,2.50 €\n"
	run("file-transfer FILE", paid+"@world,@fees,5\n", 2, "would be paid in the bank's founding currency")
	run("file-transfer FILE --dry-run", head+"@world,@fees,5\n", 0, "total: 5 in 1 transfer")
	run("file-transfer FILE --dry-run -o json", paid, 0, `"currency":"CHF","lines":1,"amount":"10000"`)
	run("file-transfer FILE --dry-run -o table", "from,to,Amount (CHF)\n@world,@fees,1.50\n", 0, "total: 1.50 CHF")
	run("file-transfer FILE --dry-run -o table", "# amounts in CHF\n@world,@fees,2\n", 0, "total: 2.00 CHF")
	run("file-transfer FILE", head+"@world,@fees,1,$\n", 2, "pay.csv:2: $ can mean several currencies")
	run("file-transfer FILE", head+"@world,@fees,1 EUR,CHF\n", 2, "different currencies")
	run("file-transfer FILE", head+"@world,@fees,1.50\n", 2, "pay.csv:2: a transfer between two company accounts needs a currency")
	run("file-transfer FILE --batch a", paid, 0, "")
	run("file-transfer FILE --batch a", paid, 0, "0 new, 3 already done")
	run("file-transfer FILE --batch a", strings.Replace(paid, "CHF", "USD", 1), 2, "100.00 CHF, committed")
	run("balance @fees -o table", "", 0, "100.00")
	run("reverse --file FILE --batch a -o table", paid, 0, "reversed: 100.00 CHF")
}

func TestCompanyAccountsNeedACurrency(t *testing.T) {
	const needsFlag = "between two company accounts needs --currency"
	run := companyBank(t, false)
	run("transfer @world @fees 100.00", "", 2, needsFlag)
	run("transfer @world 1 2 + @fees @world 3.50", "", 2, needsFlag)
	run("transfer @world @fees 100", "", 0, "")
	run("transfer @world @fees 100.00 --currency CHF -o table", "", 0, "100.00 CHF")

	run = companyBank(t, true)
	run("transfer @world @fees 100", "", 2, needsFlag)
	run("file-transfer FILE", "from,to,amount\n@world,@fees,1 CHF\n@world,@fees,100.00\n", 2, "pay.csv:3: a transfer between two company accounts needs a currency")
}

// atLevel adds a format level to the status of every server.
type atLevel struct {
	app.Backend
	level uint32
}

func (b atLevel) Status(ctx context.Context) (opsapi.Status, error) {
	status, err := b.Backend.Status(ctx)
	for _, cluster := range status.Shards {
		for i := range cluster.Servers {
			cluster.Servers[i].Level = b.level
		}
	}
	return status, err
}

func TestCompanyLinesAreReversedAfterTheUpgrade(t *testing.T) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.LevelNames)
	b := clitest.Teller{T: t, Bank: atLevel{clitest.ClientOf(t, served), ledger.LevelNames}}
	file := b.File("@world,@fees,5 EUR\n")
	b.Want(0, "file-transfer "+file)
	b.Want(3, "reverse --dry-run --file "+file, "not_refundable")
	b.Want(3, "reverse --file "+file, "not_refundable")
	served.RaiseTo(ledger.LevelCorrections)
	b.Bank = atLevel{b.Bank, ledger.LevelCorrections}
	b.Want(0, "reverse --file "+file, "reversed: 5.00 EUR")
}
