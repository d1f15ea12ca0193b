package filecmd_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/shell"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/sessiontest"
)

const (
	payroll       = "to,amount\nana:eur,10.00\nben:eur,20.00\n"
	payrollPaid   = "paid: 30.00 EUR in 2 transfers"
	repeatRefusal = "was run with the same payments under a named batch on "
	samePayments  = "a file with the same payers, payees and amounts"
	usedID        = "that another batch has used"
)

// office runs commands against one bank, each from a new workstation.
type office struct {
	app.Backend
	t        *testing.T
	day      int // counted from 1 May 2026
	demo     bool
	inShell  bool
	currency string // of the numbered accounts, as far as the commands know
	served   *sessiontest.Bank
	cancels  atomic.Int64 // retries cancel their earlier ids concurrently
	broken   error        // if set, cancellations fail with this error
	killed   atomic.Bool  // the command can write no more markers
	brokenID client.ID    // if set, only those of this id do
}

func newOffice(t *testing.T) *office {
	served, stop := sessiontest.Serve()
	t.Cleanup(stop)
	clitest.AddSearch(t, served)
	served.RaiseTo(ledger.Level)
	o := &office{Backend: clitest.StaysOpen{Backend: clitest.ClientOf(t, served)}, t: t, served: served}
	o.want("account import", "book.csv", "name,currency,balance\nshop:eur,EUR,1000\nana:eur,EUR,0\nben:eur,EUR,0\n", exit.OK)
	return o
}

func (o *office) Cancel(ctx context.Context, id client.ID) (client.Result, error) {
	o.cancels.Add(1)
	if o.killed.Load() {
		return client.Result{}, client.ErrClosed
	}
	if o.broken != nil && (o.brokenID.IsZero() || o.brokenID == id) {
		return client.Result{}, o.broken
	}
	return o.Backend.Cancel(ctx, id)
}

// want runs a command on a new file, and checks its output. A phrase that begins with ! must be absent.
func (o *office) want(command, name, text string, code int, phrases ...string) string {
	o.t.Helper()
	args, err := shell.SplitWords(command)
	if err != nil {
		o.t.Fatal(err)
	}
	var out strings.Builder
	a := app.New(strings.NewReader(""), &out, &out)
	a.Getenv = func(string) string { return "" }
	a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) {
		if o.currency != "" {
			a.Topology.Currency, _ = shard.ParseCurrency(o.currency)
		}
		return o, nil
	}
	a.InShell = o.inShell
	a.Now = func() time.Time { return time.Date(2026, 5, 1+o.day, 12, 0, 0, 0, time.UTC) }
	if o.demo {
		a.Faults = struct{ app.DemoControls }{}
	}
	got := cli.Run(o.t.Context(), a, append(args, clitest.NewFile(o.t, name, text)))
	for _, phrase := range phrases {
		phrase, absent := strings.CutPrefix(phrase, "!")
		if strings.Contains(out.String(), phrase) == absent {
			o.t.Errorf("%s %s: %q must be absent: %t\n%s", command, name, phrase, absent, &out)
		}
	}
	if got != code {
		o.t.Errorf("%s %s: exit %d, want %d\n%s", command, name, got, code, &out)
	}
	return out.String()
}

// beginWithOwnIDs begins a batch as releases up to 0.10.0 did for a file with an id column.
func beginWithOwnIDs(t *testing.T, b app.Backend, batch string) {
	require.NoError(t, bank.New(b, nil).Files(app.Operator).Start(t.Context(), bank.NewFileBatch(batch), bank.BatchIDs))
}

const fromShop = "file-transfer --from shop:eur "

