//go:build upgrade

package upgrade

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/process"
	"raftbank/lab/linear"
	"raftbank/lab/recorder"
)

var pace = flag.Duration("pace", time.Second, "how long the bank works between two steps; a quarter of it with -short")

const (
	runBound = time.Minute // of a command
	callers  = 8           // over the Go client, and as many over HTTP
)

// upgrade is a bank on its way from one program or format level to the next.
type upgrade struct {
	*process.Bank
	t        *testing.T
	old, new string // programs; old is empty for a stored bank
	door     *process.Process
}

// TestUpgrade upgrades a bank of the last release server by server while customers pay, rolls it back,
// and upgrades it again. Every answer must be yes, no, or "try again", and nothing that was
// acknowledged may be lost.
//
// All payments have ids of their callers, on three clusters. The Go clients are of this version, and
// the client server changes its version after the servers, so clients of both releases meet servers
// of both. The Go clients never retry a failure, so a restart may only delay their payments.
func TestUpgrade(t *testing.T) {
	u := lastRelease(t, nil, "--log-segment", "1", "--checkpoint-size", "1")
	raisesLevel := u.Status().Cluster(1).Servers[0].MaxLevel < ledger.Level
	u.openDoor(u.old)

	load := u.load()
	load.Run(1)
	people := openCustomers(t, fmt.Sprintf("http://localhost:%d", u.Ports[0]), callers)
	u.work()
	for _, program := range []string{u.new, u.old, u.new} {
		// Machine by machine, as if each of three had a server of every cluster.
		for _, n := range []int{1, 4, 7, 2, 5, 8, 3, 6, 9} {
			u.restart(n, program)
			if n == 7 && program == u.new && raisesLevel {
				u.run(3, "upgrade finish", "is still running on servers 2, 3, 5, 6, 8, 9", "Start the newer raftbank on")
			}
		}
		people.closed.Store(true)
		u.door.Stop(syscall.SIGTERM)
		u.openDoor(program)
		people.closed.Store(false)
	}
	u.finish(raisesLevel)
	u.work()
	people.end()
	load.Stop()
	u.compare(load)
	if raisesLevel {
		u.refusesOld(9)
	}
}

func (u *upgrade) must(err error) {
	u.t.Helper()
	if err != nil {
		u.t.Fatal(err)
	}
}

func (u *upgrade) serving(servers ...int) {
	u.t.Helper()
	_, err := u.Serving(servers...)
	u.must(err)
}

func (u *upgrade) startAll() {
	u.t.Helper()
	u.must(u.Start(u.All()...))
	u.serving(u.All()...)
}

// restartAll stops all servers, and starts a program on their directories.
func (u *upgrade) restartAll(program string) {
	u.t.Helper()
	for _, n := range u.All() {
		u.Server(n).Stop(syscall.SIGTERM)
	}
	u.Program = program
	u.startAll()
}

// work lets the customers go on for a while.
func (u *upgrade) work() { <-time.After(*pace) }

// run runs a command, which must end with a code and print words.
func (u *upgrade) run(code int, line string, words ...string) {
	u.t.Helper()
	u.expect(u.command(u.new, line), code, words)
}

// runOld is run with the release's program.
func (u *upgrade) runOld(code int, line string, words ...string) {
	u.t.Helper()
	u.expect(u.command(u.old, line), code, words)
}

func (u *upgrade) command(program, line string) process.Output {
	u.t.Helper()
	o, err := process.Command(program, "", runBound, append(strings.Fields(line), "--config", u.Config)...)
	u.must(err)
	return o
}

func (u *upgrade) expect(o process.Output, code int, words []string) {
	u.t.Helper()
	for _, word := range append(words, "") {
		if o.Code != code || !strings.Contains(o.Out+o.Err, word) {
			u.t.Fatalf("want exit %d and %q\n%s", code, word, o)
		}
	}
}

// openDoor starts the client server.
func (u *upgrade) openDoor(program string) {
	u.t.Helper()
	var err error
	u.door, err = process.Start(program, filepath.Join(u.Dir, "door.log"), nil, "client", "--serve", "--port", fmt.Sprint(u.Ports[0]), "--config", u.Config)
	u.must(err)
	u.t.Cleanup(u.door.Kill)
	people := customers{url: fmt.Sprintf("http://localhost:%d", u.Ports[0])}
	_, err = process.Await(runBound, "the client server answers", func() (bool, string) {
		status, answer, err := people.send("GET", "status", "")
		return status == 200, fmt.Sprintf("%s %v", answer, err)
	})
	u.must(err)
}

