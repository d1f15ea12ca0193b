package filecmd_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestOneAccountFileServesEveryStepOfAMigration(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	file := b.File("name,currency,credit_line,state,max_balance\nana:main,EUR,100,frozen,500\nana:old,EUR,0,closed,\nana:savings,EUR,0,open,5\n")
	command := "account import " + file + " --strict --fail-on-warning --columns balance="
	b.Want(exit.OK, command+",ignore=state,ignore=max_balance")
	b.Want(exit.OK, "transfer ana:main ana:old 20")
	b.Want(exit.OK, "transfer ana:old ana:savings 20")

	b.Want(exit.OK, command+",ignore=max_balance")
	require.Equal(t, client.AccountFrozen, importedAccount(b, "ana:main").State)
	require.Equal(t, "10000", importedAccount(b, "ana:main").CreditLine.String())
	require.Equal(t, client.AccountClosed, importedAccount(b, "ana:old").State)

	// The whole file passes once every maximum is set. Its own header leaves no doubt about the unit.
	b.Want(exit.OK, "account set ana:main --max-balance 500")
	b.Want(exit.Refused, command, "account set ana:savings")
	b.Want(exit.OK, "account set ana:savings --max-balance 5")
	b.Want(exit.OK, command)
}
