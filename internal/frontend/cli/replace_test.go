package cli

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/frontend/cli/exit"
)

// replacing stubs the replacement of a server, because memServers have no Raft. Each call reaches
// the next phase. Server 9 is alive, so its replacement is refused.
type replacing struct {
	backend
	replaced int             // calls of Replace
	attempts map[uint64]bool // the attempt numbers of those calls
}

func newReplacing(b backend) *replacing { return &replacing{backend: b, attempts: map[uint64]bool{}} }

func (b *replacing) Replace(_ context.Context, q client.ReplaceRequest) (client.ReplaceReply, error) {
	b.replaced++
	first, server := !b.attempts[q.Attempt], q.Server
	b.attempts[q.Attempt] = true
	phases := []string{client.ReplaceWaiting, client.ReplaceRemoved, client.ReplaceStreaming, client.ReplaceLearner, client.ReplacePromoted}
	if server == 9 {
		if first { // the leader has not heard from the server yet
			return client.ReplaceReply{Server: server, Leader: 1, Phase: client.ReplaceWaiting}, nil
		}
		return client.ReplaceReply{}, &client.Error{Code: client.CodeRefused, Message: "server 9 is alive and takes part: there is nothing to replace"}
	}
	return client.ReplaceReply{Server: server, Leader: 1, Phase: phases[max(min(b.replaced, len(phases)), 1)-1], Percent: 20 * b.replaced}, nil
}

// TestReplace checks the output of a complete replacement, a refusal, an invalid server number and
// a timeout.
func TestReplace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newReplacing(newMemBank(t))
		b.replaced = -replaceQuietly // stay in the waiting phase until it is printed
		code, out, errs := runFake(b, "", nil, "replace", "3")
		if code != exit.OK || out != "server 3: it takes part\n" {
			t.Errorf("exit %d; want success, and the line that server 3 takes part: %q", code, out)
		}
		for _, want := range []string{"to be started with an empty data directory", "removed", "receiving a checkpoint, 60%", "learner, 80% of the log"} {
			if !strings.Contains(errs, want) {
				t.Errorf("progress lacks %q: %s", want, errs)
			}
		}
		if code, out, _ = runFake(b, "", nil, "replace", "3", "-o", "json"); code != exit.OK || !strings.Contains(out, `"phase":"promoted"`) {
			t.Errorf("json: exit %d; want success and the phase promoted: %q", code, out)
		}
		if _, out, _ = runFake(newReplacing(newMemBank(t)), "", nil, "replace", "3", "-o", "table"); out != "server 3: voting member\n" {
			t.Errorf("table: %q; want server 3 as a voting member", out)
		}
		if len(b.attempts) != 2 {
			t.Errorf("two commands used %d attempt numbers, want one each", len(b.attempts))
		}
		if code, _, errs = runFake(b, "", nil, "replace", "9"); code != exit.Refused || !strings.Contains(errs, "nothing to replace") || strings.Contains(errs, "waiting") {
			t.Errorf("a refusal: exit %d; want a refusal that says nothing to replace, without waiting: %q", code, errs)
		}
		if code, _, errs = runFake(b, "", nil, "replace", "x"); code != exit.Usage {
			t.Errorf("invalid server number: exit %d; want a usage error: %q", code, errs)
		}
		b.replaced = 0
		if code, _, errs = runFake(b, "", nil, "replace", "3", "--timeout", "1ms"); code != exit.Unavailable || !strings.Contains(errs, "raftbank replace 3") {
			t.Errorf("timeout: exit %d; want unavailable, with the command to repeat: %q", code, errs)
		}
	})
}

// upgraded is a bank whose clusters use a format that the older version on server 3 cannot read.
type upgraded struct{ *memBank }

func (b upgraded) Status(ctx context.Context) (client.Status, error) {
	v, err := b.memBank.Status(ctx)
	v.Shards[0].Servers[0].Level = 1
	return v, err
}

// TestReplaceRefusesAnOutdatedServer covers version 0.1, which would otherwise keep fetching a
// checkpoint that it cannot read.
func TestReplaceRefusesAnOutdatedServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		code, _, errs := runFake(newReplacing(upgraded{newMemBank(t, halfUpgraded)}), "", nil, "replace", "3")
		if code != exit.Refused || !strings.Contains(errs, "server 3 runs raftbank 0.1.0, which cannot read") {
			t.Errorf("exit %d; want a refusal because server 3 runs 0.1.0: %s", code, errs)
		}
		if code, _, errs = runFake(newReplacing(newMemBank(t, halfUpgraded)), "", nil, "replace", "3"); code != exit.OK {
			t.Errorf("before upgrade finish: exit %d; want success: %s", code, errs)
		}
	})
}

// TestReplaceHost: all servers of a machine are replaced, one after the other.
func TestReplaceHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newReplacing(onMachines(t))
		file := filepath.Join(t.TempDir(), "bank.toml")
		if err := os.WriteFile(file, []byte(config.Format(b.Topology())), 0o600); err != nil {
			t.Fatal(err)
		}
		code, out, errs := runFake(b, "", nil, "replace", "--host", "C.example", "--config", file)
		want := "server 3: it takes part\nserver 6: it takes part\nserver 9: it takes part\nAny one machine may be stopped now: yes\n"
		if code != exit.OK || out != want || !strings.Contains(errs, "server 3: receiving a checkpoint, 60%") {
			t.Errorf("exit %d, %s%s\nwant success, progress on stderr, and the output %q", code, out, errs, want)
		}
		code, out, errs = runFake(b, "", nil, "replace", "--host", "c.example", "--config", file, "-o", "json")
		if code != exit.OK || strings.Count(out, `"phase":"promoted"`) != 3 {
			t.Errorf("json: exit %d; want success and 3 promoted servers: %s%s", code, out, errs)
		}
		for line, want := range map[string]string{
			"--host d.example":   "unknown machine d.example: the configuration lists a.example, b.example and c.example",
			"":                   "specify either a server number or --host NAME",
			"3 --host c.example": "specify either a server number or --host NAME",
		} {
			code, _, errs = runFake(b, "", nil, append([]string{"replace", "--config", file}, strings.Fields(line)...)...)
			if code != exit.Usage || !strings.Contains(errs, want) {
				t.Errorf("%q: exit %d, %s\nwant a usage error with %q", line, code, errs, want)
			}
		}
		b.replaced = 0
		if code, _, errs = runFake(b, "", nil, "replace", "--host", "c.example", "--config", file, "--timeout", "1ms"); code != exit.Unavailable ||
			!strings.Contains(errs, "replace --host c.example") {
			t.Errorf("timeout: exit %d; want unavailable, with the command to repeat: %q", code, errs)
		}
	})
}
