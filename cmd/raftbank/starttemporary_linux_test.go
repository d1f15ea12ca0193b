package main

import (
	"bufio"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// temporary is a running raftbank start --temporary.
type temporary struct {
	URL, Servers, Config string

	cmd    *exec.Cmd
	stdout *bufio.Reader // after the first line
}

// programIn returns a command whose working and temporary directory is dir. Its environment has
// settings of another bank, which a temporary one must ignore.
func programIn(dir string, args ...string) *exec.Cmd {
	cmd := exec.Command(os.Args[0], args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), asProgram+"=1", "TMPDIR="+dir,
		"RAFTBANK_CONFIG=none.toml", "RAFTBANK_DATA_DIR=data", "RAFTBANK_PORT=0", "RAFTBANK_OUTPUT=plain")
	return cmd
}

func startTemporary(t *testing.T, dir string, flags ...string) *temporary {
	t.Helper()
	b := &temporary{cmd: programIn(dir, append([]string{"start", "--temporary"}, flags...)...)}
	b.cmd.Env, b.cmd.Stderr = append(b.cmd.Env, "RAFTBANK_TOKEN=other"), t.Output()
	out, err := b.cmd.StdoutPipe()
	if err == nil {
		err = b.cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	late := time.AfterFunc(wait, func() { _ = b.cmd.Process.Kill() })
	t.Cleanup(func() { late.Stop(); _ = b.cmd.Process.Kill(); _ = b.cmd.Wait() })
	b.stdout = bufio.NewReader(out)
	line, _ := b.stdout.ReadBytes('\n')
	if err := json.Unmarshal(line, b); err != nil {
		t.Fatalf("%q: %v", line, err)
	}
	return b
}

// get returns the body of a response.
func (b *temporary) get(t *testing.T, path string) string {
	t.Helper()
	r, err := http.Get(b.URL + path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Body.Close() }()
	text, err := io.ReadAll(r.Body)
	if err != nil || r.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: %d %s, %v", path, r.StatusCode, text, err)
	}
	return string(text)
}

func TestTemporaryBankIsReachable(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := startTemporary(t, dir)
	c, err := client.OpenWith(t.Context(), b.Servers, client.Options{Deadline: wait})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if _, err := c.Transfer(t.Context(), client.Transfer{From: 1, To: 3000, Amount: client.Units(3)}); err != nil {
		t.Fatal(err)
	}
	if out, err := programIn(dir, "transfer", "1001", "3000", "4", "--config", b.Config).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got := b.get(t, "/v1/accounts/3000"); !strings.Contains(got, `"balance":"17"`) {
		t.Errorf("want a balance of 17: %s", got)
	}
	b.get(t, "/console")

	other := startTemporary(t, dir, "--empty", "--clusters", "1", "-o", "json")
	if got := other.get(t, "/v1/accounts"); !strings.Contains(got, `"accounts":[]`) || strings.Contains(other.Servers, ",") {
		t.Errorf("want one server and no accounts: %s, %s", other.Servers, got)
	}
}

func TestEmptyTemporaryBankHasThreeClusters(t *testing.T) {
	t.Parallel()
	b := startTemporary(t, t.TempDir(), "--empty")
	require.Len(t, strings.Split(b.Servers, ","), 3)
}

func TestTemporaryBankLeavesNothing(t *testing.T) {
	t.Parallel()
	for _, s := range []syscall.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP} {
		if s == syscall.SIGHUP && signal.Ignored(s) {
			continue // under nohup, the program ignores it too
		}
		dir := t.TempDir()
		b := startTemporary(t, dir)
		require.NoError(t, b.cmd.Process.Signal(s))

		// The bank ends cleanly, prints nothing more, and removes its files.
		more, _ := io.ReadAll(b.stdout)
		err := b.cmd.Wait()
		files, _ := os.ReadDir(dir)
		require.NoError(t, err, "after %s", s)
		require.Empty(t, more, "after %s", s)
		require.Empty(t, files, "after %s", s)
	}
}

func TestTemporaryBankRefusesFlags(t *testing.T) {
	t.Parallel()
	for flag, want := range map[string]string{
		"--data-dir=data":    "--data-dir cannot be used with --temporary",
		"--port=8080":        "--port cannot be used with --temporary",
		"--config=bank.toml": "--config cannot be used with --temporary",
		"--output=csv":       "--temporary prints only JSON",
		"--clusters=0":       "--clusters must be between 1 and 16",
		"--log-level=loud":   "--log-level must be",

		"--decimals=USD":                    `--decimals: invalid KEY=NUMBER value "USD"`,
		"--decimals=USD=19":                 "--decimals: USD has 19 decimal places: must be between 0 and 18",
		"--decimals=USD=-1":                 "must be between 0 and 18",
		"--decimals=usd=9":                  "must consist of capital letters",
		"--decimals==9":                     "the code is empty",
		"--decimals=USD=9,USD=2":            "--decimals: USD is given with both 9 and 2 decimal places",
		"--decimals=USD=0 --decimals=USD=2": "USD is given with both 0 and 2 decimal places",
	} {
		cmd := programIn(t.TempDir(), strings.Fields("start --temporary "+flag)...)
		late := time.AfterFunc(wait, func() { _ = cmd.Process.Kill() })
		out, err := cmd.CombinedOutput()
		late.Stop()
		if cmd.ProcessState.ExitCode() != 2 || !strings.Contains(string(out), want) {
			t.Errorf("%s: %v: %s; want exit code 2 and %q", flag, err, out, want)
		}
	}
}
