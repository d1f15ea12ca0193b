package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/skip"
)

// wait is the timeout of every wait in these tests. Only a failing test reaches it.
const wait = 30 * time.Second

// network is a bank of one cluster whose servers are real processes. Their host is spelled
// "LOCALHOST", which resolves to loopback, but which raftbank treats as reachable from other
// machines.
type network struct {
	t       *testing.T
	dir     string
	config  string // the configuration file for later commands
	token   string // the token for later commands; "" means none
	servers map[int]*exec.Cmd
}

func newNetwork(t *testing.T) *network {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	t.Parallel()
	ports, err := freeport.Take(3)
	if err != nil {
		t.Fatal(err)
	}
	text := "[[cluster]]\nshard = 1\naccounts = \"1-20\"\n"
	for i, port := range ports {
		text += fmt.Sprintf("[[cluster.server]]\nid = %d\naddr = \"LOCALHOST:%d\"\n", i+1, port)
	}
	n := &network{t: t, dir: t.TempDir(), config: "bank.toml", servers: map[int]*exec.Cmd{}}
	if err := os.WriteFile(filepath.Join(n.dir, "bank.toml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for id := range n.servers {
			n.kill(id)
		}
	})
	return n
}

// useLoopback changes the servers' host to 127.0.0.1.
func (n *network) useLoopback() {
	path := filepath.Join(n.dir, "bank.toml")
	text, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path, []byte(strings.ReplaceAll(string(text), "LOCALHOST", "127.0.0.1")), 0o600)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *network) command(args ...string) *exec.Cmd {
	cmd := exec.Command(os.Args[0], append(args, "--config", n.config)...)
	cmd.Dir, cmd.Env = n.dir, append(os.Environ(), asProgram+"=1", "RAFTBANK_TOKEN="+n.token)
	return cmd
}

