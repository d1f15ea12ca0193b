package filecmd_test

import (
	"cmp"
	"context"
	"encoding/binary"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// olderComment begins a rejected file that has no retry ids.
const olderComment = "# 2 transfers from pay.csv, refused in batch may. No money was moved for them.\n"

// payTypo pays typoPayroll and its corrected rejected file, whose text it returns.
func (o *office) payTypo() string {
	o.t.Helper()
	rest := strings.ReplaceAll(o.reject(fromShop+"--batch may", "pay.csv", typoPayroll), "bne:", "ben:")
	o.want(carefully+"--batch may-again", "rest.csv", rest, exit.OK, "paid: 20.00 EUR")
	return rest
}

func TestRejectedFileOfAnOlderClientIsRefused(t *testing.T) {
	o := newOffice(t)
	o.payTypo()
	o.want(carefully+"--batch may-again", "old.csv", olderComment+"from,to,amount\nshop:eur,ben:eur,21\n", exit.Usage, "batch may can retry its lines too")
}

func TestRejectedFileWithoutRetryIDsUnderAnotherBatch(t *testing.T) {
	for name, c := range map[string]struct{ header, ana, ben string }{
		"by position": {"from,to,amount\n", "shop:eur,ana:eur,1\n", "shop:eur,ben:eur,2\n"},
		"by id":       {"id,from,to,amount\n", "a,shop:eur,ana:eur,1\n", "b,shop:eur,ben:eur,2\n"},
	} {
		t.Run(name, func(t *testing.T) {
			const refusal = "only batch may-again knows"
			o := newOffice(t)
			top := olderComment + c.header

			// Only the printed batch pays the file.
			o.want(carefully, "a.csv", top+c.ana+c.ben, exit.Usage, refusal, "a.csv --batch may-again")
			o.want(carefully+"--batch may-again", "b.csv", top+c.ana+strings.Replace(c.ben, "ben:", "bne:", 1), exit.Refused, "1 committed")

			// Her line is recognized alone, and with another payee.
			o.want(carefully, "c.csv", top+c.ana, exit.Usage, refusal)
			o.want(carefully+"--batch other", "d.csv", top+strings.Replace(c.ana, "ana:", "ben:", 1)+c.ben, exit.Usage, refusal)

			// That batch retries its own refusals.
			o.want(carefully+"--batch may-again --retry", "b.csv", top+c.ana+c.ben, exit.OK, "paid: 2.00 EUR")
		})
	}
}

func TestRetryThatWasRefundedDoesNotCountAsPaid(t *testing.T) {
	const advice = "A retry_id pays only once"
	for name, undo := range map[string]func(*office, string){
		"with its file": func(o *office, rest string) {
			o.want("reverse --batch may-again --file", "rest.csv", rest, exit.OK, "reversed: 20.00 EUR")
			o.want("file-transfer --batch may-again", "rest.csv", rest, exit.Usage, advice)
		},
		"by itself": func(o *office, rest string) {
			retry := bank.Attempt{First: bank.NewFileBatch("may").ID(2), Number: 1}
			clitest.MustRun(o.t, o, "reverse", retry.ID().String())

			// Repeating the command asks for no new payment.
			o.want("file-transfer --batch may-again", "rest.csv", rest, exit.OK)
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOffice(t)
			rest := o.payTypo()
			undo(o, rest)

			// A correction or a new batch does ask for one.
			o.want("file-transfer --batch may-again", "rest.csv", strings.ReplaceAll(rest, "ben:", "ana:"), exit.Usage, advice)
			o.want("file-transfer --batch fixed", "rest.csv", rest, exit.Usage, advice)

			// The advice pays the line.
			o.want("file-transfer", "new.csv", "from,to,amount\nshop:eur,ana:eur,20\n", exit.OK, "paid: 20.00 EUR")
		})
	}
}

// patientBank ignores the deadlines of look-ups, so that a slow machine gets the same answers.
type patientBank struct{ app.Backend }

func (b patientBank) LookUp(ctx context.Context, ts []client.Transfer) ([]client.Known, error) {
	return b.Backend.LookUp(context.WithoutCancel(ctx), ts)
}

