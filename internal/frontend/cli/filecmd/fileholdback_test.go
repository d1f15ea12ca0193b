package filecmd_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

// outageHistory has a payment between clusters in its second line. The two lines below depend on it,
// the second of them indirectly. The last line does not.
const outageHistory = `from,to,amount,effective_date,reference
2,1,1,2020-01-01,before
1,1001,2,2020-01-02,late
1001,1002,3,2020-01-03,direct
@world,1002,4,2020-01-04,indirect
2,3,5,2020-01-05,free
`

// lateBank is a bank of two clusters in which chosen payments between them time out.
type lateBank struct {
	clitest.Teller
	late sync.Map // the payers whose next payment times out
}

// newLateBank also makes a new working directory, in which history.csv has the given text.
func newLateBank(t *testing.T, history string) *lateBank {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("history.csv", []byte(history), 0o600))
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	served.RaiseTo(ledger.Level)
	b := &lateBank{T: t, Bank: clitest.ClientOf(t, served)}
	served.Intercept(func(m wire.Message) {
		prepare, ok := m.(*wire.PrepareRequest)
		if !ok {
			return
		}
		for rest := prepare.Records; len(rest) > 0; {
			var op ledger.Operation
			op, rest = ledger.First(rest)
			if isPayers := (op[0].Debit() <= 1000) == (prepare.Shard == 1); isPayers {
				continue
			}
			if _, late := b.late.LoadAndDelete(op[0].Debit()); late { // recovery reaches the payee's cluster before the payment does
				items := []wire.Inquiry{{ID: op.ID(), Digest: op.Digest()}}
				served.Handle(shard.ServerID(prepare.Shard), &wire.InquireRequest{Header: prepare.Header, Poison: true, Reason: ledger.ReasonTimedOut, Items: items})
			}
		}
	})
	return b
}

// timeOut makes the next payment of an account to another cluster time out.
func (b *lateBank) timeOut(payer shard.Account) { b.late.Store(payer, true) }

var advisedCommand = regexp.MustCompile(`run: raftbank (.*)`)

// advice runs a command that must exit with 3 and print some texts. It returns the commands that it advises.
func (b *lateBank) advice(line string, texts ...string) (commands []string) {
	b.Helper()
	code, out := clitest.RunLine(b.T, b.Bank, line)
	require.Equal(b, exit.Refused, code, out)
	for _, text := range texts {
		require.Contains(b, out, text)
	}
	for _, match := range advisedCommand.FindAllStringSubmatch(out, -1) {
		commands = append(commands, match[1])
	}
	return commands
}

// wantStatement checks the references of an account's payments, oldest first.
func (b *lateBank) wantStatement(account string, want ...string) {
	b.Helper()
	rows := clitest.CSVOf(b.T, clitest.MustRun(b.T, b.Bank, "history", account, "--posted", "-o", "csv"))
	column := slices.Index(rows[0], "reference")
	var got []string
	for _, row := range slices.Backward(rows[1 : len(rows)-1]) { // without the header and the opening
		got = append(got, row[column])
	}
	require.Equal(b, want, got, account)
}

func (b *lateBank) wantWholeHistory() {
	b.Helper()
	b.wantStatement("1", "before", "late")
	b.wantStatement("1001", "late", "direct")
	b.wantStatement("1002", "direct", "indirect")
}

const holdingBack = carefully + "history.csv --batch history --hold-back"

