package cli_test

import (
	"context"
	"io"
	"runtime"
	"strings"
	"testing"
	"weak"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/lab/fixtures/clitest"
)

func TestCompletionWithoutDescriptions(t *testing.T) {
	_, out, _ := clitest.Run(nil, "", nil, "__completeNoDesc", "server", "--log-format", "")
	if want := "text\njson\n:4\n"; out != want {
		t.Errorf("got %q, want %q", out, want)
	}
}

// These tests run thousands of commands in one process. If each left its App behind, the garbage
// collector would take most of their time.
func TestFinishedCommandIsFreed(t *testing.T) {
	run := func() weak.Pointer[app.App] {
		a := app.New(strings.NewReader(""), io.Discard, io.Discard)
		a.Getenv = func(string) string { return "" }
		if code := cli.Run(context.Background(), a, []string{"version"}); code != 0 {
			t.Fatalf("exit code %d; want 0", code)
		}
		return weak.Make(a)
	}
	app := run()
	runtime.GC()
	if app.Value() != nil {
		t.Error("the App is still reachable after its command has ended")
	}
}

func TestCompletionOffersPathsExactlyWhereOneIsMeant(t *testing.T) {
	offersPaths := func(line string) bool {
		args := append(strings.Fields("__completeNoDesc "+line), "")
		_, out, _ := clitest.Run(nil, "", nil, args...)
		return strings.HasSuffix(out, ":0\n")
	}
	for _, line := range []string{
		"backup", "backup verify", "backup list", "backup prune", "backup keygen", "backup redact", "backup redact old",
		"restore", "repair", "webhook", "account import", "file-transfer", "restore old --to",
	} {
		require.True(t, offersPaths(line), line)
	}
	for _, line := range []string{"", "transfer", "transfer 1", "balance", "account", "status", "backup verify old"} {
		require.False(t, offersPaths(line), line)
	}
}
