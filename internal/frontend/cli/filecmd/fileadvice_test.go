package filecmd_test

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// desk runs files in a working directory of its own, so that printed commands can be run as they are.
// shop:eur has 1,000.00, and ana:eur and ben:eur have nothing.
type desk struct {
	clitest.Teller
	office *office
}

func newDesk(t *testing.T) desk {
	o := newOffice(t)
	t.Chdir(t.TempDir())
	return desk{clitest.Teller{T: t, Bank: o}, o}
}

func (d desk) save(name, text string) {
	require.NoError(d, os.WriteFile(name, []byte(text), 0o600))
}

// pay saves a file and runs it from shop:eur. It returns the output.
func (d desk) pay(name, text, flags string, code int) string {
	d.Helper()
	d.save(name, text)
	got, out := clitest.RunLine(d.T, d.Bank, fromShop+"'"+name+"' "+flags)
	require.Equal(d, code, got, out)
	return out
}

// advised returns the command in the line of an output that has a phrase.
func (d desk) advised(out, phrase string) string {
	d.Helper()
	for _, match := range printedCommand.FindAllStringSubmatch(out, -1) {
		if strings.Contains(match[1], phrase) {
			return match[2]
		}
	}
	require.Fail(d, "no such advice", "%q in\n%s", phrase, out)
	return ""
}

// wantPaid checks the balances of Ana and Ben, in euros.
func (d desk) wantPaid(ana, ben int) {
	d.Helper()
	d.Has(map[string]string{"ana:eur": fmt.Sprint(100 * ana), "ben:eur": fmt.Sprint(100 * ben)})
}

const (
	mayPayout     = "id,to,amount\n2026-05-ana,ana:eur,10\n2026-05-ben,ben:eur,20\n"
	mayPayoutTypo = "id,to,amount\n2026-05-ana,ana:eur,10\n2026-05-ben,bne:eur,20\n"
)

func TestCorrectedCopyWithIDsIsRefused(t *testing.T) {
	for name, follow := range map[string]func(d desk, refusal string){
		"continue the first batch": func(d desk, _ string) {
			d.pay("payout-v2.csv", mayPayout, "--batch payout.csv --retry", exit.OK)
			d.wantPaid(10, 20)
		},
		"delete the listed lines": func(d desk, _ string) {
			d.pay("payout-v2.csv", "id,to,amount\n2026-05-ben-2,ben:eur,20\n", "", exit.OK)
			d.wantPaid(10, 20)
		},
		"pay again": func(d desk, refusal string) {
			command := d.advised(refusal, "pay the whole file again")
			d.Want(exit.OK, command)
			d.Want(exit.Usage, command, "has already finished")
			d.wantPaid(20, 20)
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			d.pay("payout.csv", mayPayoutTypo, "", exit.Refused)

			refusal := d.pay("payout-v2.csv", mayPayout, "", exit.Usage)
			require.Contains(t, refusal, `payout-v2.csv:2: the id "2026-05-ana" was paid on 20`)
			require.Contains(t, refusal, `payout-v2.csv:3: the id "2026-05-ben" was refused on 20`)
			d.wantPaid(10, 0)

			follow(d, refusal)
		})
	}
}

func TestNextPayrollWithNewIDsNeedsNoFlag(t *testing.T) {
	for _, flags := range [][2]string{{"", ""}, {"--batch may", ""}, {"--batch may", "--batch june"}} {
		d := newDesk(t)
		d.pay("payroll.csv", mayPayout, flags[0], exit.OK)
		out := d.pay("payroll.csv", strings.ReplaceAll(mayPayout, "-05-", "-06-"), flags[1], exit.OK)
		require.NotContains(t, out, "warning")
		d.wantPaid(20, 40)

		// Undoing May leaves June alone.
		d.save("payroll.csv", mayPayout)
		d.Want(exit.OK, "reverse --file payroll.csv --from shop:eur "+flags[0])
		d.wantPaid(10, 20)
	}
}

func TestRowNumbersArePaidEveryWeekWithAgain(t *testing.T) {
	const rows = "id,to,amount\n1,ana:eur,10\n2,gus:eur,5\n"
	d := newDesk(t)
	for week := range 3 {
		d.pay("wages.csv", rows, fmt.Sprintf("--batch week%d --again", week), exit.Refused)
	}
	d.wantPaid(30, 0)

	// Each week has a refusal of its own, and can be undone by itself.
	d.Open("gus:eur")
	d.pay("wages.csv", rows, "--batch week2 --retry", exit.OK)
	d.Want(exit.OK, d.advised(d.pay("wages.csv", rows, "--batch week1 --retry", exit.Usage), "still due"))
	d.Has(map[string]string{"gus:eur": "1000"})
	d.Want(exit.OK, "reverse --file wages.csv --from shop:eur --batch week1", "reversed: 15.00 EUR")
}