func TestRejectedIDNamesItsRetry(t *testing.T) {
	o := newOffice(t)
	rest := o.reject(fromShop+"--global-ids --batch may", "pay.csv", "id,to,amount\nG2,bne:eur,2\n")
	o.want(carefully, "rest.csv", strings.ReplaceAll(rest, "bne:", "ben:"), exit.OK, "1 committed")
	first, err := client.TransferID("G2")
	require.NoError(t, err)
	retry := bank.Attempt{First: first, Number: 1}.ID().String()

	// Without a look-up, these cannot say that no file has paid the id.
	unsure := map[string]int{"cancel G2": exit.Unknown, "get-transfer G2": exit.Unavailable}
	for _, command := range []string{"resolve G2", "resolve G2 -o json", "resolve G2 -o table", "cancel G2", "get-transfer G2", "reverse G2",
		"transfer shop:eur bne:eur 2 --id G2", "transfer shop:eur ben:eur 2 --id G2", "transfer shop:eur ben:eur 2 --id G2 -o table",
		"transfer shop:eur ben:eur 2 --id G2 -o json", "transfer 1 2 2 --id " + first.String()} {
		code, out := clitest.RunLine(t, patientBank{o}, command)
		require.Contains(t, out, retry, command)
		require.NotContains(t, out, "new id", command)
		require.NotContains(t, out, "new --id", command)

		// A failed look-up loses the note.
		without, out := clitest.RunLine(t, &faultyBank{Backend: o, down: true}, command)
		code = cmp.Or(unsure[command], code)
		require.Equal(t, code, without, command)
		require.NotContains(t, out, retry, command)
	}

	// The retry counts as a payment with bank-wide ids, so next month's export gets no warning.
	o.want(fromShop+"--fail-on-warning --global-ids --batch june", "pay.csv", "id,to,amount\nG3,ben:eur,2\n", exit.OK, "1 committed")
}

func TestRejectedFileWithAnAddedLine(t *testing.T) {
	o := newOffice(t)
	more := o.payTypo() + "shop:eur,ana:eur,3,,,,,\n"
	o.want("file-transfer", "more.csv", more, exit.Usage, "is a new payment")
	o.want("file-transfer --batch more --again", "more.csv", more, exit.OK, "paid: 3.00 EUR")

	// The added line has the protection of any other.
	o.want("file-transfer --batch named", "copy.csv", more, exit.Usage, samePayments)
	o.want("file-transfer", "more.csv", more, exit.Usage, repeatRefusal, "!whole file")
}

func TestRejectedFilesOfTwoBatchesAreNotBothPaid(t *testing.T) {
	const file = "to,amount\nbne:eur,2\n"
	o := newOffice(t)

	// The line gets two retry ids.
	first := o.reject(fromShop+"--batch a", "pay.csv", file)
	second := o.reject(fromShop+"--batch b --again", "pay.csv", file)
	o.want("file-transfer", "a.csv", strings.ReplaceAll(first, "bne:", "ben:"), exit.OK)
	o.want("file-transfer", "b.csv", strings.ReplaceAll(second, "bne:", "ben:"), exit.Usage, samePayments, "ran as two batches")
}

func TestUnchangedSaysWhyItCannotSendIDs(t *testing.T) {
	o := newOffice(t)
	o.Backend = &faultyBank{Backend: o.Backend, down: true}
	o.want(fromShop+"--batch may --unchanged", "pay.csv", "id,to,amount\na,ana:eur,1\n", exit.Unavailable, "even with --unchanged")
}

func TestGlobalRunsShareThePaidMarkerWithOlderClients(t *testing.T) {
	o := newOffice(t)
	var digest bank.PaymentsDigest
	digest.Add("shop:eur", "ana:eur", "1e1", "")
	var words []byte
	for _, word := range digest {
		words = binary.BigEndian.AppendUint64(words, word)
	}
	marker := func(day string) client.ID {
		return hashedID("raftbank file-transfer payments\x00%spaid\x00%s", words, day)
	}

	// Last month's marker does not say which ids were used, so it stops nothing.
	_, err := o.Cancel(t.Context(), marker("2026-04-01"))
	require.NoError(t, err)
	o.want(fromShop+"--fail-on-warning --global-ids --batch may", "pay.csv", "id,to,amount\nA-2,ana:eur,10\n", exit.OK)

	// This run has left the same kind of marker.
	known, err := app.TransfersOf(o).Probe(t.Context(), marker("2026-05-01"))
	require.NoError(t, err)
	require.Equal(t, client.Aborted, known[0].Result.Outcome)
}
