package filecmd_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

const (
	inMay    = "--batch may"
	retryMay = "--batch may --retry"

	// The payer cannot afford these lines, so the bank refuses and stores them.
	tooMuchForAna = "ana:eur,5000\n"
	tooMuchForBen = "ben:eur,6000\n"
)

func TestPrintedRetryPaysOnlyTheRefusedLines(t *testing.T) {
	for name, c := range map[string]struct{ file, flags string }{
		"positions":       {payroll, ""},
		"a table":         {payroll, "-o table"},
		"a report":        {payroll, "--rejected refused.xlsx"},
		"ids":             {mayPayout, ""},
		"again":           {mayPayout, "--batch dec --again"},
		"bank-wide ids":   {mayPayout, "--global-ids"},
		"a strict reader": {payroll, "--strict --fail-on-warning"},
	} {
		for _, inShell := range []bool{false, true} {
			t.Run(fmt.Sprint(name, " ", inShell), func(t *testing.T) {
				d := newDesk(t)
				d.Want(exit.OK, "account set ben:eur --state frozen")
				retry := d.advised(d.pay("pay.csv", c.file, c.flags, exit.Refused), "To pay the refused lines")

				// The line stays refused for as long as its cause remains.
				d.Want(exit.Refused, retry, "1 refused")
				d.Want(exit.OK, "account set ben:eur --state open")
				d.office.inShell = inShell
				d.office.want(strings.Replace(retry, "pay.csv ", "", 1), "pay.csv", c.file, exit.OK, "paid: 20.00 EUR")
				d.Want(exit.OK, retry, "nothing new: 2 committed")
				d.wantPaid(10, 20)
			})
		}
	}
}

func TestCorrectedLineNeedsRetry(t *testing.T) {
	const ana = "to,amount\nana:eur,10\n"
	for name, wrong := range map[string]string{
		"stored":          tooMuchForBen,
		"missing account": "bne:eur,20\n",
		"same account":    "shop:eur,20\n",
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			d.pay("pay.csv", ana+wrong, inMay, exit.Refused)

			// Appending a line is no edit.
			d.pay("pay.csv", ana+wrong+"ana:eur,1\n", inMay, exit.Refused)
			d.wantPaid(11, 0)

			refusal := d.pay("pay.csv", ana+"ben:eur,20\nana:eur,1\n", inMay, exit.Usage)
			require.Len(t, printedCommand.FindAllString(refusal, -1), 1)
			d.Want(exit.OK, d.advised(refusal, "as they are now")+" --dry-run", "total: 20.00 EUR")
			d.wantPaid(11, 0)
			d.Want(exit.OK, d.advised(refusal, "as they are now"))
			d.wantPaid(11, 20)

			// The corrected file is now the batch's, also for undoing it.
			d.Want(exit.OK, fromShop+"pay.csv "+inMay, "nothing new: 3 committed")
			d.Want(exit.OK, "reverse --file pay.csv --from shop:eur "+inMay, "reversed: 31.00 EUR")
		})
	}
}

func TestRefusedLineThatMovesDownIsNotPaidUnasked(t *testing.T) {
	d := newDesk(t)
	d.pay("pay.csv", "to,amount\nbne:eur,20\n", inMay, exit.Refused)

	d.pay("pay.csv", "to,amount\nnew:eur,1\nben:eur,20\n", inMay, exit.Usage)
	d.wantPaid(0, 0)
}

func TestRetriedPaymentsAreASubsetOfTheFile(t *testing.T) {
	const header = "to,amount\n"
	d := newDesk(t)
	d.pay("pay.csv", header+tooMuchForAna+tooMuchForBen, inMay, exit.Refused)

	// Refused lines may change places. Ana is paid in the second one.
	d.pay("pay.csv", header+tooMuchForBen+"ana:eur,10\n", retryMay, exit.Refused)
	d.wantPaid(10, 0)

	// Her line cannot leave that place for the refused one.
	for _, flags := range []string{inMay, retryMay, retryMay + " --again"} {
		require.Contains(t, d.pay("pay.csv", header+"ana:eur,10\n"+tooMuchForBen, flags, exit.Usage), "as a retry")
		require.Contains(t, d.pay("pay.csv", header+"ana:eur,10\n", flags, exit.Usage), "nothing was sent")
	}
	d.pay("pay.csv", header+tooMuchForAna+tooMuchForBen, inMay, exit.Usage)
	d.wantPaid(10, 0)

	d.pay("pay.csv", header+"ben:eur,20\nana:eur,10\n", retryMay, exit.OK)
	d.wantPaid(10, 20)
}

