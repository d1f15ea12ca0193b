package runcmd_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/process"
)

func TestWebhookResumesFromAnotherDirectory(t *testing.T) {
	b := clitest.NewBank(t)
	events := make(chan string, 10)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		events <- string(body)
	}))
	defer receiver.Close()
	file := clitest.NewFile(t, "webhooks.toml",
		fmt.Sprintf("[[endpoint]]\nname = 'shop'\nurl = '%s'\nsecret = 'whsec_%s'\n", receiver.URL, strings.Repeat("QUFB", 10)))
	start := func(dir string) (stop func()) {
		t.Chdir(dir)
		a := app.New(strings.NewReader(""), io.Discard, io.Discard)
		a.Getenv = func(string) string { return "" }
		a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) { return clitest.StaysOpen{Backend: b}, nil }
		ctx, cancel := context.WithCancel(t.Context())
		code := make(chan int, 1)
		go func() { code <- cli.Run(ctx, a, []string{"webhook", file}) }()
		return func() {
			cancel()
			require.Equal(t, exit.OK, <-code)
		}
	}

	// The first sender runs in the file's directory until it has a position.
	stop := start(filepath.Dir(file))
	_, err := process.Await(time.Minute, "a position", func() (bool, string) {
		saved, _ := filepath.Glob("raftbank-webhook/*.position")
		return saved != nil, ""
	})
	require.NoError(t, err)
	stop()

	// The next one runs elsewhere, and sends the payment that was made in between.
	clitest.MustRun(t, b, "transfer", "1", "2", "3", "--id", "in-between")
	stop = start(t.TempDir())
	defer stop()
	select {
	case event := <-events:
		require.Contains(t, event, "in-between")
	case <-time.After(20 * time.Second):
		t.Fatal("the payment was skipped")
	}
}
