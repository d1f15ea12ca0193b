package paycmd_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

// A hold's id cannot be reused on another cluster. If two holds share an id anyway, commands ask
// for --from to choose between them.
func TestHoldIDOnTwoClusters(t *testing.T) {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	hook := clienthook.Hook{Topology: served.Topology, HoldWait: time.Minute}
	c, err := clitest.Open(t.Context(), hook, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	run := func(line string, wantCode int, wantText string) {
		t.Helper()
		if code, text := clitest.RunLine(t, c, line); code != wantCode || !strings.Contains(text, wantText) {
			t.Fatalf("%s: exit %d, want %d and %q in:\n%s", line, code, wantCode, wantText, text)
		}
	}
	run("hold 1 2 1 --for 99999d --id one", exit.OK, "committed")
	run("hold 1001 1002 1 --for 99999d --id one", exit.Refused, "id_conflict")

	run("hold 1 2 8 --for 99999d --id two", exit.OK, "committed")
	run("hold capture two 1 --id early", exit.OK, "")
	id, _ := client.HoldID("two")
	if err := served.PlantHold(t.Context(), id, 1001, 1002, 8); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{"hold show two", "hold release two", "hold capture two 1", "hold capture two 1 2"} {
		run(line, exit.Refused, "accounts 1 and 1001 each have a hold with this id; specify the payer with --from ACCOUNT")
	}
	run("hold 1 2 8 --for 99999d --id two", exit.OK, "committed")
	run("hold capture two 1 --id early", exit.OK, "")
	run("hold show two --from 3", exit.Refused, "there is no hold two on account 3")
	run("hold capture two 3 --from 1001 --release-rest", exit.OK, "")
	run("hold show two --from 1001 -o csv", exit.OK, "1001,1002,8,3,5,,ended")
	run("hold show two --from 1 -o csv", exit.OK, "1,2,8,1,7,,held")
	run("hold release two --from 1 -o csv", exit.OK, "1,2,8,1,7,,ended")
}

type failingRelease struct{ clitest.StaysOpen }

func (failingRelease) ReleaseHoldFrom(context.Context, client.ID, client.Account) (client.HoldInfo, error) {
	return client.HoldInfo{}, &client.Error{Code: client.CodeUnavailable, Message: "something is captured from it"}
}

// TestFailedReleaseAfterCaptureReportsThePayment checks that the exit code is not "unavailable".
// That code means that nothing was paid, so the user would retry and pay twice.
func TestFailedReleaseAfterCaptureReportsThePayment(t *testing.T) {
	c := failingRelease{clitest.StaysOpen{Backend: clitest.NewBank(t)}}
	if code, out, errs := clitest.Run(c, "", nil, strings.Fields("hold 1 2 8 --until 2099-01-01 --id booking")...); code != exit.OK {
		t.Fatalf("exit %d; want success\n%s%s", code, out, errs)
	}
	code, out, errs := clitest.Run(c, "", nil, "hold", "capture", "booking", "3", "--release-rest")
	if code != exit.Unknown || !strings.Contains(errs, "the payment is committed") {
		t.Errorf("exit %d; want an unknown outcome that says that the payment is committed\n%s%s", code, out, errs)
	}
}

func TestRepeatedHoldSaysThatItHasEnded(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}
	const place = "hold ana:wallet bob:wallet 1 --until 2200-01-01 --id room -q -o "

	// While the hold is active, a repetition gets the first outcome.
	b.Want(exit.OK, place+"plain", "committed")
	b.Want(exit.OK, place+"plain", "committed")

	// After its release, every format says that it has ended.
	b.Want(exit.OK, "hold release room")
	for _, format := range []string{"plain", "csv", "json", "table"} {
		code, text := clitest.RunLine(t, b.Bank, place+format)
		require.Equal(t, exit.OK, code, text)
		require.Contains(t, text, "ended", format)
		require.NotContains(t, text, `"outcome":"committed"`, format)
	}
}