func TestRetryComparesTheTextOfEveryPaidLine(t *testing.T) {
	// Any other run compares only the first 100.
	top := "to,amount,reference\n" + strings.Repeat("ana:eur,1,Tip\n", 100)
	const one, two = "ben:eur,600,INV-1\n", "ben:eur,600,INV-2\n"
	d := newDesk(t)
	d.pay("pay.csv", top+one+two, inMay, exit.Refused)
	d.Want(exit.OK, "transfer @world shop:eur 600")

	require.Contains(t, d.pay("pay.csv", top+two+one, retryMay, exit.Usage), "another reference")
	d.pay("pay.csv", top+one+two, retryMay, exit.OK)
	d.wantPaid(100, 1200)
}

func TestRetryFindsAPaidLineThatWasRenumbered(t *testing.T) {
	d := newDesk(t)
	d.pay("pay.csv", "id,to,amount\nR09,left:eur,5\nR10,ben:eur,20\n", inMay, exit.Refused)

	refusal := d.pay("pay.csv", "id,to,amount\nR09,ben:eur,20\n", retryMay, exit.Usage)
	require.Contains(t, refusal, `under the id "R10"`)
	d.wantPaid(0, 20)

	d.Want(exit.OK, d.advised(refusal, "still due"))
	d.wantPaid(0, 40)
}

func TestRetryNeedsABatchThatHasBegun(t *testing.T) {
	for _, file := range []string{payroll, mayPayout} {
		d := newDesk(t)
		require.Contains(t, d.pay("pay.csv", file, "--retry", exit.Usage), "needs --batch")
		require.Contains(t, d.pay("pay.csv", file, retryMay, exit.Usage), "no record of a batch may")
		d.pay("pay.csv", file, inMay, exit.OK)
		require.Contains(t, d.pay("pay.csv", file, "--batch mai --retry --again", exit.Usage), "no record of a batch mai")
		d.wantPaid(10, 20)
	}
}

// cancelLine begins the batch may without sending a valid line, and cancels the one in a place.
func (d desk) cancelLine(file string, place int) {
	d.Bank = unsentTransfers{d.office}
	d.pay("pay.csv", file, inMay, exit.Unavailable)
	d.Bank = d.office
	d.Want(exit.OK, "cancel "+bank.NewFileBatch("may").ID(place).String())
}

func TestRetryLeavesSomeLinesAlone(t *testing.T) {
	const refused, corrected = "to,amount\nana:eur,10\nbne:eur,20\n", "to,amount\nana:eur,10\nben:eur,20\n"

	t.Run("cancelled", func(t *testing.T) {
		d := newDesk(t)
		d.cancelLine(corrected, 2)
		for _, flags := range []string{inMay, retryMay} {
			out := d.pay("pay.csv", corrected, flags, exit.Refused)
			require.Contains(t, out, "its id was cancelled")
			require.Empty(t, printedCommand.FindAllString(out, -1))
		}
		d.wantPaid(10, 0)
	})

	t.Run("undone", func(t *testing.T) {
		d := newDesk(t)
		d.pay("pay.csv", mayPayoutTypo, inMay, exit.Refused)
		d.Want(exit.OK, "reverse --file pay.csv --from shop:eur "+inMay)
		out := d.pay("pay.csv", "id,to,amount\n2026-05-ben,ben:eur,20\n", retryMay, exit.Refused)
		require.Contains(t, out, "its batch was undone")
		d.wantPaid(0, 0)
	})

	t.Run("refused without the marker", func(t *testing.T) {
		d := newDesk(t)
		d.Bank = &faultyBank{Backend: d.office, skipped: hashedID("raftbank file-transfer numbering\x00may\x00retry")}
		d.pay("pay.csv", refused, inMay, exit.Refused)
		d.Bank = d.office
		for range 2 {
			require.Contains(t, d.pay("pay.csv", corrected, retryMay, exit.Refused), "0.7.0 or older")
		}
		d.wantPaid(10, 0)
	})

	t.Run("refused by another batch", func(t *testing.T) {
		d := newDesk(t)
		d.pay("pay.csv", mayPayoutTypo, "--global-ids --batch april", exit.Refused)
		d.office.served.NowNs = time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC).UnixNano()
		d.pay("pay.csv", mayPayoutTypo+"later,ana:eur,1\n", "--global-ids "+inMay, exit.Refused)
		require.Contains(t, d.pay("pay.csv", mayPayout, "--global-ids "+retryMay, exit.Refused), "another batch refused it")
		d.wantPaid(11, 0)

		d.pay("pay.csv", mayPayout, "--global-ids --batch april --retry", exit.OK)
		d.wantPaid(11, 20)
	})
}