func TestHoldBackKeepsTheOrderThroughATimeout(t *testing.T) {
	withIDs := "id," + regexp.MustCompile(`(?m)^.*,2020-01-0(\d),.*$`).ReplaceAllString(outageHistory, "h$1,$0")
	for name, c := range map[string]struct{ history, command string }{
		"by position":   {outageHistory, holdingBack},
		"no flag":       {outageHistory, "file-transfer history.csv --batch history"},
		"table":         {outageHistory, holdingBack + " -o table"},
		"ids":           {withIDs, holdingBack},
		"bank-wide ids": {withIDs, holdingBack + " --global-ids --fail-on-abort"},
		"one date":      {regexp.MustCompile(`2020-01-0\d`).ReplaceAllString(outageHistory, "2020-01-01"), holdingBack},
		"no batch name": {strings.Replace(outageHistory, "@world", "1003", 1), carefully + "history.csv --hold-back"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newLateBank(t, c.history)
			const counts = "1 transfer aborted, and every refusal is timed_out; 2 later lines not sent"

			// The run in which the line times out pays only what does not depend on it.
			b.timeOut(1)
			next := b.advice(c.command, "2 committed", counts)
			require.Len(t, next, 1)

			// So does a later run.
			b.advice(c.command+" --batch "+strings.Fields(next[0])[3], "0 committed", counts)
			b.wantStatement("1002")

			// The retry pays the line and those that wait for it, and nothing twice.
			b.Want(exit.OK, next[0], "3 committed")
			b.Want(exit.OK, next[0], "nothing new: 5 committed and 0 refused")
			b.wantWholeHistory()
		})
	}
}

func TestHoldBackOutlastsARetryThatTimesOut(t *testing.T) {
	b := newLateBank(t, outageHistory)
	b.timeOut(1)
	first := b.advice(holdingBack)
	b.timeOut(1)
	second := b.advice(first[0], "1 transfer aborted, and every refusal is timed_out; 2 later lines not sent")

	b.advice(holdingBack, "2 later lines not sent")
	b.Want(exit.OK, second[0], "3 committed")
	b.wantWholeHistory()
}

func TestHoldBackReachesTheNextWindow(t *testing.T) {
	const first = "1,1001,1,2020-01-01\n"
	b := newLateBank(t, historyHeader+strings.Repeat(first, payrun.WindowLines)+"1001,1002,1,2020-01-02\n")
	b.timeOut(1)
	for range 2 { // the line times out in the first run
		b.advice(holdingBack, "0 committed", "16,384 later lines not sent")
	}
}

func TestHoldBackStopsOnlyLaterLines(t *testing.T) {
	const header, late = "id,from,to,amount\n", "b,1,1001,1\n"
	b := newLateBank(t, header+late)
	b.timeOut(1)
	b.advice(holdingBack)

	require.NoError(t, os.WriteFile("history.csv", []byte(header+"a,1,2,1\n"+late+"c,1,3,1\n"), 0o600))
	b.advice(holdingBack, "1 committed", "1 later line not sent")
	b.Has(map[string]string{"2": "11", "3": "10"})
}

const outOfOrder = "paying refused lines later puts them out of order"

func TestHistoryWarnsThatRetriesAreOutOfOrder(t *testing.T) {
	const uncovered = "4,5,99,2020-01-06,uncovered\n"
	for name, c := range map[string]struct {
		flags string
		warns bool
	}{
		"plain output":        {"", true},
		"a table":             {" -o table", true},
		"a report":            {" --rejected refused.csv", true},
		"no order to be kept": {" --unordered", false},
	} {
		t.Run(name, func(t *testing.T) {
			b := newLateBank(t, outageHistory+uncovered)
			code, out := clitest.RunLine(t, b.Bank, "file-transfer history.csv --batch history"+c.flags)
			require.Equal(t, exit.Refused, code, out)
			require.Equal(t, c.warns, strings.Contains(out, outOfOrder), out)
		})
	}
}

func TestRetryOfAHistoryTakesOnlyTimeouts(t *testing.T) {
	// The first window has one date, so it does not show that the file is a history.
	oneDay := strings.Repeat("@world,7,1,2020-01-01,\n", payrun.WindowLines)
	b := newLateBank(t, strings.Replace(outageHistory, "\n", "\n4,5,11,2020-01-01,uncovered\n"+oneDay, 1))
	b.timeOut(1)
	next := b.advice("file-transfer history.csv --batch history")
	b.Want(exit.OK, "transfer 6 4 1")

	next = b.advice(next[0], "3 committed", outOfOrder)
	b.Has(map[string]string{"5": "10"})

	// A user who does not mind the order can still pay the other line.
	require.Contains(t, next[0], "--hold-back=false")
	b.Want(exit.OK, next[0], "1 committed")
}

