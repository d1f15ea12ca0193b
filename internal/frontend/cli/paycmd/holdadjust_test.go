package paycmd_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

func TestHoldCommandsReportTheAppliedAmounts(t *testing.T) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.Level)
	c, err := clitest.Open(t.Context(), clienthook.Hook{Topology: served.Topology, HoldWait: time.Minute}, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	for _, step := range []struct {
		line string
		code int
		text string
	}{
		{"hold adjust a --decrease 4 --id less", exit.Unavailable, "retry with the same id"},
		{"hold 1 1002 50 --up-to --id a --for 29000d -o csv", exit.OK, ",1,1002,10,"},
		{"hold 1 1002 5 --id b --for 29000d", exit.Refused, "insufficient"},
		{"hold show b -o table", exit.Refused, "declined: insufficient funds"},
		{"hold show b", exit.Refused, "hold b was declined, so nothing was held"},
		{"hold cancel a --from 1001", exit.Refused, "not by a hold of account 1001"},
		{"hold adjust a --increase 1 --decrease 1", exit.Usage, "exactly one"},
		{"hold adjust a --increase 1", exit.Refused, "insufficient"},
		{"hold adjust a --increase 1 --force -o table", exit.OK, "INCREASED"},
		{"hold adjust a --decrease 40 --id less -o csv", exit.OK, ",1,1002,11,"},
		{"hold 1 1002 50 --up-to --id a --for 29000d -o table", exit.OK, "of the requested 50"},
		{"hold show a -o table", exit.OK, "decreased by 11 (less)"},
		{"get-transfer less", exit.Refused, "is an adjustment"},
		{"resolve less -o csv", exit.OK, ",1,1002,11,"},
		{"hold cancel 1002 5 --for 1h", exit.Refused, "no account cancel"},
		{"hold adjust 1002 5 --for=1h", exit.Refused, "no account adjust"},
		{"hold cancel c", exit.Usage, "--from is required"},
		{"hold cancel c --from 1", exit.OK, "cancelled"},
		{"hold show c", exit.Refused, "hold c was cancelled"},
		{"hold 1 1002 5 --id c --for 29000d", exit.Refused, "cancelled"},
	} {
		if code, text := clitest.RunLine(t, c, step.line); code != step.code || !strings.Contains(text, step.text) {
			t.Errorf("%s: exit %d, want %d and %q in:\n%s", step.line, code, step.code, step.text, text)
		}
	}
}

func TestHoldWithoutStoredAccountsShowsNoZeros(t *testing.T) {
	c := clitest.NewBank(t)
	clitest.RunSteps(t, c, []clitest.Step{
		{"hold 1 bne:eur 5 --for 29000d --id typo", exit.Refused, "there is no account bne:eur"},
		{"hold cancel early --from 1", exit.OK, "cancelled"},
		{"hold show typo -o csv", exit.Refused, ",,0,0,0,,declined,"},
	})
	for id, want := range map[string]string{"typo": "declined: no account", "early": "cancelled"} {
		code, text := clitest.RunLine(t, c, "hold show -o table "+id)
		require.Equal(t, exit.Refused, code, id)
		require.Contains(t, text, want)
		require.Contains(t, text, "the bank has not stored its accounts or its amount")
		require.NotContains(t, text, "captured")
		require.NotContains(t, text, "until")
	}
}

func TestListsDistinguishHeldMoneyFromPaidMoney(t *testing.T) {
	c := clitest.ClientOf(t, clitest.SearchableBank(t))
	clitest.RunSteps(t, c, []clitest.Step{
		{"hold 1 2 50 --up-to --id a --for 29000d", exit.OK, ""},
		{"hold adjust a --decrease 4", exit.OK, ""},
		{"hold adjust a --increase 3", exit.OK, ""},
		{"hold list 1 -o csv", exit.OK, ",50,10"},
		{"hold capture a 2 2 --from 1 --force --release-rest", exit.OK, ""},
		{"events --types hold_ended -o csv", exit.OK, "hold_ended,1,2,9,,released,"},
		{"events --types hold_ended -o csv", exit.OK, ",2,7,50"},
		{"events --types hold_ended -o table", exit.OK, "released, 7 freed"},

		// No amount is between the payee and the balance.
		{"history 1 -o table", exit.OK, " 2 10 held 10 "},
		{"history 1 -o table", exit.OK, " 2 10 hold decreased by 4 "},
		{"history 1 -o table", exit.OK, " 2 10 hold increased by 3 "},
		{"history 1 -o table", exit.OK, " 2 -2 8 forced "},
		{"history 1 -o table", exit.OK, " 2 8 hold lowered by 2"},
		{"history 1 -o table", exit.OK, " 2 8 hold ended, 7 freed "},

		{"hold 1 2 5 --id b --for 29000d", exit.OK, ""},
		{"hold capture b 9 2 --from 1 --force --id clearing", exit.OK, ""},
		{"hold show b -o table", exit.OK, "capture of 9, forced (clearing) captured counts only"},
	})
}
