package paycmd_test

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestCommandsPayOnlyIfTheirConditionsHold(t *testing.T) {
	c := clitest.BooksBank(t)
	const pay = "transfer ana:wallet bob:wallet 1 "
	const forms = "; use ACCOUNT=BALANCE or ACCOUNT=MIN..MAX"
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

		// Opening a misspelled account would defeat the condition, so that is not advised.
		{pay + "--id typo --condition bob:walet=0 -o table", exit.Refused,
			"a condition names account bob:walet, which does not exist. Correct the condition; another attempt needs a new --id"},
		{pay + "--id yes --condition bob:walet=0", exit.Refused, "the same accounts, amount, conditions,"},

		// These mistakes leave the id unused.
		{pay + "--id t --condition bob:wallet", exit.Usage, "the balance is missing" + forms},
		{pay + "--id t --condition bob:wallet=..", exit.Usage, "the balance is missing" + forms},
		{pay + "--id t --condition =1", exit.Usage, "the account is missing" + forms},
		{pay + "--id t --condition bob:wallet>=1", exit.Usage, "leave out the other end of a range" + forms},
		{pay + "--id t --condition bob:wallet<1", exit.Usage, "leave out the other end of a range" + forms},
		{pay + "--id t --condition bob:wallet=50-200", exit.Usage, `a range needs ".." between its ends` + forms},
		{pay + "--id t --condition 'bob:wallet=-5.00 EUR'", exit.Usage, "without a currency or other text" + forms},
		{pay + "--id t --condition bob:wallet=0..1,000", exit.Usage, `"1,000" is not a number such as -1200.50` + forms},
		{pay + "--id t --condition bob:yen=1.5", exit.Usage, `--condition: invalid amount "1.5": JPY has no decimal places`},
		{pay + "--id t --condition @fees=0", exit.Usage, "company account"},
		{pay + "--id t", exit.OK, ""},
		{"reverse --file paid.csv --condition bob:wallet=0", exit.Usage, "cannot be used with --file"},
	})
}

func TestInvalidAmountsNameTheirCause(t *testing.T) {
	const pay = "transfer ana:wallet bob:wallet "
	clitest.RunSteps(t, clitest.BooksBank(t), []clitest.Step{
		{pay + "'1.00 EUR'", exit.Usage, "without a currency"},
		{pay + "1EUR", exit.Usage, "without a currency"},
		{pay + "€1.00", exit.Usage, "without a currency"},
		{pay + "1.5e10", exit.Usage, "must be a positive number"},
		{pay + "1.", exit.Usage, "must be a positive number"},
		{pay + "1.005", exit.Usage, "EUR has 2 decimal places"},
	})
}
