package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
)

func TestUnknownCommandsGetSuggestions(t *testing.T) {
	for line, want := range map[string]string{
		"pay":                "transfer FROM TO AMOUNT",
		"pay a b 5 --id one": "transfer FROM TO AMOUNT",
		"Deposit a 5":        `transfer "@world" ACCOUNT AMOUNT`,
		"statement a":        "history ACCOUNT",
		"serve":              "start, or raftbank client --serve",
		"trial-balance":      "books trial-balance",
		"import":             "file-transfer FILE, or raftbank account import",
	} {
		code, _, errs := runWithoutBank(strings.Fields(line)...)
		require.Equal(t, exit.Usage, code, "%s: %s", line, errs)
		require.True(t, strings.HasSuffix(errs, "Did you mean: raftbank "+want+"\n"), "%s: want %q in %s", line, want, errs)
	}

	// Every suggestion is a valid command.
	for _, s := range synonyms {
		cmd, rest, err := fullTree().Find(strings.Fields(s.command))
		cmd.InitDefaultHelpFlag()
		require.NoError(t, err, s.command)
		require.True(t, cmd.HasParent(), s.command)
		require.NoError(t, cmd.ParseFlags(rest), s.command)
	}
}

func TestHelpStartsWithAnExampleThatWorks(t *testing.T) {
	_, page, _ := runFake(nil, "", nil, "--help")
	lines := strings.Split(strings.Split(page, "\n\n")[1], "\n")
	if !strings.HasPrefix(lines[0], "  raftbank start") {
		t.Fatalf("no example in\n%s", page)
	}
	b := reversalBank{t, newBank(t)}
	for _, line := range lines[2:] { // the second line is a comment
		b.want(exit.OK, strings.TrimPrefix(line, "  raftbank "))
	}
	b.has(map[string]string{"ana:eur": "5000"})
}

func TestInitSaysWhatItsClustersCost(t *testing.T) {
	for flags, want := range map[string]bool{"": true, "--clusters 3": false, "--clusters 1": false, "-q": false, "-o json": false} {
		args := append([]string{"init", "--hosts", "127.0.0.1", "--out", t.TempDir()}, strings.Fields(flags)...)
		code, out, errs := runFake(nil, "", nil, args...)

		// The note about the clusters appears only on stderr.
		require.Equal(t, exit.OK, code, "init %s: %s", flags, errs)
		require.Equal(t, want, strings.Contains(errs, "3 clusters (the default)"), "init %s", flags)
		require.NotContains(t, out, "slower", "init %s", flags)
	}
}
