package cli_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// runWithVariable runs a command line with one variable, NAME=VALUE, and returns its stderr.
func runWithVariable(bank app.Backend, variable, line string) (code int, errs string) {
	name, value, _ := strings.Cut(variable, "=")
	code, _, errs = clitest.Run(clitest.StaysOpen{Backend: bank}, "", map[string]string{name: value}, strings.Fields(line)...)
	return code, errs
}

func TestOneTimeFlagsRefuseTheirVariables(t *testing.T) {
	bank := clitest.BooksBank(t)
	const pay = "transfer ana:wallet bob:wallet 1"
	before := clitest.MustRun(t, bank, "events")

	// Each refusal names the variable, and the flag that replaces it.
	for _, c := range []struct{ variable, line, flag string }{
		{"RAFTBANK_ID=same", pay, "--id=same"},
		{"RAFTBANK_ID=same", "hold ana:wallet bob:wallet 1 --for 1h", "--id=same"},
		{"RAFTBANK_OVERDRAW=true", pay, "--overdraw=true"},
		{"RAFTBANK_FORCE=1", pay, "--force=1"},
		{"RAFTBANK_EFFECTIVE_DATE=2025-01-01", pay, "--effective-date=2025-01-01"},
		{"RAFTBANK_BATCH=may", "file-transfer none.csv", "--batch=may"},
		{"RAFTBANK_AGAIN=true", "file-transfer none.csv", "--again=true"},
		{"RAFTBANK_FORCE=true", "replace 99", "--force=true"},
		{"RAFTBANK_YES=true", "grow C99", "--yes=true"},
		{"RAFTBANK_STATE=frozen", "account set ana:wallet --credit-line 5", "--state=frozen"},
		{"RAFTBANK_ACCOUNT=ana:wallet", "erase use", "--account=ana:wallet"},
	} {
		code, errs := runWithVariable(bank, c.variable, c.line)
		name, _, _ := strings.Cut(c.variable, "=")
		require.Equal(t, exit.Usage, code, "%+v: %s", c, errs)
		require.Contains(t, errs, "Unset "+name)
		require.Contains(t, errs, c.flag)
	}

	// None of them has paid.
	require.Equal(t, before, clitest.MustRun(t, bank, "events"))
}

func TestHarmlessVariablesAreNotRefused(t *testing.T) {
	bank := clitest.BooksBank(t)
	for _, c := range []struct{ name, variable, line, want string }{
		{"the flag overrides it", "RAFTBANK_ID=same", "transfer ana:wallet bob:wallet 1 --id=own", ""},
		{"it has the default", "RAFTBANK_OVERDRAW=0", "transfer ana:wallet bob:wallet 1", ""},
		{"the command lacks the flag", "RAFTBANK_ID=same", "balance ana:wallet", ""},
		{"it is a filter there", "RAFTBANK_STATE=open", "account list", ""},
		{"a standing term is announced", "RAFTBANK_REFERENCE=Till", "transfer ana:wallet bob:wallet 1 --quiet",
			"warning: --reference=\"Till\" comes from the environment variable RAFTBANK_REFERENCE\n"},
	} {
		code, errs := runWithVariable(bank, c.variable, c.line)
		require.Equal(t, exit.OK, code, "%s: %s", c.name, errs)
		require.Equal(t, c.want, errs, c.name)
	}
}
