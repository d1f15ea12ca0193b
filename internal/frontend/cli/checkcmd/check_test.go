package checkcmd_test

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// TestAccountsOnStdoutMoveTotalsToStderr checks that stdout has only the accounts, so that it can
// be imported.
func TestAccountsOnStdoutMoveTotalsToStderr(t *testing.T) {
	code, out, errs := clitest.Run(clitest.StaysOpen{Backend: clitest.NewBank(t)}, "", nil, "audit", "--accounts", "-", "-o", "csv")
	require.Equal(t, exit.OK, code, errs)
	require.True(t, strings.HasPrefix(out, "name,currency,"), out)
	require.NotContains(t, out, "cluster,")
	require.Contains(t, errs, "cluster,currency,")
}

type failingClosing struct{ clitest.StaysOpen }

func (failingClosing) Closing(_ context.Context, _ uint32, each func([]client.AccountInfo) error) error {
	return cmp.Or(each([]client.AccountInfo{{Account: "1"}}), error(&client.Error{Code: client.CodeUnavailable, Message: "it broke off"}))
}

// TestFailedAccountExportLeavesNoFile guards against a partial file, which could be imported as if
// it were complete.
func TestFailedAccountExportLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	code, _, errs := clitest.Run(failingClosing{clitest.StaysOpen{Backend: clitest.NewBank(t)}}, "", nil, "audit", "--accounts", filepath.Join(dir, "book.csv"))
	left, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Equal(t, exit.Unavailable, code, errs)
	require.Empty(t, left)
}

func TestAuditCountsAccountsByCurrency(t *testing.T) {
	c := clitest.NewBank(t)
	for _, name := range []string{"ann:eur", "bob:eur", "ann:usd"} {
		clitest.MustRun(t, c, "account", "open", name, "--currency", strings.ToUpper(name[4:]))
	}
	out := clitest.MustRun(t, c, "audit", "-o", "csv")
	for _, want := range []string{"\nall,,2000,", "\nall,EUR,2,", "\nall,USD,1,"} {
		if !strings.Contains(out, want) {
			t.Errorf("want %q:\n%s", want, out)
		}
	}
}

// TestHealthyCheckOmitsTheExpectedTotal guards against output such as "total 9,975 expected
// 10,000", which looks like a loss.
func TestHealthyCheckOmitsTheExpectedTotal(t *testing.T) {
	for _, line := range []string{"check conservation", "audit"} {
		_, out, _ := clitest.Run(clitest.NewMemBank(t), "", nil, append(strings.Fields(line), "-o", "table")...)
		require.NotContains(t, out, "expected", line)
		require.Contains(t, out, "none lost, none added", line)
		require.Contains(t, out, " OK\n", line)
	}
}
