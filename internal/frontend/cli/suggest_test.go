package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
)

func TestUnknownCommandsGetSuggestions(t *testing.T) {
	for line, want := range map[string]string{
		"pay":                "transfer FROM TO AMOUNT",
		"pay a b 5 --id one": "transfer FROM TO AMOUNT",
		"Deposit a 5":        `transfer "@world" ACCOUNT AMOUNT`,
		"statement a":        "history ACCOUNT",
		"PrintBalance 40":    "balance ID",
		"printdatastore":     "datastore [N|C1]",
		"Kill 1":             "demo, and then in its shell: Kill N|C1",
		"serve":              "start, or raftbank client --serve",
		"trial-balance":      "books trial-balance",
		"import":             "file-transfer FILE, or raftbank account import",
	} {
		code, _, errs := runWithoutBank(strings.Fields(line)...)
		require.Equal(t, exit.Usage, code, "%s: %s", line, errs)
		require.True(t, strings.HasSuffix(errs, "Did you mean: raftbank "+want+"\n"), "%s: want %q in %s", line, want, errs)
	}

	// Every suggestion is a valid command.
	for _, s := range app.Synonyms {
		cmd, rest, err := fullTree().Find(strings.Fields(s.Command))
		cmd.InitDefaultHelpFlag()
		require.NoError(t, err, s.Command)
		require.True(t, cmd.HasParent(), s.Command)
		require.NoError(t, cmd.ParseFlags(rest), s.Command)
	}
}