// load opens clients that pay, and read, over connections of their own.
func (u *upgrade) load() *recorder.Recorder {
	var clients []*client.Client
	for range callers {
		c, err := client.Open(clienthook.Topology(u.Topology), "")
		u.must(err)
		clients = append(clients, c)
	}
	opening := linear.Sums{In: ledger.Units(u.Topology.OpeningBalance)}
	return recorder.New(u.Topology, clients, 50**pace, func(shard.Account) (linear.Sums, error) { return opening, nil })
}

// restart ends a server as its operator does, and starts a program on its directory.
func (u *upgrade) restart(n int, program string) {
	u.t.Helper()
	s := u.Server(n)
	s.Stop(syscall.SIGTERM)
	if s.ExitCode() != 0 {
		u.t.Fatalf("server %d ends with code %d:\n%s", n, s.ExitCode(), u.LastWords(n))
	}
	u.Program = program
	u.must(u.Start(n))
	u.serving(n)
	u.work()
}

// finish finishes the upgrade, and does so again. A server that is down must answer first.
func (u *upgrade) finish(upgraded bool) {
	u.t.Helper()
	if upgraded {
		u.must(u.Kill(5))
		u.run(4, "upgrade finish", "no answer from server 5", "on server 5")
		u.must(u.Start(5))
		u.serving(5)
		u.run(0, "status -o table", "An upgrade is in progress")
		u.run(0, "upgrade", "Next: raftbank")
	}
	for range 2 {
		u.run(0, "upgrade finish", "The upgrade is finished")
	}
}

// compare holds what everybody was told against what the bank has.
func (u *upgrade) compare(load *recorder.Recorder) {
	_, err := u.Settled()
	u.must(err)
	u.checkNoTimeouts()
	v := load.Check()
	load.Close()
	u.t.Logf("answers over the Go client: %v; strong reads: %d, without an answer: %d", v.Outcomes, v.Reads, v.Unanswered)
	for _, text := range v.Wrong {
		u.t.Error(text)
	}
	for outcome := range v.Outcomes {
		if strings.HasPrefix(outcome, string(client.Unknown)) || strings.HasPrefix(outcome, string(client.Unavailable)) {
			u.t.Errorf("%d transfers were answered with %q", v.Outcomes[outcome], outcome)
		}
	}
	if v.Outcomes[string(client.Committed)] == 0 || v.Unanswered > 0 {
		u.t.Error("nothing was committed, or a read was not answered")
	}
	c, err := opsclient.Wrap(u.Client).CheckConservation(context.Background())
	if err != nil || c.OK == nil || !*c.OK {
		u.t.Errorf("the bank's sums or replicas: %+v, %v", c, err)
	}
}

// checkNoTimeouts checks that no client and no server has given up a transfer.
//
// It must run before the recorder resolves its transfers. If one cluster refuses a transfer while the
// other changes its leader, the other may never record it. Resolving that transfer then writes a
// timed_out tombstone there, although it was refused in time.
func (u *upgrade) checkNoTimeouts() {
	for _, n := range u.All() { // any single server may lag behind its leader
		rows, err := opsclient.Wrap(u.Client).Datastore(context.Background(), n, opsapi.DatastoreQuery{})
		u.must(err)
		for _, e := range rows.Servers[0].Entries {
			if e.Reason == string(client.ReasonTimedOut) {
				u.t.Errorf("server %d: a transfer was given up: %+v", n, e)
			}
		}
	}
}

// refusesOld starts the program of before once more, which must say that it cannot read what the new one has written, and the new one again.
func (u *upgrade) refusesOld(n int) {
	u.Server(n).Stop(syscall.SIGTERM)
	u.Program = u.old
	u.must(u.Start(n))
	u.must(u.EndsSaying(n, fmt.Sprintf("raftbank: server %d: ", n)))
	words := u.LastWords(n)
	if !strings.Contains(words, "start the newer raftbank") && !strings.Contains(words, "is this program older than the log?") {
		u.t.Errorf("the old program does not say that it is too old:\n%s", words)
	}
	u.Program = u.new
	u.must(u.Start(n))
	u.serving(n)
}
