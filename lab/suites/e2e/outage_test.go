//go:build e2e

package e2e

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/opsclient"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/transcript"
)

var deadPairs = flag.Int("dead-pairs", 0, "how many pairs of servers, up to 3, TestShellDuringAnOutage kills after the two followers")

// TestShellDuringAnOutage kills two servers of C2, uses every command of the shell, and follows the
// printed advice.
func TestShellDuringAnOutage(t *testing.T) {
	for name, start := range map[string]func(*testing.T) *outage{"demo": outageInDemo, "by hand": outageByHand} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := start(t)
			o.play(0, o.followers())
			for round, pair := range [][]int{{4, 5}, {4, 6}, {5, 6}}[:*deadPairs] {
				o.play(round+1, pair)
			}
		})
	}
}

// TestResumedCourseFileKillsNoServer: the file's only line fails, so the bank has no record of its batch.
func TestResumedCourseFileKillsNoServer(t *testing.T) {
	t.Parallel()
	o := outageInDemo(t)
	file := o.file("sets.csv", "Set Number,Transactions,Live Servers\n1,\"(1, 1001, 3)\",\"[S1, S2, S3, S4, S7]\"\n")

	first := o.run("FileTransfer " + file)
	require.Regexp(t, `line +2 +1 -> 1001 +3 +not applied: no answer from C2`, first)
	require.NotContains(t, first, "refused")

	// C3 has no majority either, although no line has needed it.
	restart := o.advice(first, "First restart the servers: ")
	require.Equal(t, "Restart C2 C3", restart)
	o.run(restart)
	resumed := o.run(o.advice(first, "To retry, run: "))
	require.NotContains(t, resumed, "killed")
	require.Contains(t, resumed, "1 committed")
	o.paid(1, 1001, 3)
	o.checkBalances()
}

// outage is a shell of a bank whose servers a test kills, and a model of its balances.
type outage struct {
	t       *testing.T
	shell   *transcript.Terminal
	client  *client.Client
	servers *bank       // nil in the demo, whose shell kills and restarts them
	changes map[int]int // of the balances, by account
}

func outageInDemo(t *testing.T) *outage {
	o := &outage{t: t, changes: map[int]int{}}
	o.shell = newDesk(t)("exec raftbank demo --acts=false --marketplace=false", transcript.SyncRaftbank)
	topology, _, err := config.Load(o.advice(o.run(""), "export RAFTBANK_CONFIG="))
	require.NoError(t, err)
	c, err := client.Open(t.Context(), topology.Servers()[0].Addr)
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	o.client = c
	return o
}

func outageByHand(t *testing.T) *outage {
	b := newBank(t)
	o := &outage{t: t, client: b.Client, servers: b, changes: map[int]int{}}
	o.shell = newDesk(t)("exec raftbank client --config "+b.Config, transcript.SyncRaftbank)
	o.run("")
	return o
}

// play is the scene. Each round has its own accounts.
func (o *outage) play(round int, dead []int) {
	t := o.t
	in1, in2, in3 := 100*round+1, 100*round+1001, 100*round+2001

	// The shell learns the leader of C2, and then the cluster loses its majority.
	require.Contains(t, o.run(fmt.Sprintf("Transfer %d %d 1", in1, in2)), "COMMITTED")
	o.paid(in1, in2, 1)
	o.kill(dead)

	// A transfer that needs C2 reserves nothing, so the payer can spend all its money in C1.
	require.Contains(t, o.run(fmt.Sprintf("Transfer %d %d 9", in1, in2)), "UNAVAILABLE")
	require.Contains(t, o.run(fmt.Sprintf("Transfer %d %d 9", in1, in1+1)), "COMMITTED")
	o.paid(in1, in1+1, 9)

	// A file pays the lines that do not need C2, and names the others.
	lines := fmt.Sprintf("%d,%d,2\n%d,%d,3\n%d,%d,4\n%d,%d,99\n", in1+2, in3, in1+3, in2+1, in2+2, in2+3, in1+4, in1+5)
	sent := o.sendFile(o.file(fmt.Sprintf("round%d.txt", round), lines))
	require.Contains(t, sent, "1 committed, 1 refused, 2 not applied")
	require.Regexp(t, `line +2 .* not applied: no answer from C2\n +line +3 .* not applied: no answer from C2`, sent)
	o.paid(in1+2, in3, 2)

	// The other commands answer, and say what they cannot know.
	require.Contains(t, o.run(fmt.Sprint("PrintBalance ", in1+3)), "balance 10\n")
	require.Contains(t, o.run(fmt.Sprint("PrintBalance ", in2+2)), "balance 10 (stale")
	require.Contains(t, o.run("PrintDatastore"), fmt.Sprintf("C2: servers %d and %d did not answer", dead[0], dead[1]))
	require.Contains(t, o.run("Performance"), "(4 answered in")
	o.run("Performance reset")

	// The advice finishes the file, and following it twice pays nothing twice.
	o.restart(dead, sent)
	resume := o.advice(sent, "To retry, run: ")
	require.Contains(t, o.run(resume), "2 committed, 2 sent by earlier runs")
	require.Contains(t, o.run(resume), "nothing new")
	o.paid(in1+3, in2+1, 3)
	o.paid(in2+2, in2+3, 4)
	o.checkBalances()
	o.run("Performance reset")
}

