package cli_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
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
		code, _, errs := clitest.Run(nil, "", nil, strings.Fields(line)...)
		require.Equal(t, exit.Usage, code, line)
		require.Equal(t, want, strings.Contains(errs, "PowerShell"), "%s: %s", line, errs)
	}
}