// The cluster of the payee keeps no content of a payment that has timed out before reaching it.
func TestTimeoutIsRetriedWhicheverClusterStoresIt(t *testing.T) {
	b := newLateBank(t, historyHeader+"1001,1,2,2020-01-01\n1,2,12,2020-01-02\n")
	b.timeOut(1001)
	next := b.advice(holdingBack, "every refusal is timed_out")

	b.Want(exit.OK, next[0], "2 committed")
}

func TestRetryOfATimeoutIsNotOutOfOrder(t *testing.T) {
	b := newLateBank(t, outageHistory)
	b.timeOut(1)
	_, out := clitest.RunLine(t, b.Bank, holdingBack)
	require.Contains(t, out, "every refusal is timed_out")
	require.NotContains(t, out, outOfOrder)
}

func TestHoldBackNamesOtherRefusals(t *testing.T) {
	b := newLateBank(t, outageHistory+"4,5,99,2020-01-06,uncovered\n4,5,1,2020-01-07,past\n")
	b.timeOut(1)
	b.advice(holdingBack, "2 transfers aborted, 1 of them for another reason than timed_out; 2 later lines", outOfOrder)
	b.wantStatement("5", "past")
}

func TestDryRunLeavesOutHeldBackLines(t *testing.T) {
	b := newLateBank(t, outageHistory)
	b.timeOut(1)
	b.advice(holdingBack)

	require.NoError(t, os.WriteFile("history.csv", []byte(outageHistory+"4,5,7,2020-01-06,new\n"), 0o600))
	b.Want(exit.Refused, holdingBack+" --dry-run", "held_back", "2 lines that would be held back", "total: 7 in 1 transfer")
}

func TestWithoutHoldBackLaterLinesPassATimeout(t *testing.T) {
	for _, flag := range []string{"--hold-back=false", "--unordered"} {
		b := newLateBank(t, outageHistory)
		b.timeOut(1)
		b.Want(exit.Refused, "file-transfer history.csv --batch history "+flag, "4 committed", "timed out", flag)
	}
}

func TestHistoryGoesOnAfterALineWasPaidByHand(t *testing.T) {
	b := newLateBank(t, outageHistory)
	b.timeOut(1)
	_, out := clitest.RunLine(t, b.Bank, "file-transfer history.csv --batch history --rejected refused.csv")
	b.Want(exit.OK, "transfer 1 1001 2 --effective-date 2020-01-02 --reference late")

	// The first command that is printed is the one for this case.
	before, command, found := strings.Cut(out, ": raftbank ")
	require.True(t, found, out)
	require.Contains(t, before, "in another way")
	command, _, _ = strings.Cut(command, "\n")
	b.Want(exit.Refused, command, "2 committed")

	b.wantWholeHistory()
}

func TestHoldBackOfABatchWithoutMarkers(t *testing.T) {
	// A file of numbered accounts gets none if it first runs without flags.
	const header, late = "from,to,amount,reference\n", "1,1001,2,late\n"
	b := newLateBank(t, header+late)
	b.timeOut(1)
	b.Want(exit.Refused, "file-transfer history.csv", "1 refused")

	require.NoError(t, os.WriteFile("history.csv", []byte(header+late+"1001,1002,3,direct\n"), 0o600))
	next := b.advice("file-transfer history.csv --batch history.csv --hold-back")
	b.Want(exit.OK, next[0], "2 committed")
	b.wantStatement("1001", "late", "direct")
}

func TestHoldBackNeedsAnOrder(t *testing.T) {
	newLateBank(t, outageHistory).Want(exit.Usage, holdingBack+" --unordered", "cannot be used with --unordered")
}
