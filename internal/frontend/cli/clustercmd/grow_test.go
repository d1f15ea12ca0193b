package clustercmd_test

import (
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// TestGrowUsage checks that usage errors are reported without contacting the bank. The test's
// client is nil.
func TestGrowUsage(t *testing.T) {
	for line, want := range map[string]string{
		"grow --hosts d,e,f":         "name the cluster to split",
		"grow --prepare":             "name the cluster to split",
		"grow first":                 `invalid cluster "first"`,
		"grow C0":                    `invalid cluster "C0"`,
		"grow C1 --into new":         `invalid cluster "new"`,
		"grow C1 --hosts=":           "--hosts is empty",
		"grow C1 --hosts d e f":      `too many arguments: unexpected "e f"`,
		"grow C1 --hosts d,e":        "names 2 machines",
		"grow C1 --cancel --prepare": "cannot be used together",
		"grow C1 --timeout -1s":      "must not be negative",
	} {
		if code, _, errs := clitest.Run(nil, "", nil, strings.Fields(line)...); code != exit.Usage || !strings.Contains(errs, want) {
			t.Errorf("%s: exit %d, %s; want %q", line, code, errs, want)
		}
	}
}

func TestGrowCompletesClusters(t *testing.T) {
	if _, out, _ := clitest.Run(nil, "", nil, "__complete", "grow", ""); !strings.HasPrefix(out, "C1\nC2\nC3\n:") {
		t.Errorf("completion offers %q; want C1, C2 and C3", out)
	}
}