func TestAgainKeepsUnusedIDsForAllFiles(t *testing.T) {
	d := newDesk(t)
	d.pay("payout.csv", mayPayout, "--batch may --again", exit.OK)
	require.Contains(t, d.pay("other.csv", "id,to,amount\n2026-05-ben,ben:eur,21\n", "", exit.Usage), usedID)
}

func TestNewIDOfABatchWithItsOwnIDsCountsAsUsed(t *testing.T) {
	const header, veteran, newcomer = "id,to,amount\n", "101,ana:eur,5\n", "103,ben:eur,9\n"
	d := newDesk(t)
	d.pay("may.csv", header+veteran, "", exit.OK)
	d.pay("june.csv", header+veteran+newcomer, "--batch june --again", exit.OK)

	require.Contains(t, d.pay("rest.csv", header+newcomer, "", exit.Usage), `the id "103" was sent on`)
}

// A batch of 0.10.0 leaves no trace of its ids, so those that another batch has used are not all that
// was paid.
func TestFileOfAnEarlierReleaseIsNotCalledPartlyPaid(t *testing.T) {
	const header, ana, ben = "id,to,amount\n", "101,ana:eur,5\n", "102,ben:eur,9\n"
	d := newDesk(t)
	beginWithOwnIDs(t, d.Bank, "may")
	d.Bank = &faultyBank{Backend: d.Bank, skipped: bank.SeenMarker("101")}
	d.pay("may.csv", header+ana+ben, "--batch may", exit.OK)

	refusal := d.pay("copy.csv", header+ana+ben, "", exit.Usage)

	require.Contains(t, refusal, "has 1 id that another batch has used")
	require.Contains(t, refusal, "other lines may have been paid too")
	require.NotContains(t, refusal, "delete the listed ones")
}

func TestReversedIDIsNotCalledPaid(t *testing.T) {
	d := newDesk(t)
	d.pay("wrong.csv", "id,to,amount\nK-1,ana:eur,100\n", "", exit.OK)
	d.Want(exit.OK, "reverse --file wrong.csv --from shop:eur")

	refusal := d.pay("right.csv", "id,to,amount\nK-1,ana:eur,10\n", "", exit.Usage)

	require.Contains(t, refusal, "2 was reversed")
	require.NotContains(t, refusal, "delete the listed ones")
}

func TestPayoutIDIdentifiesTheLines(t *testing.T) {
	typo, fixed := "Payout "+mayPayoutTypo, "Payout "+mayPayout
	d := newDesk(t)
	d.pay("q.csv", typo, "", exit.Refused)
	require.Contains(t, d.pay("q2.csv", fixed, "", exit.Usage), usedID)

	// A batch that was begun without that column continues by position.
	d = newDesk(t)
	d.pay("q.csv", "Payout id,to,amount\n2026-05-ana,ana:eur,10\n", "--batch may --columns ignore=A", exit.OK)
	d.pay("q.csv", fixed, "--batch may", exit.OK)
	d.wantPaid(10, 20)
}

func TestRepeatedRunWithRefusalsFirstOffersARetry(t *testing.T) {
	d := newDesk(t)
	d.pay("pay.csv", typoPayroll, "", exit.Refused)
	d.Open("bne:eur")

	out := d.pay("pay.csv", typoPayroll, "", exit.Usage)
	d.Want(exit.OK, d.advised(out, ""))

	d.Has(map[string]string{"ana:eur": "1000", "bne:eur": "2000"})
}

func TestPrintedCommandsKeepTheTokenFile(t *testing.T) {
	d := newDesk(t)
	d.Bank = withRights{d.Bank}
	d.save("token", "read,transfer")
	out := d.pay("pay.csv", typoPayroll, "--token-file token --rejected rest.csv", exit.Refused)
	require.Contains(t, d.advised(out, ""), "--token-file token")
}

