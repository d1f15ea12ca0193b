//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"encoding/csv"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

var historyLines = flag.Int("history.lines", 4000, "payments in the history of TestMigration and BenchmarkMigration, at least 4000")

// TestMigration runs the script of the import guide on a generated history. It is interrupted once, and
// a leader dies during its second run.
func TestMigration(t *testing.T) {
	old := newOldSystem(t, *historyLines)
	require.NotZero(t, old.overdrawn)
	for _, clusters := range []int{1, 3} {
		t.Run(fmt.Sprint(clusters, " clusters"), func(t *testing.T) {
			b, m := migrateThroughFaults(t, old, clusters)

			wantStatements(t, b, old)
			b.want(0, "account show c1:eur", "frozen", "500.00")
			b.want(0, "account show c2:eur", "closed")
			b.want(exit.Refused, "transfer @world c3:eur 1 --effective-date 2025-12-31", "period_locked")

			// An old id is found, and does not pay again.
			b.want(0, "get-transfer 17 -o json", "Payment 17")
			b.want(exit.Refused, "transfer @world c3:eur 1 --id 17", "id_conflict")

			// The whole script can be repeated.
			code, out := m.run(0, nil)
			require.Zero(t, code, out)
		})
	}
}

// TestMigrationThroughAPause stops every server of one cluster until the script has given up. The lines
// that were in flight usually time out.
func TestMigrationThroughAPause(t *testing.T) {
	old := newOldSystem(t, *historyLines)
	b := newEmptyBank(t, 3)
	m := newMigration(t, b.Config, old.export())
	servers := []int{4, 5, 6}
	leader, err := b.Leader(2, 0)
	require.NoError(t, err)

	code, out := m.run(old.lines/4, func(int) {
		for _, n := range servers {
			b.must(b.Server(n).Signal(syscall.SIGSTOP))
		}
	})
	require.Contains(t, []int{exit.Unknown, exit.Unavailable}, code, out)

	// The leader returns last, or it would still vote on the payments that wait in its sockets.
	for _, n := range servers {
		if n != leader {
			b.must(b.Server(n).Signal(syscall.SIGCONT))
		}
	}
	_, err = b.Leader(2, leader)
	require.NoError(t, err)
	b.must(b.Server(leader).Signal(syscall.SIGCONT))
	_, err = b.Settled()
	require.NoError(t, err)

	m.followGuide(code, out)

	wantStatements(t, b, old)
	require.NotEmpty(t, old.fees)
	for month, cents := range old.fees {
		b.want(0, "books income-statement -o json --month "+month, fmt.Sprintf(`"net_income":"%d"`, cents))
	}
}

// wantStatements compares every customer's statement with that of the old system.
func wantStatements(t *testing.T, b *bank, old *oldSystem) {
	for _, c := range old.customers {
		require.Equal(t, c.statement, statementOf(b, c.name), c.name)
	}
}

// migrateThroughFaults imports into a new bank.
func migrateThroughFaults(t *testing.T, old *oldSystem, clusters int) (*bank, *migration) {
	b := newEmptyBank(t, clusters)
	m := newMigration(t, b.Config, old.export())

	// Ctrl-C stops the script.
	code, out := m.run(old.lines/4, func(group int) { b.must(syscall.Kill(-group, syscall.SIGINT)) })
	require.NotZero(t, code, out)
	require.Contains(t, out, "interrupted after")

	// The second run also reports the lines of the first.
	code, out = m.run(old.lines*2/3, func(int) {
		leader, err := b.Leader(1, 0)
		b.must(err)
		b.must(b.Kill(leader))
	})
	m.followGuide(code, out) // a busy machine may take seconds to elect a leader
	return b, m
}

// TestMigrationFailsOnAMistake rehearses with the guide's own files, and with one mistake in them.
func TestMigrationFailsOnAMistake(t *testing.T) {
	for name, c := range map[string]struct{ file, old, new, want string }{
		"no mistake":         {want: "The import is complete"},
		"Windows line ends":  {"closing.csv", "\n", "\r\n", "The import is complete"},
		"byte order mark":    {"closing.csv", "name,", "\ufeffname,", "The import is complete"},
		"no header":          {"maximums.csv", "name,max_balance\nshop", "store", "store:eur"},
		"Mac line ends":      {"maximums.csv", "\nshop:eur,10000.00\n", "\rstore:eur,10000.00\r", "store:eur"},
		"no maximums":        {"maximums.csv", "shop:eur,10000.00\n", "", "The import is complete"},
		"unknown column":     {"accounts.csv", "credit_line", "allowance", "credit_line=allowance"},
		"missing account":    {"accounts.csv", "shop:eur", "store:eur", "no_account"},
		"unmarked overdraft": {"history.csv", "yes", "", "insufficient_funds"},
		"missing date":       {"history.csv", "2025-03-31", "", "without an effective date"},
		"missing line":       {"history.csv", "1044,", "// 1044,", "< eva:eur,-100.00"},
		"missing balance":    {"closing.csv", "finn:eur,0.00\n", "", "< finn:eur,0.00"},
		"closed with money":  {"accounts.csv", "open", "closed", "shop:eur"},
		"mistyped maximum":   {"maximums.csv", "shop:eur,10000.00\n", "store:eur,10000.00", "store:eur"},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{}
			for _, match := range guideFile.FindAllStringSubmatch(importGuide(t), -1) {
				files[match[1]] = match[2]
			}
			require.Len(t, files, 4)
			if c.file != "" {
				require.Contains(t, files[c.file], c.old)
				files[c.file] = strings.ReplaceAll(files[c.file], c.old, c.new)
			}

			code, out := newMigration(t, startRehearsal(t), files).run(0, nil)

			require.Contains(t, out, c.want)
			require.Equal(t, c.want == "The import is complete", code == 0, out)
		})
	}
}

