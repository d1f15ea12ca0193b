package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/wrap"
)

func TestUsageErrorsMentionPowerShell(t *testing.T) {
	for line, want := range map[string]bool{
		// These remain when PowerShell has dropped a name.
		"transfer ana:eur 50.00":                         true,
		"transfer ana:eur 10.00 + ana:usd 11.00":         true,
		"hold ana:eur 5.00 --for 7d":                     true,
		"hold capture h1 62.00 + hotel:eur 1.30":         true,
		"account open --type liability":                  true,
		"balance":                                        true,
		"find --account":                                 true,
		"token create kim --pays-from --rights transfer": true,
		// These have another cause.
		"transfer @world ana:eur": false,
		"resolve":                 false,
		"find --limit":            false,
	} {
		code, _, errs := runFake(nil, "", nil, strings.Fields(line)...)
		require.Equal(t, exit.Usage, code, line)
		require.Equal(t, want, strings.Contains(errs, "PowerShell"), "%s: %s", line, errs)
	}
}

// Each shell continues a line in its own way, and cmd.exe has neither comments nor single quotes.
func TestHelpExamplesSuitEveryShell(t *testing.T) {
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		for line := range strings.Lines(cmd.Example) {
			if strings.Contains(line, "raftbank ") {
				require.LessOrEqual(t, len(strings.TrimRight(line, "\n")), wrap.Width, line)
				require.NotRegexp(t, `[#']`, line)
			}
		}
		for _, c := range cmd.Commands() {
			visit(c)
		}
	}
	visit(fullTree())
}