func TestEditedFileIsNotBlamedOnAnOldRelease(t *testing.T) {
	d := newDesk(t)
	d.save("pay.csv", "from,to,amount\nshop:eur,ana:eur,1\n")
	d.Want(exit.OK, "file-transfer pay.csv --batch may")
	d.save("pay.csv", "from,to,amount\nshop:eur,ana:eur,2\n")
	code, out := clitest.RunLine(t, d.Bank, "file-transfer pay.csv --batch may")
	require.Equal(t, exit.Usage, code)
	require.NotContains(t, out, "0.2.0")
}

func TestRefusalsNameTheFlagThatSettlesThem(t *testing.T) {
	d := newDesk(t)
	d.save("staff.csv", "Personalnr.;Name;Konto;Betrag\n1;Ana;ana:eur;1,00\n")
	d.Want(exit.Usage, "file-transfer staff.csv", "--from ACCOUNT")
	d.Want(exit.OK, fromShop+"staff.csv")

	const total = "to;amount\nana:eur;12,5\nben:eur;1.300\nSumme;1.312,50\n"
	require.Contains(t, d.pay("total.csv", total, "", exit.Usage), "--decimal-mark")
	d.pay("total.csv", total, "--decimal-mark , --dry-run", exit.OK)

	require.Contains(t, d.pay("hash.csv", "id,to,amount\n#1002,ben:eur,2\n", "", exit.Usage), "in quotes")
	d.pay("hash.csv", "id,to,amount\n\"#1002\",ben:eur,2\n", "", exit.OK)
	d.wantPaid(1, 2)
}

func TestAppendedLineMayNotHaveAnOlderID(t *testing.T) {
	const june = "id,to,amount\n2026-06-ana,ana:eur,1\n"
	d := newDesk(t)
	d.pay("may.csv", mayPayout, "", exit.OK)
	d.office.served.StopClockAt(time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC))
	d.pay("june.csv", june, "--batch june", exit.OK)
	require.Contains(t, d.pay("june.csv", june+"2026-05-ben,ben:eur,20\n", "--batch june", exit.Usage), usedID)
}

// Release 0.10.0 continues a batch with an id column only if that has no marker for --global-ids.
func TestOlderClientsCannotContinueABatchWithFileIDs(t *testing.T) {
	d := newDesk(t)
	d.pay("payout.csv", mayPayout, "--batch may", exit.OK)
	known, err := app.TransfersOf(d.Bank).Probe(t.Context(), hashedID("raftbank file-transfer numbering\x00may\x00global"))
	require.NoError(t, err)
	require.True(t, bank.IsUsed(known[0]))
}

// racingBank calls before ahead of the first look-up of an id.
type racingBank struct {
	app.Backend
	id     client.ID
	before func()
}

func (b racingBank) LookUp(ctx context.Context, ts []client.Transfer) ([]client.Known, error) {
	if len(ts) > 0 && ts[0].ID == b.id {
		b.before()
	}
	return b.Backend.LookUp(ctx, ts)
}

// The other run begins and pays after this one has found the batch to be new.
func TestConcurrentRunsOfOneBatchWithAgainPayOnce(t *testing.T) {
	d := newDesk(t)
	other := sync.OnceFunc(func() { d.pay("payout.csv", mayPayout, "--batch may --again", exit.OK) })
	late := d
	late.Bank = racingBank{d.Bank, bank.FileID("2026-05-ana"), other}

	late.pay("payout.csv", mayPayout, "--batch may --again", exit.Usage)

	d.wantPaid(10, 20)
}

func TestRepeatWithoutIDsIsRefused(t *testing.T) {
	const edited = payroll + "ana:eur,1\n"
	for name, c := range map[string]struct {
		first, file, text, flags string
		ana                      int // after the whole file is paid again
	}{
		"second download":     {file: "pay (1).csv", text: payroll, ana: 20},
		"new batch name":      {first: "--batch a", file: "pay.csv", text: payroll, flags: "--batch b", ana: 20},
		"edited, no batch":    {first: "--batch a", file: "pay.csv", text: edited, ana: 21},
		"unchanged, no batch": {first: "--batch a", file: "pay.csv", text: payroll, ana: 20},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			d.pay("pay.csv", payroll, c.first, exit.OK)
			command := d.advised(d.pay(c.file, c.text, c.flags, exit.Usage), "pay the whole file again")
			require.Regexp(t, `--batch .+ --again`, command)
			d.wantPaid(10, 20)

			d.Want(exit.OK, command)
			d.Want(exit.Usage, command, "has already finished")
			d.wantPaid(c.ana, 40)
		})
	}
}

