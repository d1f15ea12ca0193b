package cli_test

import (
	"strings"
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestTermsFromTheEnvironmentAreAnnounced(t *testing.T) {
	c := clitest.BooksBank(t)
	env := map[string]string{"RAFTBANK_OVERDRAW": "true", "RAFTBANK_ID": "same", "RAFTBANK_FORCE": "true", "RAFTBANK_NO_COLOR": "true"}
	const id = "warning: --id=\"same\" comes from the environment variable RAFTBANK_ID\n"
	const overdraw = "warning: --overdraw=\"true\" comes from the environment variable RAFTBANK_OVERDRAW\n"
	for line, want := range map[string]string{
		"transfer ana:wallet bob:wallet 1 --quiet":                  id + overdraw,
		"reverse use --id back":                                     overdraw,
		"hold ana:wallet bob:wallet 1 --until 2200-01-01T00:00:00Z": id,
		"balance ana:wallet":                                        "",
	} {
		code, _, warnings := clitest.Run(clitest.StaysOpen{Backend: c}, "", env, strings.Fields(line)...)
		if code != exit.OK || warnings != want {
			t.Errorf("%s: exit %d with %q, want %q", line, code, warnings, want)
		}
	}
}
