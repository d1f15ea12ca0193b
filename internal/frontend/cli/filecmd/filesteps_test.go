package filecmd_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestCourseFileSaysThatBalancesCarryOver(t *testing.T) {
	const (
		note    = "balances carry over"
		oneSet  = "Set Number,Transactions,Live Nodes\n1,\"(1, 2, 1)\",\"[n1, n2, n3]\"\n,\"(3, 4, 1)\",\n"
		twoSets = oneSet + "2,\"(1, 2, 1)\",\"[n1, n2, n3]\"\n,(1),\n"
	)
	c := clitest.StaysOpen{Backend: clitest.NewBank(t)}
	for name, x := range map[string]struct {
		file, flags string
		notes       int
	}{
		"two sets":          {twoSets, "", 1},
		"three sets":        {twoSets + "3,\"(5, 6, 1)\",\n", "", 1},
		"a dry run":         {twoSets, "--dry-run", 1},
		"it is no warning":  {oneSet + "2,\"(7, 8, 1)\",\n", "--fail-on-warning", 1},
		"one set":           {oneSet, "", 0},
		"one repeated set":  {oneSet + "1,\"(5, 6, 1)\",\n", "", 0},
		"not a course file": {"1,2,1\n3,4,1\n", "", 0},
		"quiet":             {twoSets, "-q", 0},
		"JSON":              {twoSets, "-o json", 0},
	} {
		t.Run(name, func(t *testing.T) {
			args := append([]string{"file-transfer", clitest.NewFile(t, "sets.csv", x.file), "--again", "--fail-on-abort=false"}, strings.Fields(x.flags)...)
			code, out, errs := clitest.Run(c, "", nil, args...)

			// The note goes to standard error only, and does not change the exit code.
			require.Equal(t, exit.OK, code, errs)
			require.Equal(t, x.notes, strings.Count(errs, note), errs)
			require.NotContains(t, out, note)
		})
	}
}