// The first run is killed after its payments, but before it has recorded that it paid.
func TestRunThatWasKilledIsNotRepeated(t *testing.T) {
	o := newOffice(t)
	o.served.StopClockAt(time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC))
	healthy := o.Backend
	o.Backend = afterTransfer{healthy, func() { o.killed.Store(true) }}
	o.want(fromShop+"--batch a", "pay.csv", payroll, exit.OK)
	o.Backend = healthy
	o.killed.Store(false)

	o.want(fromShop+"--batch b", "pay.csv", payroll, exit.Usage, samePayments)
}

// afterTransfer calls a function after each transfer.
type afterTransfer struct {
	app.Backend
	then func()
}

func (b afterTransfer) Transfer(ctx context.Context, t client.Transfer) (client.Result, error) {
	defer b.then()
	return b.Backend.Transfer(ctx, t)
}

func TestOvertakenBatchContinuesOnlyWithAgain(t *testing.T) {
	d := newDesk(t)
	d.pay("pay.csv", "to,amount\nana:eur,10\n", "--batch may", exit.OK)
	d.pay("pay.csv", "to,amount\nben:eur,7\n", "--batch june", exit.OK)

	refusal := d.pay("pay.csv", payroll, "--batch may", exit.Usage)
	d.Want(exit.OK, d.advised(refusal, "still due"))

	d.wantPaid(10, 27)
}

func TestRefusedLinesFailTheCommand(t *testing.T) {
	const broke = "to,amount\nana:eur,5000\n"
	d := newDesk(t)
	d.pay("a.csv", broke, "--batch a", exit.Refused)
	d.pay("a.csv", broke, "--batch a", exit.Refused)
	require.Contains(t, d.pay("a.csv", broke, "--batch a --fail-on-abort=false", exit.OK), "--fail-on-abort=false --retry")
}

func TestFileWithoutEvenAHeaderIsRefused(t *testing.T) {
	d := newDesk(t)
	for _, text := range []string{"", "\ufeff\r\n", "# May\n"} {
		d.pay("pay.csv", text, "", exit.Usage)
	}
	d.pay("pay.csv", "to,amount\n", "", exit.OK)
}

func TestNextMonthUnderTheSameBatchIsRefused(t *testing.T) {
	const rent = "to,amount,reference\nana:eur,75,"
	d := newDesk(t)
	d.pay("rent.csv", rent+"January\n", "--batch rent", exit.OK)
	refusal := d.pay("rent.csv", rent+"February\n", "--batch rent", exit.Usage)

	// For the same payment, the text can be emptied.
	d.pay("rent.csv", rent+"\n", "--batch rent", exit.OK)
	d.wantPaid(75, 0)

	d.save("rent.csv", rent+"February\n")
	d.Want(exit.OK, d.advised(refusal, "is a new payment"))
	d.wantPaid(150, 0)
}

func TestPaidRejectedFileIsNotBlamedOnAnUnusedBatch(t *testing.T) {
	d := newDesk(t)
	d.save("rest.csv", d.office.reject(fromShop+inMay, "pay.csv", typoPayroll))
	d.Open("bne:eur")
	d.Want(exit.OK, "file-transfer rest.csv")

	d.Want(exit.Usage, "file-transfer rest.csv --batch unused --again", "pay once in any batch")
}

var comments = regexp.MustCompile(`(?m)^#.*$`)

func TestUndoneBatchAndItsRejectedFileAreRefused(t *testing.T) {
	for name, c := range map[string]struct{ typo, fixed string }{"positions": {typoPayroll, payroll}, "ids": {mayPayoutTypo, mayPayout}} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			rest := d.office.reject(fromShop+inMay, "pay.csv", c.typo)
			d.save("pay.csv", c.typo)
			d.Want(exit.OK, "reverse --file pay.csv --from shop:eur --batch may")
			d.Open("bne:eur")

			// The rejected file is recognized by its retry ids, also without its comments.
			d.save("rest.csv", comments.ReplaceAllString(rest, ""))
			code, out := clitest.RunLine(t, d.Bank, "file-transfer rest.csv")
			require.Equal(t, exit.Usage, code, out)
			d.Has(map[string]string{"bne:eur": "0"})
			d.Want(exit.OK, d.advised(out, "still due"))
			d.Has(map[string]string{"bne:eur": "2000"})

			// The reversed line does not count as paid.
			d.pay("pay.csv", c.typo, "--batch may", exit.Usage)
			d.pay("pay.csv", c.fixed, "--batch may-2 --again", exit.OK)
			d.wantPaid(10, 20)
		})
	}
}