// sendFile runs a new file while C2 is down. Only the demo does so without being told.
func (o *outage) sendFile(path string) string {
	said := o.run("FileTransfer " + path)
	if o.servers != nil {
		require.Contains(o.t, said, "nothing was sent")
		said = o.run("FileTransfer " + path + " " + o.advice(said, "if this file has never run, add "))
	}
	require.Contains(o.t, said, "earlier runs cannot be looked up")
	return said
}

func (o *outage) leadersOfC2() (leaders []int) {
	status, err := opsclient.Wrap(o.client).Status(o.t.Context())
	require.NoError(o.t, err)
	for _, s := range status.Cluster(2).Servers {
		if s.Role == "leader" {
			leaders = append(leaders, s.Server)
		}
	}
	return leaders
}

func (o *outage) followers() []int {
	leaders := o.leadersOfC2()
	require.Len(o.t, leaders, 1)
	return slices.DeleteFunc(process.ServersOf(2), func(n int) bool { return n == leaders[0] })
}

// kill returns when the surviving server does not lead.
func (o *outage) kill(pair []int) {
	if o.servers == nil {
		require.Contains(o.t, o.run(fmt.Sprintf("Kill %d %d", pair[0], pair[1])), "unavailable until a majority is back")
		return
	}
	require.NoError(o.t, o.servers.Kill(pair...))
	_, err := process.Await(runBound, "the leader of C2 steps down", func() (bool, string) {
		leaders := o.leadersOfC2()
		return len(leaders) == 0, fmt.Sprint(leaders)
	})
	require.NoError(o.t, err)
}

// restart brings the servers back as a file's output advises.
func (o *outage) restart(pair []int, said string) {
	if o.servers == nil {
		o.run(o.advice(said, "First restart the servers: "))
		return
	}
	require.Contains(o.t, said, "If servers of C2 are down, restart them first")
	require.NoError(o.t, o.servers.Start(pair...))
	o.servers.serving(process.ServersOf(2)...)
}

func (o *outage) run(line string) string {
	o.t.Helper()
	return strings.Join(o.shell.Run(line), "\n") + "\n"
}

// advice returns the rest of the line on which a text follows a prefix.
func (o *outage) advice(text, prefix string) string {
	o.t.Helper()
	found := regexp.MustCompile(regexp.QuoteMeta(prefix) + "(.+)").FindStringSubmatch(text)
	require.NotNil(o.t, found, "no %q in:\n%s", prefix, text)
	return found[1]
}

func (o *outage) file(name, text string) string {
	path := filepath.Join(o.t.TempDir(), name)
	require.NoError(o.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (o *outage) paid(from, to, amount int) {
	o.changes[from] -= amount
	o.changes[to] += amount
}

func (o *outage) checkBalances() {
	for account := 1; account <= 3000; account++ {
		b, err := o.client.Balance(o.t.Context(), client.Account(account))
		require.NoError(o.t, err)
		want := fmt.Sprint(10 + o.changes[account])
		require.Equal(o.t, want, b.Balance, "balance of %d", account)
		require.Equal(o.t, want, b.Available.String(), "available funds of %d", account)
	}
}
