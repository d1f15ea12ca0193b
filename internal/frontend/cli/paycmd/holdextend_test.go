package paycmd_test

import (
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

func TestHoldFromPlacementToEnd(t *testing.T) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	raise := &wire.ChangeRequest{Changes: []ledger.Change{ledger.RaiseLevel(ledger.Level)}}
	if _, err := clienthook.Ask(t.Context(), served.Topology.Clusters[0].Servers[0].Addr, raise); err != nil {
		t.Fatal(err)
	}
	c, err := clitest.Open(t.Context(), clienthook.Hook{Topology: served.Topology, HoldWait: time.Minute}, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	key, _ := client.HoldID("a")
	for _, step := range []struct {
		line string
		code int
		text string
	}{
		{"hold 1 1002 8 --id a --for 29000d", exit.OK, "committed"},
		{"hold 1 1002 8 --id a --for 58000d", exit.Refused, "different duration"},
		{"hold 1 1002 8 --id a --for 58000d", exit.Refused, "a retry must repeat"},
		{"hold extend a --until 2200-01-01T00:00:00Z -o csv", exit.OK, "held,2200-01-01T00:00:00Z"},
		{"hold extend a --until 2200-01-01T00:00:00Z -o csv", exit.OK, "held,2200-01-01T00:00:00Z"},
		{"hold extend a --for 1d", exit.Usage, "already lasts until 2200"},
		{"hold extend b --for 1d", exit.Refused, "there is no hold b"},
		{"hold 1 1002 8 --id a --for 29000d", exit.OK, "committed"},
		{"resolve " + key.String() + " -o csv", exit.OK, ",held,"},
		{"resolve a", exit.Refused, "status is held"},
		{"cancel " + key.String(), exit.Refused, "raftbank hold release"},
		{"hold list 1002 --incoming -o csv", exit.OK, "1,1002,8,0,8,,held"},
		{"hold capture a 8 3 --id c --release-rest", exit.OK, "committed"},
		{"hold capture a 8 3 --id c", exit.OK, "committed"},
		{"hold capture a 1 3", exit.Refused, "all of it was captured"},
		{"hold release a -o csv", exit.OK, "1,1002,8,8,0,,ended,2200-01-01T00:00:00Z"},
		{"hold extend a --until 2201-01-01", exit.Refused, "cannot extend"},
		{"resolve " + key.String() + " -o csv", exit.OK, ",ended,"},
	} {
		if code, text := clitest.RunLine(t, c, step.line); code != step.code || !strings.Contains(text, step.text) {
			t.Fatalf("%s: exit %d, want %d and %q in:\n%s", step.line, code, step.code, step.text, text)
		}
	}
}