func TestUndoneBatchStopsARejectedFileWithoutRetryIDs(t *testing.T) {
	d := newDesk(t)
	d.Bank = &faultyBank{Backend: d.Bank, skipped: hashedID("raftbank file-transfer numbering\x00may\x00retry")}
	d.pay("pay.csv", typoPayroll, inMay, exit.Refused)
	d.save("rest.csv", olderComment+"shop:eur,bne:eur,20.00\n")
	d.Want(exit.OK, "reverse --file pay.csv --from shop:eur --batch may")
	d.Open("bne:eur")

	d.Want(exit.Usage, "file-transfer rest.csv --batch may-again", "a batch that was undone")
}

func TestIDsThatWereReadAsWindows1252AreNotPaidAgain(t *testing.T) {
	const turkish, garbled = "id,to,amount\nMaaş-1,ana:eur,10\nb,ben:eur,20\n", "id,to,amount\nMaaþ-1,ana:eur,10\n"
	for name, old := range map[string]bool{"batch of 0.10.0": true, "new batch": false} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			if old {
				beginWithOwnIDs(t, d.Bank, "may")
			}
			d.pay("pay.csv", garbled, "--batch may", exit.OK)

			require.Contains(t, d.pay("pay.csv", turkish, "--batch may", exit.Usage), `the id "Maaş-1" was sent as "Maaþ-1"`)
			d.Want(exit.Usage, "reverse --file pay.csv --from shop:eur --batch may", "was sent as")
			d.wantPaid(10, 0)

			// Either advice resumes the batch.
			d.pay("pay.csv", strings.Replace(turkish, "ş", "\xfe", 1), "--batch may --encoding windows-1252", exit.OK)
			d.pay("pay.csv", strings.Replace(turkish, "ş", "þ", 1), "--batch may", exit.OK)
			d.wantPaid(10, 20)
		})
	}
}

// Only the last line is paid, and then moves up by more than the positions that every run looks up.
func TestManyRemovedLinesAreDetected(t *testing.T) {
	const header, last = "to,amount\n", "ana:eur,10\n"
	d := newDesk(t)
	d.pay("pay.csv", header+strings.Repeat("ben:eur,0\n", 1500)+last, "--batch may", exit.OK)

	require.Contains(t, d.pay("pay.csv", header+last, "--batch may", exit.Usage), "lines have been removed")
}

func TestNumberedAccountsWithACurrencyAreRealMoney(t *testing.T) {
	o := newOffice(t)
	o.want("file-transfer", "pay.csv", "1,2,1\n", exit.OK)
	o.want("file-transfer", "copy.csv", "1,2,1\n", exit.OK)

	o.currency = "JPY"
	o.want("file-transfer", "yen.csv", "3,4,1\n", exit.OK)
	o.want("file-transfer", "yen (1).csv", "3,4,1\n", exit.Usage, samePayments, "--batch")
}

func TestShellKeepsItsWaysWithPlayMoney(t *testing.T) {
	const file = "1,2,1\n3,4,99\n"
	o := newOffice(t)
	o.inShell = true
	o.want("file-transfer --batch a", "t.txt", file, exit.OK, "1 committed, 1 refused")
	o.want("file-transfer --batch b", "t.txt", file, exit.OK, "1 committed, 1 refused", samePayments)
	o.want("file-transfer --batch c --fail-on-abort", "t.txt", file, exit.Refused)

	// Named accounts get the rules of the command line.
	o.want(fromShop+"--batch d", "pay.csv", typoPayroll, exit.Refused)
	o.want(fromShop+"--batch e", "pay.csv", typoPayroll, exit.Usage, samePayments)
}

func TestCourseFileForMoreAccountsGetsAHint(t *testing.T) {
	const hint, course = "demo --accounts 9000", "Set Number,Transactions,Live Nodes\n1,\"(12, %d, 2)\",\n"
	o := newOffice(t)
	o.want("file-transfer", "a.csv", fmt.Sprintf(course, 4500), exit.Refused, hint)
	o.want("file-transfer", "b.csv", fmt.Sprintf(course, 99999), exit.Refused, "!"+hint)
	o.want("file-transfer", "c.csv", "12,4500,2\n", exit.Refused, "!"+hint)
}
