package main

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/frontend/tempbank"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

func TestFiveShellCommandsOnATerminal(t *testing.T) {
	user, program, err := process.Terminal()
	if err != nil {
		t.Skip(err)
	}
	defer user.Close()
	defer program.Close()
	bank, err := tempbank.Start(t.Context(), tempbank.Options{Clusters: 2})
	if err != nil {
		t.Fatal(err)
	}
	defer bank.Close()
	dir := t.TempDir()
	for name, text := range map[string]string{"bank.toml": config.Format(bank.Topology), "pay.txt": "(2, 3, 4)\n(4, 5, 99)\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	ports, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), wait)
	defer cancel()
	cmd := exec.CommandContext(ctx, os.Args[0], "client", "--no-color", "--config", filepath.Join(dir, "bank.toml"), "--port", strconv.Itoa(ports[0]))
	cmd.Env = append(os.Environ(), asProgram+"=1", "HOME="+dir, "XDG_CACHE_HOME=", "TERM=xterm")
	process.OnTerminal(cmd, program)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_ = program.Close()
	screen := bufio.NewReader(user)
	prompt := regexp.MustCompile(`\n[^\n]*raftbank> $`)
	untilPrompt := func() (shown []byte) {
		for !prompt.Match(shown[max(0, len(shown)-100):]) {
			b, err := screen.ReadByte()
			if err != nil {
				t.Fatalf("%v after:\n%s", err, shown)
			}
			shown = append(shown, b)
		}
		return shown
	}
	untilPrompt()
	for _, x := range []struct{ line, want string }{
		{"Transfer 1 1001 3", `COMMITTED`},
		{"FileTransfer " + filepath.Join(dir, "pay.txt"), `1 committed`},
		{"Transfer 6 6 1", `itself`},
		{"PrintBalance 1001", `\b13\b`},
		{"PrintDatastore", `(?s)C1.*1001.*C2.*1001`},
		{"Performance", `(?s)p99.*intra +1 +1 +[\d.]+ ms.*cross +1 +0 +[\d.]+ ms.*not sent +0 +1.*` +
			`refused: 1 insufficient funds, 1 same account.*throughput: [\d,.]+ transfers per second \(3 answered`},
	} {
		_, _ = user.WriteString(x.line + "\r")
		if shown := untilPrompt(); !regexp.MustCompile(x.want).Match(shown) {
			t.Errorf("want %s in:\n%s", x.want, shown)
		}
	}

	// An interrupt at the prompt ends nothing, however often it comes.
	for range 10 {
		require.NoError(t, cmd.Process.Signal(os.Interrupt))
		_, _ = user.WriteString("help\r")
		untilPrompt()
	}
	_, _ = user.WriteString("exit\r")
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
}
