package filecmd_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

const (
	idHeader = "id,from,to,amount,reference\n"
	openGus  = "name,currency,balance\ngus:eur,EUR,0\n"
)

func TestRetriedLineDoesNotStandForOtherContent(t *testing.T) {
	const (
		command = carefully + "--fail-on-abort --batch coaches"
		october = idHeader + "1,ana:eur,ben:eur,10.00,October\n"
	)
	o := newOffice(t)

	// Ana has no money, so the bank refuses the line and stores it. The retry pays it in another form.
	rest := o.reject(carefully+"--batch coaches", "pay.csv", october, "1 refused")
	o.want(fromShop, "funds.csv", "ana:eur,50\n", exit.OK)
	rest = strings.Replace(rest, "10.00,,October", "11.00,,Oct.", 1)
	o.want(carefully+"--batch again", "rest.csv", rest, exit.OK, "paid: 11.00 EUR")

	// The refused line and its correction count as paid, with either text.
	o.want(command, "pay.csv", october, exit.OK, "nothing new: 1 committed")
	o.want(command, "pay.csv", idHeader+"1,ana:eur,ben:eur,11.00,Oct.\n", exit.OK, "nothing new: 1 committed")
	o.want(command, "pay.csv", idHeader+"1,ana:eur,ben:eur,11.00,October\n", exit.OK, "nothing new: 1 committed")

	// Any other line does not, and cannot be retried either.
	november := idHeader + "1,ana:eur,ben:eur,13.00,November\n"
	o.want(command, "pay.csv", november, exit.Usage, "differs from what batch coaches sent", "as a retry", "11.00 EUR", "!--retry")
	o.want(command, "pay.csv", idHeader+"1,ana:eur,nobody:eur,10.00,October\n", exit.Usage, "differs from what batch coaches sent")
	o.want(command+" -o json", "pay.csv", idHeader+"1,ana:eur,ben:eur,10.00,November\n", exit.Usage, "had another reference or date")

	// Only the line that was refused reverses the retry.
	o.want("reverse --batch coaches --file", "pay.csv", november, exit.Usage, "paid no line")
	o.want("reverse --batch coaches --fail-on-warning --file", "pay.csv", october, exit.OK, "reversed: 11.00 EUR")
}

func TestRetryOfAnUnstoredLineDoesNotStandForOtherContent(t *testing.T) {
	const (
		command = "file-transfer --batch tips -o json"
		tips    = idHeader + "1,shop:eur,gus:eur,47.00,Tips\n"
		gusLast = "2,shop:eur,gus:eur,45.00,Tips\n"
		moved   = idHeader + "1,shop:eur,ana:eur,12.00,Tips\n" + gusLast
	)
	o := newOffice(t)

	// Gus has no account yet, so the bank does not store the line. The retry pays another amount.
	rest := o.reject(command, "pay.csv", tips)
	o.want("account import", "gus.csv", openGus, exit.OK)
	o.want(carefully+"--batch again", "rest.csv", strings.Replace(rest, "47.00", "45.00", 1), exit.OK, "paid: 45.00 EUR")

	// The unchanged file and the correction count as paid.
	o.want(command, "pay.csv", tips, exit.OK, `"already_committed":1`)
	o.want(command, "pay.csv", idHeader+"1,shop:eur,gus:eur,45.00,Tips\n", exit.OK, `"already_committed":1`)

	// The ids only number the rows, and Gus has moved down. The line above him may be valid or not.
	o.want(command, "pay.csv", moved, exit.Usage, "which is unpaid")
	o.want(command, "pay.csv", idHeader+"1,shop:eur,zoe:eur,12.00,Tips\n"+gusLast, exit.Usage, "has changed since batch tips")
	o.want("reverse --batch tips --fail-on-warning --file", "pay.csv", moved, exit.Usage, "may be another payment")

	o.want("reverse --batch tips --fail-on-warning --file", "pay.csv", tips, exit.OK, "reversed: 45.00 EUR")
}

func TestLaterExportMayRepeatARetriedLine(t *testing.T) {
	const (
		command = carefully + "--global-ids -o json --batch "
		typo    = idHeader + "INV-1,shop:eur,bne:eur,20.00,\n"
	)
	o := newOffice(t)
	rest := o.reject(command+"may", "may.csv", typo)
	o.want(carefully+"--batch again", "rest.csv", strings.Replace(rest, "\nshop:eur,bne", "\nshop:eur,ben", 1), exit.OK, "paid: 20.00 EUR")

	// Another invoice may have the accounts and the amount of the retry.
	o.want(command+"june", "june.csv", typo+"INV-2,shop:eur,ben:eur,20.00,\n", exit.OK, `"committed":1`)

	o.want(command+"july", "july.csv", idHeader+"INV-1,shop:eur,ana:eur,20.00,\n", exit.Usage, "which is unpaid")
}

