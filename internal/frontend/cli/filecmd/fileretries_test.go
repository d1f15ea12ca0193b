package filecmd_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
)

// reject runs a file of which some lines are refused, and returns the text of its rejected file.
func (o *office) reject(command, name, text string, phrases ...string) string {
	o.t.Helper()
	path := filepath.Join(o.t.TempDir(), "rest.csv")
	o.want(command+" --rejected '"+path+"'", name, text, exit.Refused, phrases...)
	rest, err := os.ReadFile(path)
	require.NoError(o.t, err)
	return string(rest)
}

const (
	carefully   = "file-transfer --strict --fail-on-warning "
	typoPayroll = "to,amount\nana:eur,10.00\nbne:eur,20.00\n"
)

func TestRefusedRetryIsFinalWithinItsBatch(t *testing.T) {
	o := newOffice(t)
	rest := o.reject("file-transfer --batch may", "pay.csv", "ana:eur,ben:eur,5 # rent\n")
	require.Contains(t, rest, "# rent")
	next := o.reject(carefully+"--batch again", "rest.csv", rest, "1 refused")

	// Ana gets money, but continuing the batch pays nothing. Another batch would pay the line.
	o.want(fromShop, "funds.csv", "ana:eur,50\n", exit.OK)
	o.want(carefully+"--batch again", "rest.csv", rest, exit.Refused, "nothing new: 0 committed and 1 refused")
	o.want(carefully+"--batch other --dry-run", "rest.csv", rest, exit.OK, "total: 5.00 EUR")

	// The next generation pays even under the same batch, and the older one then knows that.
	o.want(carefully+"--batch again", "next.csv", next, exit.OK, "paid: 5.00 EUR")
	o.want(carefully+"--batch new", "rest.csv", rest, exit.OK, "nothing new: 1 committed")
}

func TestRetryUsesUpTheRefusedIDOnEveryCluster(t *testing.T) {
	o := newOffice(t)
	rest := o.reject("file-transfer --global-ids --batch may", "pay.csv", "id,from,to,amount\nINV-1,1,2,99\n")
	rest = strings.Replace(rest, "\n1,2,99", "\n1001,1002,3", 1)

	// The retry is not sent while the refused id could still pay.
	id, err := client.TransferID("INV-1")
	require.NoError(t, err)
	o.broken, o.brokenID = errors.New("C3 did not answer"), id
	o.want("file-transfer --batch again", "rest.csv", rest, exit.Unavailable, "0 committed, 1 not applied")
	o.broken = nil
	o.want("file-transfer --batch again", "rest.csv", rest, exit.OK, "1 committed")

	// Another correction arrives late under the refused id, on a cluster that took part in neither.
	amount, err := client.ParseAmount("3")
	require.NoError(t, err)
	result, _ := o.Transfer(t.Context(), client.Transfer{ID: id, From: 2001, To: 2002, Amount: amount})
	require.Equal(t, client.Aborted, result.Outcome)

	// A later export counts the refused line as paid.
	o.want(carefully+"--global-ids --batch june", "june.csv", "id,from,to,amount\nINV-1,1,2,99\n", exit.OK, "nothing new: 1 committed", "1001 -> 1002")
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

func TestMovedRefusalsAreNoticed(t *testing.T) {
	const (
		command = fromShop + "--batch may -o json"
		header  = "to,amount\n"
		left    = "left:eur,1\n"
		gus     = "gus:eur,2\n"
	)
	o := newOffice(t)
	rest := o.reject(command, "pay.csv", header+left+gus)

	// An unchanged file runs, but one with a deleted or an inserted line does not.
	o.want(command, "pay.csv", header+left+gus, exit.Refused)
	o.want(command, "pay.csv", header+gus, exit.Usage, "may have moved up")
	o.want(command, "pay.csv", header+"new:eur,3\n"+left+gus, exit.Usage, "If lines were inserted above it")

	// Swapping the lines gives Gus a second retry id. That is noticed once the first has paid.
	swapped := o.reject(command, "pay.csv", header+gus+left)
	o.want("account import", "gus.csv", "name,currency,balance\ngus:eur,EUR,0\n", exit.OK)
	o.want(carefully, "rest.csv", rest, exit.Refused, "paid: 2.00 EUR")
	o.want(carefully+"-o json", "swapped.csv", swapped, exit.Usage, "may be that same payment")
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
	rest := o.reject(fromShop+"--batch may --unchanged", "pay.csv", typoPayroll, "This run cannot be recorded", "1 line only as comments")
	require.Contains(t, rest, "\n# shop:eur,bne:eur")
}
