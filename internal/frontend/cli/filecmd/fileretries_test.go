package filecmd_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payfile"
	"raftbank/lab/fixtures/clitest"
)

// reject runs a file of which some lines are refused, and returns the rejected file that 0.11.0 would
// have written. Without ids, the file must have no other line than a header above its transfers.
func (o *office) reject(command, name, text string, phrases ...string) string {
	o.t.Helper()
	path := filepath.Join(o.t.TempDir(), "report.csv")
	o.want(command+" --rejected '"+path+"'", name, text, exit.Refused, phrases...)
	report, err := os.ReadFile(path)
	require.NoError(o.t, err)
	rows := clitest.CSVOf(o.t, string(report))[1:]
	batch := bank.NewFileBatch(rows[0][1])
	column, _, err := bank.New(o, nil).Files(app.Operator).Started(o.t.Context(), batch)
	require.NoError(o.t, err)

	var rest strings.Builder
	fmt.Fprintf(&rest, "# %d transfers from %s, refused in batch %s.\n%s\n", len(rows), name, batch.Name, payfile.RetryNotice)
	rest.WriteString("from,to,amount,currency,reference,date,id,retry_id\n")
	for _, row := range rows {
		place, err := strconv.Atoi(row[0])
		require.NoError(o.t, err)
		if strings.Contains(text, "amount") {
			place--
		}
		global, _ := client.TransferID(row[9]) // it is used only if it is valid
		first := map[bank.IDColumn]client.ID{"": batch.ID(place), bank.BatchIDs: batch.KeyID(row[9]), bank.FileIDs: bank.FileID(row[9]), bank.GlobalIDs: global}
		retry := payfile.RetryID{First: first[column], Attempt: 1}
		fmt.Fprintf(&rest, "\n# line %s: %s\n%s,,%s,%s\n", row[0], row[10], strings.Join(row[3:6], ","), strings.Join(row[7:10], ","), retry)
	}
	return rest.String()
}

const (
	carefully   = "file-transfer --strict --fail-on-warning "
	typoPayroll = "to,amount\nana:eur,10.00\nbne:eur,20.00\n"
)

func TestRefusedRetryIsFinalWithinItsBatch(t *testing.T) {
	o := newOffice(t)
	rest := o.reject("file-transfer --batch may", "pay.csv", "ana:eur,ben:eur,5 # rent\n")
	o.want(carefully+"--batch again", "rest.csv", rest, exit.Refused, "1 refused", "--batch again --strict --fail-on-warning --retry")

	// Ana gets money, but continuing the batch pays nothing. Another batch would pay the line.
	o.want(fromShop, "funds.csv", "ana:eur,50\n", exit.OK)
	o.want(carefully+"--batch again", "rest.csv", rest, exit.Refused, "nothing new: 0 committed and 1 refused")
	o.want(carefully+"--batch other --dry-run", "rest.csv", rest, exit.OK, "total: 5.00 EUR")

	// The printed command pays it, and every other batch then knows that.
	o.want(carefully+"--batch again --retry", "rest.csv", rest, exit.OK, "paid: 5.00 EUR")
	o.want(carefully+"--batch new", "rest.csv", rest, exit.OK, "nothing new: 1 committed")
}

func TestReversalFindsRetries(t *testing.T) {
	o := newOffice(t)
	rest := o.reject(fromShop+"--batch may", "pay.csv", typoPayroll)
	rest = strings.Replace(rest, "bne:eur,20", "ben:eur,25", 1)
	o.want(carefully+"--batch again", "rest.csv", rest, exit.OK, "paid: 25.00 EUR")

	// The original file reports the payment that was made.
	o.want(fromShop+"--batch may -o jsonl", "pay.csv", typoPayroll, exit.OK, `"to":"ben:eur","amount":"2500"`, "paid by all runs: 35.00 EUR")

	// The rejected file reverses it only under the batch that paid it.
	o.want("reverse --dry-run --batch other --file", "rest.csv", rest, exit.Refused, "other_run")
	o.want("reverse --dry-run --batch again --file", "rest.csv", rest, exit.OK, "to reverse: 25.00 EUR")

	// The original file reverses both lines, and neither is paid again.
	o.want("reverse --from shop:eur --batch may --file", "pay.csv", typoPayroll, exit.OK, "reversed: 35.00 EUR in 2 lines")
	o.want(carefully+"--batch new --again", "rest.csv", rest, exit.Usage, "was refunded")
}

