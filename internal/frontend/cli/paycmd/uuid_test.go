package paycmd_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

func TestEveryUUIDComesBack(t *testing.T) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.Level)
	c, err := clitest.Open(t.Context(), clienthook.Hook{Topology: served.Topology}, client.Options{})
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.Close() })
	run := func(line string) string {
		code, text := clitest.RunLine(t, c, line)
		require.Equal(t, exit.OK, code, "%s: %s", line, text)
		return text
	}

	// Like SQL Server's GUIDs and most MD5 digests, these ids lack a version of RFC 9562.
	const (
		payment    = "51a0c3e1-7c2e-f011-8d4a-00155d3c91b7"
		refund     = "d41d8cd9-8f00-b204-e980-0998ecf8427e"
		hold       = "7d3f1c20-52aa-0be1-00d4-91c6e7f02b35"
		adjustment = "7d3f1c21-52aa-0be1-00d4-91c6e7f02b35"
	)
	run("transfer 1 2 3 --reference rent --id " + payment)
	run("refund " + payment + " 3 --id D41D8CD98F00B204E9800998ECF8427E")
	run("hold 1 2 2 --for 29000d --id " + hold)
	run("hold adjust " + hold + " --decrease 1 --id " + adjustment)
	run("erase " + payment)

	for _, list := range []struct{ command, uuid string }{
		{"history 2", payment},
		{"history 2", refund},
		{"events", payment},
		{"events --types text_erased", payment},
		{"get-transfer " + payment, payment},
		{"get-transfer " + payment, refund},
		{"hold list 1", hold},
		{"hold list 2 --incoming", hold},
		{"hold show " + hold, hold},
	} {
		require.Contains(t, run(list.command+" -o json"), `"uuid":"`+list.uuid, list.command)
		require.Contains(t, run(list.command+" -o csv"), ","+list.uuid, list.command)
	}
	require.Contains(t, run("events --types hold_adjusted -o json"), `"uuid":"`+adjustment)

	// The key of a text id is a hash, which its sender would not recognize.
	run("transfer 3 4 1 --id order-1")
	require.NotContains(t, run("history 4 -o json"), "uuid")
	require.NotContains(t, run("get-transfer order-1 -o json"), "uuid")
}
