package clustercmd_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/lab/fixtures/clitest"
)

func TestWaitingServersAreNotShownAsDown(t *testing.T) {
	_, out, _ := clitest.Run(clitest.NewMemBank(t, waitingForPeers), "", nil, "status", "-o", "table")
	for _, want := range []string{"1 waiting, 2 waiting, 3 waiting", "server 1 is waiting for servers 7 and 8 of C1"} {
		if !strings.Contains(out, want) {
			t.Errorf("%q is not in\n%s", want, out)
		}
	}
	if _, out, _ = clitest.Run(clitest.NewMemBank(t, waitingForPeers), "", nil, "status"); !strings.Contains(out, "9001\twaiting") || !strings.Contains(out, "7_and_8") {
		t.Errorf("plain output does not show server 1 as waiting, or does not name servers 7 and 8:\n%s", out)
	}
}

// Interrupting status --watch is the normal way to end it, so it exits with 0.
func TestStatusWatchUntilInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	b := clitest.NewMemBank(t)
	var out bytes.Buffer
	a := app.New(strings.NewReader(""), &out, &bytes.Buffer{})
	a.Getenv = func(string) string { return "" }
	a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) {
		return &endingBank{MemBank: b, end: cancel}, nil
	}
	if code := cli.Run(ctx, a, []string{"status", "--watch", "-o", "jsonl"}); code != exit.OK {
		t.Errorf("exit %d; want 0", code)
	}
	if n := strings.Count(out.String(), "\n"); n != 1 {
		t.Errorf("printed %d statuses, want 1", n)
	}
}

// endingBank interrupts the command during the first status query.
type endingBank struct {
	*clitest.MemBank
	end context.CancelFunc
}

func (b *endingBank) Status(ctx context.Context) (opsapi.Status, error) {
	b.end()
	return b.MemBank.Status(ctx)
}

// waitingForPeers keeps the servers of C1 from serving.
var waitingForPeers = clitest.WithFault(func(x *clitest.Exchange) {
	if x.Server < clitest.LeaderOfC2 {
		x.NotServing(fmt.Sprintf("server %s is waiting for servers 7 and 8 of C1", x.Server))
	}
})
