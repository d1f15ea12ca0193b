package transport

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/support/requestlog"
)

// loggedBy returns the request log of a server with one client, without times and addresses. ask sends
// a request and has the server give it some replies.
func loggedBy(t *testing.T, held keys.Rights, logsCallers bool, talk func(ask func(wire.Message, ...wire.Reply))) string {
	t.Helper()
	var text bytes.Buffer
	log, own := requestlog.New(&text, func(int, error) { t.Error("lines were lost") }), keys.New(testKeys)
	s := start(t, 1, func(o *Options) { o.Authority, o.Requests = own, log })
	h := wire.Hello{Token: token(t, own, held, time.Hour)}
	if logsCallers {
		h.LogsCallers = true
	}
	c, _, err := Dial(t.Context(), s.Addr(), h)
	require.NoError(t, err)
	number := uint64(0)
	talk(func(m wire.Message, replies ...wire.Reply) {
		number++
		wire.HeaderOf(m).Request = number
		require.NoError(t, c.Send(m))
		if Refusal("tester", held, m) != "" {
			_, err := c.Receive()
			require.NoError(t, err)
			return
		}
		conn := s.in.next(t).conn
		for _, r := range replies {
			r.Request = number
			s.Send(Envelope{Conn: conn, Message: &r})
		}
	})
	c.Close()
	s.Close()
	log.Close()
	return regexp.MustCompile(`\{"time":"[^"]+","token":"tester","remote":"127[^"]+",|"|\}|0{25}`).ReplaceAllString(text.String(), "")
}

func payments(ids ...byte) (records []ledger.Record) {
	for _, id := range ids {
		op := ledger.Operation{ledger.Transfer{ID: ledger.TransferID{15: id}, Debit: 1, Credit: 2, Amount: ledger.Units(1)}.Record()}
		records = append(records, op.WithText("a secret reference")...)
	}
	return records
}

func wantLines(t *testing.T, got string, want ...string) {
	t.Helper()
	got = regexp.MustCompile(`,details:.*`).ReplaceAllString(got, "") // see requestdetails_test.go
	require.Equal(t, strings.Join(want, "\n")+"\n", got)
}

var (
	firstCommitted = wire.Reply{Status: wire.StatusOK, Committed: []wire.Run{{Count: 1}}}
	eraseNine      = []ledger.Change{ledger.EraseText(ledger.TransferID{15: 9})}
)

func TestChangingRequestsAreLogged(t *testing.T) {
	short := wire.Reply{Status: wire.StatusOK, Results: []wire.Result{{Item: 1, State: ledger.Aborted, Reason: ledger.ReasonInsufficientFunds}}}
	got := loggedBy(t, keys.Transfer, true, func(ask func(wire.Message, ...wire.Reply)) { // its claim does not count
		ask(&wire.TransferRequest{Records: payments(1)}, firstCommitted)
		ask(&wire.BalanceRequest{}, wire.Reply{Status: wire.StatusOK})
		ask(&wire.TransferRequest{Records: payments(2, 3)}, firstCommitted, short)
		ask(&wire.TransferRequest{Records: payments(4)}, short)
		ask(&wire.PrepareRequest{Records: payments(5), Digests: []ledger.Digest{{}}}, wire.Reply{Status: wire.StatusOK, Voted: []wire.Run{{Count: 1}}})
		ask(&wire.TransferRequest{Records: payments(6)}, wire.Reply{Status: wire.StatusNotLeader})
		ask(&wire.ChangeRequest{Changes: eraseNine})
		ask(&wire.TransferRequest{Records: payments(7, 8)}, firstCommitted)
	})
	wantLines(t, got,
		"operation:transfer,id:1,outcome:ok",
		"operation:transfer,id:2,outcome:answered,items:2,committed:1,refused:1",
		"operation:transfer,id:4,outcome:refused,reason:insufficient_funds",
		"operation:prepare,id:5,outcome:prepared",
		"operation:transfer,id:6,outcome:refused,reason:not_leader",
		"operation:erase_text,id:9,outcome:refused,reason:forbidden",
		"operation:transfer,id:7,outcome:unknown,reason:disconnected,items:2,committed:1")
}

func TestAClientServersPaymentsAreNotLoggedAgain(t *testing.T) {
	got := loggedBy(t, keys.Accounts|keys.Operate, true, func(ask func(wire.Message, ...wire.Reply)) {
		ask(&wire.TransferRequest{Records: payments(1)}, firstCommitted)
		ask(&wire.TransferRequest{Records: payments(2)}, firstCommitted)
		ask(&wire.ChangeRequest{Changes: eraseNine}, wire.Reply{Status: wire.StatusOK, Results: []wire.Result{{Code: ledger.ResultChanged}}})
	})
	wantLines(t, got, "operation:payments_logged_by_client", "operation:erase_text,id:9,outcome:ok")
}

func TestEveryRequestThatNeedsMoreThanReadingIsDescribed(t *testing.T) {
	for _, m := range requests() {
		need, what, _ := rightFor(0, m)
		var r openRequest
		switch logged := r.describe(m); m.(type) {
		case *wire.FinishRequest, *wire.InquireRequest, *wire.AuditRequest, *wire.QueryRequest: // only in some forms, or never
		default:
			if need != 0 {
				require.Equal(t, need != keys.Read, logged, what)
			}
		}
	}
	for kind := ledger.ChangeKind(1); (ledger.Change{byte(kind)}).Known(); kind++ {
		if kind != ledger.ChangeChart {
			require.NotEmpty(t, changeNames[kind], "change %d has no name", kind)
		}
	}
}