func TestEditedRetryThatWasReversedIsRefused(t *testing.T) {
	o := newOffice(t)
	rest := o.reject(fromShop+"--batch may", "pay.csv", "to,amount,reference\nbne:eur,20.00,Rent\nbne:eur,7.00,Bonus\n")
	correct := func(payee string) string {
		return strings.Replace(rest, "\nshop:eur,bne:eur,20", "\nshop:eur,"+payee+",20", 1)
	}

	// The first line goes to the wrong payee, and is reversed.
	o.want("file-transfer --batch wrong", "rest.csv", correct("ana:eur"), exit.Refused, "paid: 20.00 EUR")
	o.want("reverse --batch wrong --file", "rest.csv", correct("ana:eur"), exit.OK, "reversed: 20.00 EUR")

	// Its retry id cannot pay again, and the file's other line is not sent either.
	both := strings.Replace(correct("ben:eur"), "\nshop:eur,bne", "\nshop:eur,ben", 1)
	for _, flags := range []string{"--batch right", "--batch wrong", "--batch right --dry-run"} {
		o.want("file-transfer "+flags, "rest.csv", both, exit.Usage, "without the retry_id column", "nothing was sent", "!paid by all runs")
	}
	o.want("file-transfer --batch right", "rest.csv", strings.Replace(correct("ana:eur"), "Rent", "Deposit", 1), exit.Usage, "nothing was sent")
}

func TestReversedBankWideIDDoesNotCountAsPaid(t *testing.T) {
	const (
		command = "file-transfer --global-ids --batch "
		ana     = idHeader + "11-ana,shop:eur,ana:eur,11.00,\n"
		wrong   = ana + "11-ben,shop:eur,ben:eur,120.00,\n"
		right   = ana + "11-ben-2,shop:eur,ben:eur,12.00,\n"
	)
	o := newOffice(t)
	o.want(command+"nov", "nov.csv", wrong, exit.OK)

	// An export may repeat a line that was refunded for another reason.
	code, out := clitest.RunLine(t, o, "refund 11-ben all")
	require.Zero(t, code, out)
	o.want(command+"export --dry-run", "export.csv", wrong, exit.OK, "!of batch export")

	// The file is undone and corrected. Ana's line has kept its id, so it would not be paid.
	o.want("reverse --global-ids --batch nov --file", "nov.csv", wrong, exit.OK, "reversed: 11.00 EUR")
	o.want(command+"nov-2", "nov.csv", right, exit.Usage, "line 2", "was reversed")
	o.want(command+"nov-2", "nov.csv", strings.Replace(right, "11-ana", "11-ana-2", 1), exit.OK, "paid: 23.00 EUR")

	// The batch that paid it does not report success either.
	o.want(command+"nov", "nov.csv", wrong, exit.Usage, "was reversed")
}

func TestCorrectionInTheOriginalLeadsToARetry(t *testing.T) {
	for name, c := range map[string]struct{ flags, file string }{
		"positions":     {file: "from,to,amount\nshop:eur,ben:eur,700\nana:eur,ben:eur,5\n"},
		"ids":           {file: "id,from,to,amount\nE1,shop:eur,ben:eur,700\nE2,ana:eur,ben:eur,5\n"},
		"bank-wide ids": {file: "id,from,to,amount\nE1,shop:eur,ben:eur,700\nE2,ana:eur,ben:eur,5\n", flags: " --global-ids"},
	} {
		t.Run(name, func(t *testing.T) {
			command := carefully + "--batch july" + c.flags
			o := newOffice(t)
			o.want(command, "pay.csv", c.file, exit.Refused, "1 committed, 1 refused")

			out := o.want(command, "pay.csv", strings.Replace(c.file, "ana:eur", "shop:eur", 1), exit.Usage, "has changed since batch july refused 1 line")

			printed := printedCommand.FindAllString(out, -1)
			require.Len(t, printed, 1)
			require.Contains(t, printed[0], "--batch july ")
			require.Contains(t, printed[0], "--retry")
		})
	}
}

func TestInvalidLinesAreNotCountedAsNew(t *testing.T) {
	const file = "to,amount\nana:eur,5\nshop:eur,2\nshop:eur,1\n"
	o := newOffice(t)
	o.want(fromShop, "pay.csv", file, exit.Refused, "1 committed, 2 refused")

	o.want(fromShop+"--batch pay.csv", "pay.csv", file, exit.Refused, "0 new, 1 already done, 2 previously refused")
	o.want(fromShop, "pay.csv", file, exit.Usage, "1 committed, 2 refused; nothing was sent")
	o.want(fromShop+"--batch pay.csv", "pay.csv", file+"ben:eur,3\n", exit.Refused, "1 new, 1 already done, 2 previously refused")
}
