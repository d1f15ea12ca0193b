package cli_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/lab/fixtures/clitest"
)

// sharedClient is like StaysOpen, but keeps the methods that app.Backend lacks.
type sharedClient struct{ *client.Client }

func (sharedClient) Close() error { return nil }

func TestGetTransferStale(t *testing.T) {
	c := sharedClient{clitest.NewBank(t)}
	const id = "01J9ZQ6X3K4M8N2P5R7T9V1W3B"
	for _, test := range []struct {
		line string
		env  map[string]string
		code int
		want string
	}{
		{"transfer 1 2 3 --id " + id, nil, exit.OK, "committed"},
		{"get-transfer --stale " + id, nil, exit.OK, "cluster\tserver\tapplied\tbehind\tkind\tindex\tterm\ttime\tepoch\tfrom\tto\tamount\toutcome\treason\n" +
			"bank\t-\t-\t-\tintra\t-\t-\t-\t-\t1\t2\t3\tcommitted\t-\n"},
		{"get-transfer -o json " + id, map[string]string{"RAFTBANK_STALE": "true"}, exit.OK, `"strong":false`},
		{"get-transfer -o json --server 2 " + id, nil, exit.Refused, `"outcome":"not-found"`},
		{"get-transfer -o json --server 77 " + id, nil, exit.Usage, `"code":"usage"`},
	} {
		if code, out, errs := clitest.Run(c, "", test.env, strings.Fields(test.line)...); code != test.code || !strings.Contains(out, test.want) {
			t.Errorf("%s: exit %d\n%s%swant exit %d and %q", test.line, code, out, errs, test.code, test.want)
		}
	}
}

// TestOnErrorSkip: bad lines are left out, and fixing one later pays that line alone.
func TestOnErrorSkip(t *testing.T) {
	c := sharedClient{clitest.NewBank(t)}
	send := func(text string, flags ...string) (code int, v report.FileTransfer) {
		t.Helper()
		code, out, errs := clitest.Run(c, text, nil, append([]string{"file-transfer", "-", "--batch", "b", "-o", "json"}, flags...)...)
		require.NoError(t, json.Unmarshal([]byte(out), &v), out+errs)
		return code, v
	}
	const broken = "1 2 1\n3 4\n5 6 1\n7 x 1\n7 8 1.5\n"

	// With any other value, nothing is paid.
	for _, flag := range []string{"--on-error=stop", "--on-error=ignore"} {
		code, v := send(broken, flag)
		require.Equal(t, exit.Usage, code, flag)
		require.Zero(t, v.Committed, flag)
	}

	// The two good lines are paid.
	code, v := send(broken, "--on-error=skip")
	require.Equal(t, exit.OK, code)
	require.Equal(t, 2, v.Total)
	require.Equal(t, 2, v.Committed)
	require.Equal(t, 3, v.Skipped)

	// After the fix, only the second line is new.
	code, v = send("1 2 1\n3 4 1\n5 6 1\n")
	require.Equal(t, exit.OK, code)
	require.Equal(t, 1, v.Committed)
	require.Equal(t, 2, v.AlreadyCommitted)
}

func TestMovedCommandsNameRaftlab(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for _, line := range []string{"sim --seeds 1", "check linearizability", "bench suite --quick", "bench compare a b", "bench peers"} {
		code, out, errs := clitest.Run(nil, "", nil, strings.Fields(line)...)
		require.Equal(t, exit.Usage, code, "%s: %s", line, errs)
		require.Empty(t, out, line)
		require.Contains(t, errs, "has moved to raftlab, which is not installed", line)
		require.Contains(t, errs, "go install ./cmd/raftlab", line)
	}
}

func TestDeprecatedNamesAreHidden(t *testing.T) {
	for command, names := range map[string][]string{
		"": {"\n  sim "}, "check": {"\n  linearizability "}, "bench": {"\n  suite ", "\n  compare ", "\n  peers ", "--json", "--report"},
		"get-transfer": {"--stale", "--server"}, "file-transfer": {"--on-error"}, "server": {"--replace"}, "transfer": {"--late-prepare"},
	} {
		code, out, _ := clitest.Run(nil, "", nil, strings.Fields(command+" --help")...)
		for _, name := range names {
			if code != exit.OK || strings.Contains(out, name) {
				t.Errorf("%s --help: exit %d, or it shows %q", command, code, name)
			}
		}
	}
}

// TestBenchChecksItsFilesFirst: a file that cannot be written stops the run before any load, and
// the check leaves other files as they were.
func TestBenchChecksItsFilesFirst(t *testing.T) {
	kept, absent := clitest.NewFile(t, "kept.json", "old"), filepath.Join(t.TempDir(), "new.json")
	for _, file := range []string{kept, absent} {
		code, _, errs := clitest.Run(nil, "", nil, "bench", "--spawn", "--json", file, "--report", filepath.Join(absent, "page.html"))
		if code != exit.Usage || !strings.Contains(errs, "Nothing was measured") {
			t.Errorf("exit %d; want a usage error that says that nothing was measured\n%s", code, errs)
		}
	}
	text, _ := os.ReadFile(kept)
	if _, err := os.Stat(absent); string(text) != "old" || err == nil {
		t.Errorf("the existing file has %q; the new one: %v; want the text old, and no new file", text, err)
	}
}