var (
	guideFile   = regexp.MustCompile("(?s)\n`(\\w+\\.csv)` has .*?```csv\n(.*?)```")
	retryAdvice = regexp.MustCompile(`To pay the refused lines, [^:]* run: (.*? --retry)`) // in a JSON string
	guideScript = regexp.MustCompile("(?s)```bash\n(.*?)```")
)

func importGuide(t testing.TB) string {
	text, err := os.ReadFile("../../../docs/guide/import.md")
	require.NoError(t, err)
	return string(text)
}

// newEmptyBank starts a bank without numbered accounts.
func newEmptyBank(t testing.TB, clusters int) *bank {
	topology := shard.DefaultTopology()
	topology.Clusters = topology.Clusters[:clusters]
	topology.MakeEmpty()
	ports, err := freeport.Take(3 * clusters)
	require.NoError(t, err)
	for i, port := range ports {
		topology.Clusters[i/3].Servers[i%3].Addr = fmt.Sprint("127.0.0.1:", port)
	}
	files, err := process.NewBank(binary, t.TempDir(), topology)
	b := &bank{files, t}
	b.must(err)
	t.Cleanup(func() { b.must(b.Close()) })
	b.must(b.Start(b.All()...))
	b.serving(b.All()...)
	return b
}

// startRehearsal starts the guide's temporary bank, and returns its configuration.
func startRehearsal(t *testing.T) string {
	words := strings.Fields(regexp.MustCompile(`raftbank start --temporary.*`).FindString(importGuide(t)))
	cmd := exec.CommandContext(t.Context(), binary, words[1:]...)
	cmd.Env = append(process.CleanEnviron(), "TMPDIR="+t.TempDir())
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test's context kills it
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	return decode[struct{ Config string }](t, process.Output{Out: line}).Config
}

// migration is a directory with the guide's script and its files.
type migration struct {
	t                   testing.TB
	dir, config, script string
}

func newMigration(t testing.TB, config string, exported map[string]string) *migration {
	m := &migration{t: t, dir: t.TempDir(), config: config, script: guideScript.FindStringSubmatch(importGuide(t))[1]}
	files := maps.Clone(exported)
	files["migrate.sh"] = m.script
	for name, text := range files {
		require.NoError(t, os.WriteFile(filepath.Join(m.dir, name), []byte(text), 0o600))
	}
	return m
}

// followGuide does what the guide says after a run of the script, until the import is complete.
func (m *migration) followGuide(code int, out string) {
	for round := 0; code != exit.OK; round++ {
		require.Less(m.t, round, 5, out)
		if code == exit.Refused {
			require.Contains(m.t, out, "every refusal is timed_out")
			retry := retryAdvice.FindStringSubmatch(out)
			require.NotNil(m.t, retry, out)
			m.t.Log("lines have timed out:", retry[1])
			code, out = m.bash(0, nil, "-c", retry[1])
			require.Zero(m.t, code, out)
		} else {
			require.Contains(m.t, []int{exit.Unknown, exit.Unavailable}, code, out)
		}
		code, out = m.run(0, nil)
	}
	require.Contains(m.t, out, "The import is complete")
}

// run runs the script, and returns its exit code and its output apart from committed lines. Once it has
// reported some lines, disturb gets its process group. It cannot run far ahead, because its pipe fills up.
func (m *migration) run(lines int, disturb func(group int)) (int, string) {
	return m.bash(lines, disturb, "migrate.sh")
}

// bash is run with any arguments for the shell.
func (m *migration) bash(lines int, disturb func(group int), args ...string) (int, string) {
	ctx, cancel := context.WithTimeout(m.t.Context(), 5*runBound+time.Duration(*historyLines)*time.Millisecond)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", args...)
	cmd.Dir = m.dir
	cmd.Env = append(process.CleanEnviron(), "PATH="+filepath.Dir(binary)+":"+os.Getenv("PATH"), "RAFTBANK_CONFIG="+m.config, "RAFTBANK_OUTPUT=jsonl")
	cmd.Env = append(cmd.Env, "BANK_ZONE="+oldZone)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	pipe, err := cmd.StdoutPipe()
	require.NoError(m.t, err)
	cmd.Stderr = cmd.Stdout
	require.NoError(m.t, cmd.Start())

	var out strings.Builder
	scanner := bufio.NewScanner(pipe)
	scanner.Buffer(nil, 1<<20)
	for scanner.Scan() {
		text := scanner.Text()
		if !strings.Contains(text, `"line_id"`) || !strings.Contains(text, `"outcome":"committed"`) {
			fmt.Fprintln(&out, text)
			continue
		}
		lines--
		if lines == 0 {
			disturb(cmd.Process.Pid)
		}
	}
	_ = cmd.Wait() // the exit code is returned
	require.LessOrEqual(m.t, lines, 0, "the script ended before it could be disturbed\n%s", &out)
	return cmd.ProcessState.ExitCode(), out.String()
}

// statementOf returns an account's statement in the form of oldCustomer.statement.
func statementOf(b *bank, account string) (lines []string) {
	rows, err := csv.NewReader(strings.NewReader(b.want(0, "history --posted -o csv "+account).Out)).ReadAll()
	b.must(err)
	for _, row := range slices.Backward(rows[1 : len(rows)-1]) { // without the header and the opening
		cell := func(name string) string { return row[slices.Index(rows[0], name)] }
		lines = append(lines, cell("reference")+" "+cell("effective_date")+" "+cell("balance"))
	}
	return lines
}
