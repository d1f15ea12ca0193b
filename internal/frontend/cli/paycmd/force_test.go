package paycmd_test

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestForcedCommandsPayFromAFrozenWallet(t *testing.T) {
	c := clitest.BooksBank(t)
	clitest.RunSteps(t, c, []clitest.Step{
		{"account set ana:wallet --state frozen", exit.OK, ""},
		{"hold ana:wallet bob:wallet 2000 --until 2200-01-01 --id auth --force -o json", exit.OK, `"forced":true`},
		{"hold capture auth 30 --force", exit.Usage, "requires --from"},
		{"hold capture auth 30 bob:wallet + ana:wallet @fees 1 --from ana:wallet --force --id clearing -o table", exit.OK, "forced"},
		{"history ana:wallet -o table", exit.OK, "hold lowered"},
		{"refund clearing all --force -o json", exit.OK, `"forced":true`},
		{"transfer ana:wallet bob:wallet 5000 --force -o table", exit.OK, "forced"},
		{"books journal -o table", exit.OK, "forced"},
		{"books trial-balance", exit.OK, ""},
		{"audit", exit.OK, ""},
	})
}