// run runs a command and returns its exit code and combined output.
func (n *network) run(args ...string) (int, string) {
	cmd := n.command(args...)
	cmd.WaitDelay = wait
	defer time.AfterFunc(wait, func() { _ = cmd.Process.Kill() }).Stop()
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		n.t.Fatal(err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

// takeToken creates a token and uses it for later commands.
func (n *network) takeToken(name, rights string) string {
	n.t.Helper()
	code, out := n.run("token", "create", name, "--rights", rights, "-q")
	if code != 0 {
		n.t.Fatalf("exit %d: %s", code, out)
	}
	n.token = strings.TrimSpace(out)
	return n.token
}

// startAll starts the three servers.
func (n *network) startAll() {
	n.t.Helper()
	for id := 1; id <= 3; id++ {
		n.start(id)
	}
}

// start starts a server, which exits with the test process at the latest.
func (n *network) start(id int) {
	log, err := os.Create(filepath.Join(n.dir, fmt.Sprintf("%d.log", id)))
	if err != nil {
		n.t.Fatal(err)
	}
	n.startTo(id, log)
}

// startTo starts a server that writes to log, and closes this process's handle of log.
func (n *network) startTo(id int, log *os.File, flags ...string) {
	defer func() { _ = log.Close() }()
	cmd := n.command(append([]string{"server", fmt.Sprint(id), "--exit-with-stdin"}, flags...)...)
	cmd.Stdout, cmd.Stderr = log, log
	if _, err := cmd.StdinPipe(); err != nil {
		n.t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.servers[id] = cmd
}

func (n *network) kill(id int) {
	_ = n.servers[id].Process.Kill()
	_ = n.servers[id].Wait()
	delete(n.servers, id)
}

// want runs a command and checks its exit code, and that it prints all of the texts.
func (n *network) want(code int, args []string, texts ...string) {
	n.t.Helper()
	got, out := n.run(args...)
	for _, text := range texts {
		if got != code || !strings.Contains(out, text) {
			n.t.Fatalf("raftbank %s: exit %d, want %d and %q\n%s", strings.Join(args, " "), got, code, text, out)
		}
	}
}

// wantSoon runs a command until it succeeds and prints a text.
func (n *network) wantSoon(text string, args ...string) {
	n.t.Helper()
	_, err := process.Await(wait, text, func() (bool, string) {
		code, out := n.run(args...)
		return code == 0 && strings.Contains(out, text), fmt.Sprintf("exit %d: %s", code, out)
	})
	log, _ := os.ReadFile(filepath.Join(n.dir, "1.log"))
	require.NoError(n.t, err, "the log of server 1:\n%s", log)
}

// wantTransfer retries a transfer until it commits.
func (n *network) wantTransfer() {
	n.t.Helper()
	n.wantSoon("", "transfer", "1", "2", "1")
}

// TestInitOpensABankOnTheNetwork follows the advice in the messages, from a server that lacks a key
// to the first transfer. It then deletes the key and recovers in the same way.
func TestInitOpensABankOnTheNetwork(t *testing.T) {
	n := newNetwork(t)
	key := filepath.Join(n.dir, "raftbank-data", "bank.key")
	n.want(2, []string{"server", "1"}, "bank.key does not exist", "raftbank init --config bank.toml")
	n.want(0, []string{"init"}, "Created raftbank-data/bank.key", "raftbank server 3 --config bank.toml")
	made, err := os.ReadFile(key)
	if err != nil {
		t.Fatal(err)
	}
	n.want(2, []string{"init"}, "already exists and is the key of bank")
	n.startAll()
	n.takeToken("tester", "accounts")
	n.wantTransfer()
	if again, err := os.ReadFile(key); err != nil || string(again) != string(made) {
		t.Fatalf("the key file has changed: %v", err)
	}

	n.kill(3)
	if err := os.Remove(key); err != nil {
		t.Fatal(err)
	}
	n.want(2, []string{"server", "3"}, "raftbank-data/bank.key is missing, but data directory raftbank-data/3 already belongs to bank", "--lost-key")
	n.want(2, []string{"init"}, "is missing, but")
	n.want(2, []string{"init", "--lost-key"}, "is in use by another process")
	n.kill(1)
	n.kill(2)
	n.want(0, []string{"init", "--lost-key"}, "Created raftbank-data/bank.key")
	n.startAll()
	n.want(6, []string{"balance", "2"}, "not authorised: ", "raftbank token create")
	n.takeToken("tester", "accounts")
	n.wantTransfer()
	n.want(0, []string{"balance", "2"}, "12")
}

// TestServerDoesNotRegenerateALostKey covers a bank on loopback, where a new server creates the key
// itself. A server with data must not, because its peers would reject the new key.
func TestServerDoesNotRegenerateALostKey(t *testing.T) {
	n := newNetwork(t)
	n.useLoopback()
	n.startAll()
	n.wantTransfer()
	n.kill(2)
	key := filepath.Join(n.dir, "raftbank-data", "bank.key")
	if err := os.Rename(key, key+".away"); err != nil {
		t.Fatal(err)
	}
	n.want(2, []string{"server", "2"}, "is missing, but data directory raftbank-data/2 already belongs to bank")
	if _, err := os.Stat(key); !os.IsNotExist(err) {
		t.Errorf("a new key was made: %v", err)
	}
	if err := os.Rename(key+".away", key); err != nil {
		t.Fatal(err)
	}
	n.start(2)
	n.kill(1)
	n.wantTransfer()
}

// TestDataIsPrivate checks that only the owner can access the data directories.
func TestDataIsPrivate(t *testing.T) {
	skip.OnWindows(t, "file modes")
	n := newNetwork(t)
	old := filepath.Join(n.dir, "raftbank-data", "1") // an existing directory that all users can read
	if err := os.MkdirAll(old, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(old, 0o755); err != nil {
		t.Fatal(err)
	}
	n.want(0, []string{"init"}, "Created")
	n.takeToken("tester", "transfer")
	n.startAll()
	n.wantTransfer()
	seen := 0
	for _, root := range []string{"raftbank-data/1", "raftbank-data/2"} {
		err := filepath.WalkDir(filepath.Join(n.dir, root), func(path string, d os.DirEntry, err error) error {
			if err != nil {
				return err
			}
			info, err := d.Info()
			if err == nil && info.Mode().Perm()&0o077 != 0 {
				t.Errorf("%s has mode %v", path, info.Mode())
			}
			seen++
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if seen < 20 {
		t.Errorf("only %d files were looked at", seen)
	}
}

func TestServersSurviveAStalledLogReader(t *testing.T) {
	testUnreadLog(t, func(r *os.File) { t.Cleanup(func() { _ = r.Close() }) })
}

func TestServersSurviveAClosedLogPipe(t *testing.T) {
	testUnreadLog(t, func(r *os.File) { _ = r.Close() })
}

// testUnreadLog checks that a bank works while its servers log to pipes that are never read. leave
// receives the read end of each pipe.
func testUnreadLog(t *testing.T, leave func(*os.File)) {
	n := newNetwork(t)
	n.useLoopback()
	for id := 1; id <= 3; id++ {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		// Fill the pipe, so that the server's first write blocks if the read end is still open.
		if err := w.SetWriteDeadline(time.Now().Add(10 * time.Millisecond)); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write(make([]byte, 1<<20)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("the pipe took 1 MiB: %v", err)
		}
		leave(r)
		n.startTo(id, w)
	}
	n.wantTransfer()
	if code, out := n.run("status"); code != 0 || strings.Contains(out, "down") {
		t.Errorf("exit %d\n%s", code, out)
	}
}

// TestClientWithAnotherConfigurationIsRefused guards against wrong answers: with other account
// ranges, a client could read a balance of 0 for an account that has money.
func TestClientWithAnotherConfigurationIsRefused(t *testing.T) {
	skip.Slow(t)
	n := newNetwork(t)
	n.useLoopback()
	n.startAll()
	n.wantTransfer()
	text, err := os.ReadFile(filepath.Join(n.dir, "bank.toml"))
	if err != nil {
		t.Fatal(err)
	}
	n.config = "other.toml"
	for _, c := range []struct{ want, from, to, commands string }{
		{"opening balance: 11 here, 10 at server", "[[cluster]]", "opening_balance = 11\n[[cluster]]", "balance 2"},
		{"accounts of C1: 1-30 here, 1-20 at server", `"1-20"`, `"1-30"`, "balance 2,transfer 1 2 1,history 2,history 2 --stale," +
			"get-transfer 01MA2N0DNM6JKRGR16SDW50TAN,datastore --all,explain 01MA2N0DNM6JKRGR16SDW50TAN,check conservation,audit,in-doubt,status,replace 2"},
	} {
		changed := strings.Replace(string(text), c.from, c.to, 1)
		if err := os.WriteFile(filepath.Join(n.dir, n.config), []byte(changed), 0o600); err != nil {
			t.Fatal(err)
		}
		for line := range strings.SplitSeq(c.commands, ",") {
			n.want(2, strings.Fields(line), "the configurations differ: "+c.want)
		}
	}
}

// TestLostMajorityIsAdvisedToRestoreDirectories removes two of three data directories, which
// replace cannot repair. It checks the advice of each command, and then follows it.
func TestLostMajorityIsAdvisedToRestoreDirectories(t *testing.T) {
	n := newNetwork(t)
	n.useLoopback()
	n.startAll()
	n.wantTransfer()
	n.kill(2)
	n.kill(3)
	data := filepath.Join(n.dir, "raftbank-data")
	for _, id := range []string{"2", "3"} {
		if err := os.Rename(filepath.Join(data, id), filepath.Join(n.dir, id)); err != nil {
			t.Fatal(err)
		}
	}
	const lost = "a majority has lost its data (servers 2, 3), which raftbank replace cannot repair. Restore the lost data directories"
	n.start(2)
	n.wantSoon("server 2 has an empty data directory, but C1 already has a log: restore its directory, or run raftbank replace 2", "status", "-o", "json")
	n.want(1, []string{"server", "3"}, lost)
	n.want(3, []string{"replace", "2"}, lost)
	n.want(3, []string{"replace", "3"}, lost)
	n.want(0, []string{"status", "-o", "json"}, lost)
	n.kill(2)
	for _, id := range []string{"2", "3"} {
		if err := os.RemoveAll(filepath.Join(data, id)); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(filepath.Join(n.dir, id), filepath.Join(data, id)); err != nil {
			t.Fatal(err)
		}
	}
	n.start(2)
	n.start(3)
	n.wantTransfer()
}

func TestRetryIsShownAsAlreadyCommitted(t *testing.T) {
	n := newNetwork(t)
	n.useLoopback()
	n.startAll()
	n.wantTransfer()
	again := []string{"transfer", "3", "4", "1", "--id", "01MA2GQ6S61JXVWSYGMH4PMQBF", "-o", "table"}
	n.want(0, again, "COMMITTED  3 -> 4: 1")
	n.want(0, again, "already COMMITTED at ", "this request moved no money")
}

// TestProtectedBankEnforcesTokensAcrossKeyRotation checks that commands need a token with the
// proper rights, and then rotates the key of the running bank.
func TestProtectedBankEnforcesTokensAcrossKeyRotation(t *testing.T) {
	skip.Slow(t)
	n := newNetwork(t)
	n.useLoopback()
	n.want(0, []string{"init"}, "raftbank token create admin --rights accounts,operate > admin.token")
	n.startAll()
	none := func(texts ...string) {
		t.Helper()
		for _, line := range []string{"status", "balance 2", "transfer 1 2 1", "history 2", "history 2 --stale", "get-transfer 01MA2N0DNM6JKRGR16SDW50TAN",
			"datastore --all", "check conservation", "audit", "in-doubt", "replace 2", "resolve 01MA2N0DNM6JKRGR16SDW50TAN", "cancel 01MA2N0DNM6JKRGR16SDW50TAN"} {
			n.want(6, strings.Fields(line), append(texts, "not authorised: ", "raftbank token create")...)
		}
	}
	old := n.takeToken("operator", "transfer,operate")
	n.wantTransfer()
	n.token = ""
	none("this bank requires a token")
	n.token = "eyJ"
	n.want(6, []string{"balance", "2"}, "not authorised: this is not a valid raftbank token")

	n.token = old
	n.want(0, []string{"audit"}, "200")
	n.takeToken("reader", "read")
	n.want(0, []string{"balance", "2"}, "2")
	n.want(6, []string{"transfer", "1", "2", "1"}, "token reader has the rights read", "raftbank token create NAME --rights read,transfer")
	n.want(6, []string{"audit"}, "token reader has the rights read")
	if err := os.WriteFile(filepath.Join(n.dir, "pay.txt"), []byte("1 2 1\n3 4 1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n.want(6, []string{"file-transfer", "pay.txt"}, "token reader has the rights read")
	n.want(0, []string{"token", "list"}, "operator", "reader")

	// Rotate the key. After each step the servers restart one by one, and the bank keeps serving.
	n.token = old
	for step := 1; step <= 3; step++ {
		n.want(0, []string{"key", "change"}, fmt.Sprintf("Step %d of 3", step))
		if step < 3 {
			n.want(2, []string{"key", "change"}, "is running with keys that differ from the key file")
		} else {
			n.takeToken("operator", "transfer,operate")
		}
		for id := 1; id <= 3; id++ {
			n.kill(id)
			if step < 3 {
				n.wantTransfer()
			}
			n.start(id)
		}
		n.wantTransfer()
	}
	n.token = old
	none("or the bank's key was changed")
}
