package clustercmd_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/clustercmd"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
)

// replacing stubs the replacement of a server, because MemServers have no Raft. Each call reaches
// the next phase. Server 9 is alive, so its replacement is refused.
type replacing struct {
	app.Backend
	replaced int             // calls of Replace
	attempts map[uint64]bool // the attempt numbers of those calls
}

func newReplacing(b app.Backend) *replacing {
	return &replacing{Backend: b, attempts: map[uint64]bool{}}
}

func (b *replacing) Replace(_ context.Context, q opsapi.ReplaceRequest) (opsapi.ReplaceReply, error) {
	b.replaced++
	first, server := !b.attempts[q.Attempt], q.Server
	b.attempts[q.Attempt] = true
	phases := []string{opsapi.ReplaceWaiting, opsapi.ReplaceRemoved, opsapi.ReplaceStreaming, opsapi.ReplaceLearner, opsapi.ReplacePromoted}
	if server == 9 {
		if first { // the leader has not heard from the server yet
			return opsapi.ReplaceReply{Server: server, Leader: 1, Phase: opsapi.ReplaceWaiting}, nil
		}
		return opsapi.ReplaceReply{}, &client.Error{Code: client.CodeRefused, Message: "server 9 is alive and takes part: there is nothing to replace"}
	}
	return opsapi.ReplaceReply{Server: server, Leader: 1, Phase: phases[max(min(b.replaced, len(phases)), 1)-1], Percent: 20 * b.replaced}, nil
}

// TestReplace checks the output of a complete replacement, a refusal, an invalid server number and
// a timeout.
func TestReplace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newReplacing(clitest.NewMemBank(t))

		// A replacement reports each of its phases.
		b.replaced = -clustercmd.ReplaceQuietly // stay in the waiting phase until it is printed
		code, out, errs := clitest.Run(b, "", nil, "replace", "3")
		require.Equal(t, exit.OK, code, out)
		require.Equal(t, "server 3: it takes part\n", out)
		for _, want := range []string{"to be started with an empty data directory", "removed", "receiving a checkpoint, 60%", "learner, 80% of the log"} {
			require.Contains(t, errs, want)
		}

		// JSON and the table show the last phase.
		code, out, _ = clitest.Run(b, "", nil, "replace", "3", "-o", "json")
		require.Equal(t, exit.OK, code, out)
		require.Contains(t, out, `"phase":"promoted"`)
		_, out, _ = clitest.Run(newReplacing(clitest.NewMemBank(t)), "", nil, "replace", "3", "-o", "table")
		require.Equal(t, "server 3: voting member\n", out, "table")

		// The two commands on b have used one attempt number each.
		require.Len(t, b.attempts, 2)

		// A live server is refused, without a word about waiting.
		code, _, errs = clitest.Run(b, "", nil, "replace", "9")
		require.Equal(t, exit.Refused, code, errs)
		require.Contains(t, errs, "nothing to replace")
		require.NotContains(t, errs, "waiting")
		code, _, errs = clitest.Run(b, "", nil, "replace", "x")
		require.Equal(t, exit.Usage, code, "invalid server number: %s", errs)

		// A timeout gives the command to repeat.
		b.replaced = 0
		code, _, errs = clitest.Run(b, "", nil, "replace", "3", "--timeout", "1ms")
		require.Equal(t, exit.Unavailable, code, errs)
		require.Contains(t, errs, "raftbank replace 3")
	})
}

// upgraded is a bank whose clusters use a format that the older version on server 3 cannot read.
type upgraded struct{ *clitest.MemBank }

func (b upgraded) Status(ctx context.Context) (opsapi.Status, error) {
	v, err := b.MemBank.Status(ctx)
	v.Shards[0].Servers[0].Level = 1
	return v, err
}

// TestReplaceRefusesAnOutdatedServer covers version 0.1, which would otherwise keep fetching a
// checkpoint that it cannot read.
func TestReplaceRefusesAnOutdatedServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		code, _, errs := clitest.Run(newReplacing(upgraded{clitest.NewMemBank(t, clitest.HalfUpgraded)}), "", nil, "replace", "3")
		if code != exit.Refused || !strings.Contains(errs, "server 3 runs raftbank 0.1.0, which cannot read") {
			t.Errorf("exit %d; want a refusal because server 3 runs 0.1.0: %s", code, errs)
		}
		if code, _, errs = clitest.Run(newReplacing(clitest.NewMemBank(t, clitest.HalfUpgraded)), "", nil, "replace", "3"); code != exit.OK {
			t.Errorf("before upgrade finish: exit %d; want success: %s", code, errs)
		}
	})
}

// TestReplaceHost: all servers of a machine are replaced, one after the other.
func TestReplaceHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newReplacing(onMachines(t))
		file := filepath.Join(t.TempDir(), "bank.toml")
		require.NoError(t, os.WriteFile(file, []byte(config.Format(b.Topology())), 0o600))

		// The host's name may be in any case.
		code, out, errs := clitest.Run(b, "", nil, "replace", "--host", "C.example", "--config", file)
		want := "server 3: it takes part\nserver 6: it takes part\nserver 9: it takes part\nAny one machine may be stopped now: yes\n"
		require.Equal(t, exit.OK, code, errs)
		require.Equal(t, want, out)
		require.Contains(t, errs, "server 3: receiving a checkpoint, 60%")

		// JSON lists all three servers.
		code, out, errs = clitest.Run(b, "", nil, "replace", "--host", "c.example", "--config", file, "-o", "json")
		require.Equal(t, exit.OK, code, errs)
		require.Equal(t, 3, strings.Count(out, `"phase":"promoted"`))

		// The command needs either a known host or a server.
		for line, want := range map[string]string{
			"--host d.example":   "unknown machine d.example: the configuration lists a.example, b.example and c.example",
			"":                   "specify either a server number or --host NAME",
			"3 --host c.example": "specify either a server number or --host NAME",
		} {
			code, _, errs = clitest.Run(b, "", nil, append([]string{"replace", "--config", file}, strings.Fields(line)...)...)
			require.Equal(t, exit.Usage, code, "%q: %s", line, errs)
			require.Contains(t, errs, want, "%q", line)
		}

		// A timeout gives the command to repeat.
		b.replaced = 0
		code, _, errs = clitest.Run(b, "", nil, "replace", "--host", "c.example", "--config", file, "--timeout", "1ms")
		require.Equal(t, exit.Unavailable, code, errs)
		require.Contains(t, errs, "replace --host c.example")
	})
}
