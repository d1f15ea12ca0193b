package runcmd_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/cli/runcmd"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/cmdline"
	"raftbank/lab/fixtures/clitest"
)

const addUnchanged = "if this file has never run, add --unchanged"

// In these tests C1 has no majority, and the files use C2 and C3 unless they say otherwise.
func TestFileDuringAnOutage(t *testing.T) {
	const plain, withIDs = "1001,2001,1\n", "id,from,to,amount\na,1001,2001,1\n"
	for name, c := range map[string]struct {
		file, currency string
		demo           bool
		code           int
		says, omits    string
	}{
		"the demo sends it":         {file: plain, demo: true, code: exit.OK, says: "earlier runs cannot be looked up", omits: addUnchanged},
		"ids need every cluster":    {file: withIDs, demo: true, code: exit.Unavailable, says: "Restart C1", omits: addUnchanged},
		"another shell has a hint":  {file: plain, code: exit.Unavailable, says: addUnchanged, omits: "warning"},
		"no such hint for ids":      {file: withIDs, code: exit.Unavailable, says: "restart them first", omits: addUnchanged},
		"no such hint for currency": {file: plain, currency: "JPY", code: exit.Unavailable, says: "restart them first", omits: addUnchanged},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a, _, notes := scriptShell(t, "FileTransfer "+cmdline.Word(clitest.NewFile(t, "new.csv", c.file)), clitest.Minority)
				if c.demo {
					a.Faults = &fakeFaults{}
				}
				if c.currency != "" {
					topology := *a.Topology
					topology.Currency, _ = shard.ParseCurrency(c.currency)
					a.Topology = &topology
				}

				code := runcmd.RunShell(t.Context(), a, true)

				require.Equal(t, c.code, code, notes)
				require.Contains(t, notes.String(), c.says)
				require.NotContains(t, notes.String(), c.omits)
			})
		})
	}
}

func TestCommandDoesNotSuggestUnchangedWithoutABatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := clitest.NewMemBank(t, clitest.Minority)

		code, _, errs := clitest.Run(b, "", nil, "file-transfer", clitest.NewFile(t, "new.csv", "1001,2001,1\n"))

		require.Equal(t, exit.Unavailable, code)
		require.NotContains(t, errs, "--unchanged")
	})
}

func TestUnappliedLinesAreListedButNotRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := clitest.NewFile(t, "new.csv", "1001,1,1\n1002,2002,99\n1003,2003,1\n2,3,1\n")
		rejected := filepath.Join(t.TempDir(), "rejected.csv")
		a, out, _ := scriptShell(t, "FileTransfer "+cmdline.Word(file)+" --unchanged --rejected "+cmdline.Word(rejected), clitest.Minority)
		a.Format = output.JSON

		require.Equal(t, exit.Unavailable, runcmd.RunShell(t.Context(), a, true))

		var v report.FileTransfer
		require.NoError(t, json.Unmarshal(out.Bytes(), &v))
		require.Equal(t, []string{
			file + ":1: 1001 -> 1: 1: not applied: no answer from C1",
			file + ":4: 2 -> 3: 1: not applied: no answer from C1",
		}, v.Unfinished)
		require.Len(t, v.Refused, 1)
		written, err := os.ReadFile(rejected)
		require.NoError(t, err)
		require.Contains(t, string(written), "1002,2002,99")
		require.NotContains(t, string(written), "1001,1,1")
	})
}

func TestUncheckedRerunBlamesNoConcurrentRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		line := "FileTransfer " + cmdline.Word(clitest.NewFile(t, "new.csv", "1001,2001,1\n")) + " --unchanged\n"
		a, _, notes := scriptShell(t, line+line, clitest.Minority)

		require.Equal(t, exit.OK, runcmd.RunShell(t.Context(), a, true))

		require.Contains(t, notes.String(), "nothing new: 1 committed and 0 refused by earlier runs")
		require.NotContains(t, notes.String(), "at the same time")
	})
}