func TestRetryWithAnUnknownOutcomeIsPaidOnce(t *testing.T) {
	d := newDesk(t)
	d.pay("pay.csv", typoPayroll, inMay, exit.Refused)
	lossy := &faultyBank{Backend: d.office}
	lossy.losesAnswer.Store(true)
	d.Bank = lossy

	resume := d.advised(d.pay("pay.csv", payroll, retryMay, exit.Unknown), "finish the batch")
	require.Contains(t, resume, "--retry")
	d.Want(exit.OK, resume, "nothing new")
	d.wantPaid(10, 20)
}

func TestRetryUsesUpTheRefusedIDOnEveryCluster(t *testing.T) {
	const command, corrected = "file-transfer --global-ids --batch may", "id,from,to,amount\nINV-1,1001,1002,3\n"
	o := newOffice(t)
	o.want(command, "pay.csv", "id,from,to,amount\nINV-1,1,2,99\n", exit.Refused)

	// The retry is not sent while the refused id could still pay.
	id, err := client.TransferID("INV-1")
	require.NoError(t, err)
	o.broken, o.brokenID = errors.New("C3 did not answer"), id
	o.want(command+" --retry", "pay.csv", corrected, exit.Unavailable, "0 committed, 1 not applied")
	o.broken = nil
	o.want(command+" --retry", "pay.csv", corrected, exit.OK, "1 committed")

	// Another correction arrives late under the refused id, on a cluster that took part in neither.
	result, _ := o.Transfer(t.Context(), client.Transfer{ID: id, From: 2001, To: 2002, Amount: client.Units(3)})
	require.Equal(t, client.Aborted, result.Outcome)

	// The retry has the refused id as text, and a later export counts the line as paid.
	record, err := o.GetTransfer(t.Context(), bank.Attempt{First: id, Number: 1}.ID())
	require.NoError(t, err)
	require.Equal(t, "INV-1", client.ParseNote(record.Text).Metadata["retry_of"])
	o.want(carefully+"--global-ids --batch june", "june.csv", corrected, exit.OK, "nothing new: 1 committed")
}

func TestPlayMoneyIsRetriedWithoutMarkers(t *testing.T) {
	d := newDesk(t)
	d.save("play.txt", "1,2,15\n3,1,9\n")
	before := d.office.cancels.Load()
	_, out := clitest.RunLine(t, d.Bank, "file-transfer play.txt")
	require.Equal(t, before, d.office.cancels.Load())

	d.Want(exit.OK, d.advised(out, "To pay the refused lines"), "1 committed")
	d.Has(map[string]string{"1": "4", "2": "25"})
}

func TestLineThatWasPaidByHandIsNotRetried(t *testing.T) {
	const ana = "id,to,amount\na,ana:eur,10\n"
	d := newDesk(t)
	d.pay("pay.csv", ana+"b,bne:eur,20\nc,ana:eur,5000\n", inMay, exit.Refused)
	d.Want(exit.OK, "transfer shop:eur ben:eur 20 --id b")

	// The bank knows of that payment by its id.
	d.pay("pay.csv", ana+"b,ben:eur,20\nc,ana:eur,5\n", retryMay, exit.Usage)

	// An amount of zero leaves the line out.
	d.pay("pay.csv", ana+"b,ben:eur,0\nc,ana:eur,5\n", retryMay, exit.OK)
	d.pay("pay.csv", ana+"b,ben:eur,0\nc,ana:eur,5\n", inMay, exit.OK)
	d.wantPaid(15, 20)
}

func TestCorrectionMayRestoreLastMonthsPayments(t *testing.T) {
	d := newDesk(t)
	d.pay("pay.csv", payroll, "--batch april", exit.OK)
	d.office.served.NowNs = time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	d.pay("pay.csv", typoPayroll, inMay+" --again", exit.Refused)

	d.pay("pay.csv", payroll, retryMay, exit.OK)
	d.wantPaid(20, 40)
}
