package filecmd_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// importedAccount returns an account as it is now.
func importedAccount(b clitest.Teller, name string) client.AccountBalance {
	b.Helper()
	found, err := b.Bank.FindAll(b.Context(), name)
	require.NoError(b.T, err)
	now, err := b.Bank.Balance(b.Context(), found[0])
	require.NoError(b.T, err)
	return now
}

func TestImportCombinesEveryPairOfStates(t *testing.T) {
	const (
		open, frozen, closed = client.AccountOpen, client.AccountFrozen, client.AccountClosed
		noDebits, noCredits  = client.AccountNoDebits, client.AccountNoCredits
	)
	type outcome struct {
		state        client.AccountState
		code, strict int // without and with --fail-on-warning
	}
	is := func(s client.AccountState) outcome { return outcome{s, exit.OK, exit.OK} }
	warned := outcome{frozen, exit.OK, exit.Usage}
	refused := outcome{closed, exit.Refused, exit.Refused}
	inFile := []client.AccountState{open, noDebits, noCredits, frozen, closed}
	bank := clitest.NewMemBank(t)
	for inBank, outcomes := range map[client.AccountState][]outcome{
		open:      {is(open), is(noDebits), is(noCredits), is(frozen), is(closed)},
		noDebits:  {is(noDebits), is(noDebits), warned, is(frozen), is(closed)},
		noCredits: {is(noCredits), warned, is(noCredits), is(frozen), is(closed)},
		frozen:    {is(frozen), warned, warned, is(frozen), is(closed)},
		closed:    {is(closed), refused, refused, refused, is(closed)},
	} {
		for i, want := range outcomes {
			name := fmt.Sprintf("%s-%s:eur", inBank, inFile[i])
			t.Run(name, func(t *testing.T) {
				b := clitest.Teller{T: t, Bank: bank}
				b.Open(name)
				b.Want(exit.OK, fmt.Sprintf("account set %s --state %s", name, inBank))
				command := "account import " + b.File(fmt.Sprintf("name,currency,balance,state\n%s,EUR,0,%s\n", name, inFile[i]))

				// A dry run has the verdict of the real run, and changes nothing.
				b.Want(want.code, command+" --dry-run")
				b.Want(want.strict, command+" --dry-run --fail-on-warning")
				require.Equal(t, inBank, importedAccount(b, name).State)

				for range 2 {
					b.Want(want.code, command)
					require.Equal(t, want.state, importedAccount(b, name).State)
				}
			})
		}
	}
}

func TestRepeatedImportKeepsALaterFreeze(t *testing.T) {
	for name, line := range map[string]string{"leaver:eur": "leaver:eur,EUR,50.00,no_credits", "7": "7,,50,no_credits"} {
		b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
		command := "account import " + b.File("name,currency,balance,state\n"+line+"\n")
		b.Want(exit.OK, command+" --fail-on-warning")
		b.Want(exit.OK, "account set "+name+" --state frozen")

		b.Want(exit.Usage, command+" --fail-on-warning", "lifts no block")
		b.Want(exit.OK, command+" -o json", `"code":"accounts"`)
		b.Want(exit.Refused, "transfer "+name+" @world 50 -o json", "no_debits")
	}
}

func TestImportOfAStateKeepsALaterCreditLine(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	command := "account import " + b.File("name,currency,balance,credit_line,state\nana:eur,EUR,0,500,no_credits\n")
	b.Want(exit.OK, command)
	b.Want(exit.OK, "account set ana:eur --credit-line 0")

	b.Want(exit.OK, command)
	require.Equal(t, "0", importedAccount(b, "ana:eur").CreditLine.String())
}

// withoutChanges is a bank that becomes unavailable before an import sets its states.
type withoutChanges struct{ app.Backend }

func (withoutChanges) ChangeAccount(context.Context, client.Account, client.Settings) error {
	return clitest.NoServer(1)
}

func TestInterruptedImportSetsItsStatesWhenRepeated(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	command := "account import --fail-on-warning " + b.File("name,currency,balance,state\nana:eur,EUR,5,no_credits\nben:eur,EUR,0,closed\n7,,0,closed\n")
	clitest.Teller{T: t, Bank: withoutChanges{b.Bank}}.Want(exit.Unavailable, command)

	b.Want(exit.OK, command)
	require.Equal(t, "500", importedAccount(b, "ana:eur").Balance)
	require.Equal(t, client.AccountNoCredits, importedAccount(b, "ana:eur").State)
	require.Equal(t, client.AccountClosed, importedAccount(b, "ben:eur").State)
	require.Equal(t, client.AccountClosed, importedAccount(b, "7").State)
}

func TestImportClosesNoAccountIfOneIsNotEmpty(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.NewMemBank(t)}
	file := b.File("name,currency,credit_line,state\nempty:eur,EUR,0,closed\nana:rich,EUR,0,closed\nana:owes,EUR,9,closed\nheld:eur,EUR,9,closed\n")
	command := "account import " + file + " --strict --fail-on-warning --columns balance="
	b.Want(exit.OK, command+",state=,ignore=state")
	b.Want(exit.OK, "transfer ana:owes ana:rich 5")
	b.Want(exit.OK, "hold held:eur ana:rich 2 --until 2026-05-10")

	for _, flag := range []string{" --dry-run", ""} {
		b.Want(exit.Refused, command+flag, "would refuse 3 lines", "balance of 5.00 EUR", "balance of -5.00 EUR", "holds of 2.00 EUR")
	}
	require.Equal(t, client.AccountOpen, importedAccount(b, "empty:eur").State)
}