func TestRejectedFileAndRetryPayALineOnce(t *testing.T) {
	const header, gus, zoe = "to,amount\n", "gus:eur,2\n", "zoe:eur,3\n"

	t.Run("the rejected file comes first", func(t *testing.T) {
		d := newDesk(t)
		rest := d.office.reject(fromShop+inMay, "pay.csv", typoPayroll)
		d.office.want("file-transfer", "rest.csv", strings.ReplaceAll(rest, "bne:", "ben:"), exit.OK)

		// The original is finished as it is. A retry needs the line as it was paid.
		d.pay("pay.csv", typoPayroll, inMay, exit.OK)
		d.pay("pay.csv", typoPayroll, retryMay, exit.Usage)
		require.Contains(t, d.pay("pay.csv", payroll, retryMay, exit.OK), "nothing new")
		d.wantPaid(10, 20)
	})

	for name, retried := range map[string]string{"swapped": zoe + gus, "deleted": zoe, "inserted": "new:eur,1\n" + gus + zoe} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			rest := d.office.reject(fromShop+inMay, "pay.csv", header+gus+zoe)

			// The retry pays Zoe under another chain than the rejected file would.
			d.Open("zoe:eur")
			d.pay("pay.csv", header+retried, retryMay+" --fail-on-abort=false", exit.OK)
			for _, flags := range []string{"", "--batch other --again"} {
				d.office.want("file-transfer "+flags, "rest.csv", rest, exit.Usage, "can no longer be paid from a rejected file")
			}
			d.Has(map[string]string{"zoe:eur": "300"})
		})
	}
}

func TestLineThatAnEarlierReleaseCancelledIsLeftToItsRejectedFile(t *testing.T) {
	d := newDesk(t)
	d.cancelLine(typoPayroll, 1)
	rest := d.office.reject(fromShop+inMay, "pay.csv", typoPayroll)

	require.Contains(t, d.pay("pay.csv", payroll, retryMay, exit.Refused), "to a rejected file, pay it from there")
	d.office.want("file-transfer", "rest.csv", strings.ReplaceAll(rest, "bne:", "ben:"), exit.OK, "paid: 10.00 EUR")
	d.wantPaid(10, 20)
}

func TestRunThatStoppedBelowARefusalContinuesWithoutAWarning(t *testing.T) {
	const file = "to,amount\nleft:eur,1\nana:eur,2\n"
	o := newOffice(t)
	bank := o.Backend
	o.Backend = unsentTransfers{bank}
	o.want(fromShop+"--batch may", "pay.csv", file, exit.Unavailable, "1 refused")
	o.Backend = bank
	o.want(fromShop+"--batch may --fail-on-warning", "pay.csv", file, exit.Refused, "paid: 2.00 EUR")
}

// unsentTransfers is a bank that no transfer reaches.
type unsentTransfers struct{ app.Backend }

func (unsentTransfers) Transfer(_ context.Context, t client.Transfer) (client.Result, error) {
	return client.Result{Transfer: t, Outcome: client.Unavailable}, client.ErrUnavailable
}

func TestAddingOrDroppingGlobalIDsPaysNothingTwice(t *testing.T) {
	const global = fromShop + "--global-ids --batch "
	o := newOffice(t)

	// Weekly exports may have the same amounts under new ids.
	o.want(global+"w1", "pay.csv", "id,to,amount\nA-1,ana:eur,5\n", exit.OK, "1 committed")
	o.want(global+"w2", "pay.csv", "id,to,amount\nA-2,ana:eur,5\n", exit.OK, "1 committed")

	// The flag changes the ids of the same lines, which are found although the amounts differ.
	o.want(fromShop+"--batch w3", "pay.csv", "id,to,amount\nA-2,ana:eur,6\n", exit.Usage, usedID)
	o.want(fromShop+"--batch w3", "pay.csv", "id,to,amount\nA-3,ana:eur,6\n", exit.OK, "1 committed")
	o.want(global+"w4", "pay.csv", "id,to,amount\nA-3,ana:eur,7\n", exit.Usage, usedID)

	// A bank-wide id of other accounts says nothing about a file.
	o.want(fromShop+"--batch w5", "pay.csv", "id,to,amount\nA-1,ben:eur,8\n", exit.OK, "1 committed")
}

func TestUncheckedRunSaysWhatItCannotDo(t *testing.T) {
	o := newOffice(t)
	o.Backend = &faultyBank{Backend: o.Backend, down: true}
	o.want(fromShop+"--batch may --unchanged", "pay.csv", typoPayroll, exit.Refused, "This run cannot be recorded", "wait until every cluster answers", "!--retry")
}