func TestForgottenBatchIsRefused(t *testing.T) {
	o := newOffice(t)
	o.want(fromShop+"--batch may --dry-run", "pay.csv", payroll, exit.OK)
	if o.cancels.Load() != 0 {
		t.Errorf("a dry run wrote %d markers; want none", o.cancels.Load())
	}
	o.want(fromShop+"--strict --batch may", "pay.csv", payroll, exit.OK, payrollPaid, "!warning")
	o.day = 400
	for _, spelling := range []string{
		payroll,
		"\ufeffBetrag;Empfänger;Verwendungszweck\r\n20 €;BEN:EUR;Mai\r\n10,0;ana:eur;Mai\r\n",
		"id\tto\tamount_cents\n1\tana:eur\t1000\n2\tben:eur\t2000\n",
		"to,amount_minor\nana:eur,1000\nben:eur,2000\n",
	} {
		for _, flags := range []string{"", "--dry-run"} {
			text := o.want(fromShop+flags, "pay.csv", spelling, exit.Usage, repeatRefusal, "!paid:")
			if i := strings.Index(text, "To continue that run"); i < 0 || i > strings.Index(text, "To pay the whole file again") {
				t.Errorf("continuing must come first:\n%s", text)
			}
		}
	}
	o.want(fromShop+"--batch may", "pay.csv", payroll, exit.OK, "nothing new", "!warning")
	o.want(fromShop+"--batch june --again", "pay.csv", payroll, exit.OK, payrollPaid, "!warning")
	o.want(fromShop+"--batch july --again", "pay.csv", payroll, exit.OK, payrollPaid, "!warning")
	o.want(fromShop+"--unchanged --dry-run", "pay.csv", payroll, exit.Usage, samePayments)
	o.want(fromShop+"--global-ids --dry-run", "pay.csv", "id,to,amount\na,ana:eur,10\nb,ben:eur,20\n", exit.Usage, samePayments)

	// An edited file has other payments, but still has its name.
	for _, other := range []string{"ana:eur,20\nben:eur,10", "ana:eur,100\nben:eur,20", "ana:eur,10", "ana:eur,10\nben:eur,20\nben:eur,20\nben:eur,20"} {
		o.want(fromShop, "pay.csv", "to,amount\n"+other, exit.Usage, "!"+samePayments, "a file of this name ran under a named batch")
	}
}

func TestSamePaymentsAreRefusedFor35Days(t *testing.T) {
	o := newOffice(t)
	o.want(fromShop+"--batch may --again", "pay.csv", payroll, exit.OK, "!warning")
	o.day = 36
	o.want(fromShop+"--dry-run", "copy.csv", payroll, exit.OK, "!warning")
	o.day = 35
	o.want(fromShop+"--dry-run -q -o json", "copy.csv", payroll, exit.Usage, samePayments)
	o.want(fromShop, "pay.csv", payroll, exit.Usage, repeatRefusal)
	o.want(fromShop, "copy.csv", payroll, exit.Usage, samePayments)

	// A batch that has begun continues, whatever its payments now add up to.
	o.day = 70
	o.want(fromShop+"--batch part", "start.csv", "to,amount\nana:eur,10\n", exit.OK, "!warning")
	o.want(fromShop+"--batch part --again", "start.csv", payroll, exit.OK, "1 new, 1 already done")
	o.want(fromShop, "start.csv", payroll, exit.Usage, repeatRefusal)
}

func TestRunThatCannotBeRecordedSendsNothing(t *testing.T) {
	o := newOffice(t)
	o.broken = &client.Error{Code: client.CodeUnknown, Message: "C2 did not answer"}
	o.want(fromShop+"--batch may", "pay.csv", payroll, exit.Unavailable, "cannot start batch may", "nothing was sent")
	o.broken = nil
	o.want(fromShop+"--batch may", "pay.csv", payroll, exit.OK, payrollPaid)
}

func TestNumberedAccountsNeedNoMarkers(t *testing.T) {
	const file = "1,2,1\n3,4,1\n"
	o := newOffice(t)
	o.demo = true
	o.want("file-transfer --batch tour", "t.txt", file, exit.OK, "2 committed")
	o.want("file-transfer", "t.txt", file, exit.OK, "2 committed", "!warning")
	o.demo = false
	o.want("file-transfer", "u.txt", file, exit.OK, "2 committed", "!warning")
	o.want("file-transfer --again", "u.txt", file, exit.OK, "2 committed", "!warning")
	if o.cancels.Load() != 0 {
		t.Errorf("%d markers were written; want none", o.cancels.Load())
	}
	o.want("file-transfer --batch may", "v.txt", file, exit.OK, "2 committed")
	o.want("file-transfer", "v.txt", file, exit.Usage, repeatRefusal, "v.txt --again")
	o.want("file-transfer --again", "v.txt", file, exit.OK, "2 committed", "!warning")
}
