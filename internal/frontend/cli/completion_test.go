package cli_test

import (
	"context"
	"io"
	"runtime"
	"strings"
	"testing"
	"weak"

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
