package paycmd_test

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestCommandsPayOnlyIfTheirConditionsHold(t *testing.T) {
	c := clitest.BooksBank(t)
	const pay = "transfer ana:wallet bob:wallet 1 "
	clitest.RunSteps(t, c, []clitest.Step{
		// A bound is read in the currency of its own account.
		{"account open bob:yen --currency JPY --credit-line 500", exit.OK, ""},
		{"transfer bob:yen @fees 300", exit.OK, ""},
		{pay + "--id no --condition bob:yen=0 -o table", exit.Refused, "the balance of account bob:yen"},
		{pay + "--id no --condition bob:yen=0 -o table", exit.Refused, "new --id"},
		{pay + "--id yes --condition bob:yen=-300 --condition bob:wallet=-0.50..0", exit.OK, ""},
		{"get-transfer no -o table", exit.OK, "only if the balance of bob:yen is 0 JPY"},
		{"get-transfer yes -o table", exit.OK, "only if the balance of bob:wallet is from -0.50 EUR to 0.00 EUR"},
		{"get-transfer yes -o json", exit.OK, `"min":"-300","max":"-300"`},

		// Numbered accounts otherwise take a shorter path.
		{"transfer 1 2 1 --condition 1=11..", exit.Refused, ""},
		{"transfer 1 2 1 --condition 1=10.. --id lowest", exit.OK, ""},
		{"get-transfer lowest -o table", exit.OK, "only if the balance of 1 is at least 10"},

		{"hold ana:wallet bob:wallet 5 --until 2200-01-01 --id auth", exit.OK, ""},
		{"hold capture auth 1 --condition bob:wallet=..0.99 -o json", exit.Refused, "condition_failed"},
		{"hold capture auth 1 --condition bob:wallet=..1.00 --id highest", exit.OK, ""},
		{"get-transfer highest -o table", exit.OK, "only if the balance of bob:wallet is at most 1.00 EUR"},
		{"refund yes 0.50 --condition bob:wallet=1 -o json", exit.Refused, "condition_failed"},
		{"reverse yes --condition bob:wallet=1 -o json", exit.Refused, "condition_failed"},
		{"reverse yes --condition bob:wallet=2", exit.OK, ""},

		// These mistakes leave the id unused.
		{pay + "--id t --condition bob:wallet", exit.Usage, "invalid ACCOUNT=BALANCE value"},
		{pay + "--id t --condition bob:wallet=..", exit.Usage, "invalid ACCOUNT=BALANCE value"},
		{pay + "--id t --condition bob:wallet>=1", exit.Usage, "invalid ACCOUNT=BALANCE value"},
		{pay + "--id t --condition bob:yen=1.5", exit.Usage, "no decimal places"},
		{pay + "--id t --condition @fees=0", exit.Usage, "company account"},
		{pay + "--id t", exit.OK, ""},
		{"reverse --file paid.csv --condition bob:wallet=0", exit.Usage, "cannot be used with --file"},
	})
}
