package filecmd_test

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

const december = "id,to,amount\ndec-ana,ana:eur,20.00\ndec-ben,ben:eur,21.00\n"

func (o *office) teller() clitest.Teller { return clitest.Teller{T: o.t, Bank: o} }

// sendLine sends a line as release 0.11.0 did: under its FileID or a retry's id, and without a note.
func (o *office) sendLine(id string, attempt int, to string, cents uint64) client.Result {
	accounts, err := o.FindAll(o.t.Context(), "shop:eur", to)
	require.NoError(o.t, err)
	a := bank.Attempt{First: bank.FileID(id), Number: attempt}
	t := client.Transfer{ID: a.ID(), From: accounts[0], To: accounts[1], Amount: client.Units(cents)}
	if attempt > 0 {
		t.Note.Metadata = map[string]string{"retry_of": a.First.String()}
	}
	result, _ := o.Transfer(o.t.Context(), t)
	return result
}

func TestOtherCommandsKnowTheIDOfALine(t *testing.T) {
	for name, pay := range map[string]func(*office){
		"this release":    func(o *office) { o.want(fromShop, "dec.csv", december, exit.OK) },
		"earlier release": func(o *office) { o.sendLine("dec-ben", 0, "ben:eur", 21_00) },
		"retry": func(o *office) {
			require.Equal(o.t, client.Aborted, o.sendLine("dec-ben", 0, "ben:eur", 2100_00).Outcome)
			o.sendLine("dec-ben", 1, "ben:eur", 21_00)
		},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOffice(t)
			pay(o)
			b := o.teller()
			for range 2 { // the second time, the single id is cancelled
				b.Want(exit.OK, "get-transfer dec-ben -o json", `"outcome":"committed"`, `"2100"`)
				b.Want(exit.OK, "resolve dec-ben", "already committed")
				b.Want(exit.OK, "transfer shop:eur ben:eur 21.00 --id dec-ben", "moved nothing", "a file has sent a line with the id dec-ben")
				b.Want(exit.Refused, "transfer shop:eur ben:eur 22.00 --id dec-ben")
				b.Want(exit.Refused, "cancel dec-ben", "too late to cancel", "a file has sent a line with the id dec-ben")
				b.Has(map[string]string{"ben:eur": "2100"})

				// The HTTP API and the console make these calls.
				p, err := bank.New(o, nil).Payment(t.Context(), app.Operator, "dec-ben")
				require.NoError(t, err)
				require.Equal(t, client.Committed, p.Status)
				_, err = bank.New(o, nil).Cancel(t.Context(), app.Operator, "dec-ben")
				require.ErrorIs(t, err, client.ErrCommitted)
			}
		})
	}
}

func TestFindKnowsTheIDOfALine(t *testing.T) {
	if testing.Short() {
		t.Skip("starts real servers")
	}
	c, _ := clitest.TwoClusters(t)
	o := &office{Backend: clitest.StaysOpen{Backend: c}, t: t}
	o.want("account import", "book.csv", "name,currency,balance\nshop:eur,EUR,1000\nana:eur,EUR,0\nben:eur,EUR,0\n", exit.OK)
	o.want(fromShop, "dec.csv", december, exit.OK)
	o.sendLine("old/ben", 0, "ben:eur", 31_00)
	o.sendLine("7", 0, "ben:eur", 4100_00)
	o.sendLine("7", 1, "ben:eur", 41_00)

	b := o.teller()
	b.Want(exit.OK, "find dec-ben -o json", `"line_id":"dec-ben"`)
	b.Want(exit.Usage, "get-transfer old/ben", "raftbank find old/ben")
	b.Want(exit.OK, "find old/ben", "31.00")
	b.Want(exit.OK, "find 007", "41.00")
}

func TestLineDoesNotStandForAnotherPayment(t *testing.T) {
	o := newOffice(t)
	b := o.teller()
	o.want(fromShop, "dec.csv", december+"17,ben:eur,1.00\n", exit.OK)

	// A payment between other accounts keeps the id, and is then the one that it names.
	b.Want(exit.OK, "transfer ana:eur ben:eur 2.00 --id dec-ana")
	b.Want(exit.OK, "get-transfer dec-ana", "ana:eur ben:eur 2.00")

	// A number may be that of a row, unless the accounts agree.
	b.Want(exit.Refused, "get-transfer 17", "raftbank find 17")
	b.Want(exit.OK, "transfer shop:eur ben:eur 1.00 --id 17", "moved nothing")
	b.Want(exit.OK, "cancel 17", "warning: a file has sent a line with the id 17")

	// An owner has ids of its own, even if the line paid it.
	ben := bank.Caller{Name: "ben", Owner: "ben", Rights: []string{"read", "transfer"}}
	_, err := bank.New(o, nil).Payment(t.Context(), ben, "dec-ben")
	require.ErrorIs(t, err, client.ErrNotFound)
	_, err = bank.New(o, nil).Cancel(t.Context(), ben, "dec-ben")
	require.NoError(t, err)
}

// silentCluster is a bank whose look-ups fail, as they do while any cluster is down.
type silentCluster struct{ app.Backend }

func (silentCluster) LookUp(context.Context, []client.Transfer) ([]client.Known, error) {
	return nil, &client.Error{Code: client.CodeUnavailable, Message: "C2 did not answer"}
}

func TestLineThatCannotBeLookedUp(t *testing.T) {
	o := newOffice(t)
	b := clitest.Teller{T: t, Bank: silentCluster{o}}

	// Single transfers do not depend on it.
	b.Want(exit.OK, "transfer shop:eur ana:eur 1.00 --id order", "could not check whether a file has paid this id")
	b.Want(exit.OK, "get-transfer order")
	b.Want(exit.OK, "resolve order")
	b.Want(exit.Refused, "cancel order", "too late")

	// No command claims that an id has paid nothing.
	b.Want(exit.Unavailable, "get-transfer other")
	b.Want(exit.Unavailable, "resolve other")
	b.Want(exit.Unknown, "cancel other", "a file may have paid this id", "raftbank cancel other")
	b.Want(exit.Refused, "resolve other", "cancelled")
	o.teller().Want(exit.OK, "cancel other")
}

func TestFileWithACancelledIDIsRefused(t *testing.T) {
	o := newOffice(t)
	o.teller().Want(exit.OK, "cancel dec-ben")
	o.want(fromShop+"--dry-run", "dec.csv", december, exit.Usage, "1 cancelled id")
	o.want(fromShop, "dec.csv", december, exit.Usage, `:3: the id "dec-ben" was cancelled`, "give a line a new id")
	o.teller().Has(map[string]string{"ana:eur": "0"})

	// Cancelling a paid line comes too late, and does not stop its batch.
	renamed := strings.Replace(december, "dec-ben", "dec-ben-2", 1)
	o.want(fromShop, "dec.csv", renamed, exit.OK)
	o.teller().Want(exit.Refused, "cancel dec-ana")
	o.want(fromShop+"--batch dec.csv", "dec.csv", renamed+"bonus,ana:eur,1.00\n", exit.OK, "1 new, 2 already done")
}

func TestBatchWithoutStoredLineIDsContinues(t *testing.T) {
	o := newOffice(t)
	require.NoError(t, bank.New(o, nil).Files(app.Operator).Start(t.Context(), bank.NewFileBatch("dec"), bank.FileIDs))
	o.sendLine("dec-ana", 0, "ana:eur", 20_00)

	o.want(fromShop+"--batch dec", "dec.csv", december, exit.OK, "1 new, 1 already done")
	o.want("reverse --from shop:eur --batch dec --file", "dec.csv", december, exit.OK, "41.00 EUR in 2 lines")
}

func TestIDThatDoesNotFitIntoANoteIsPaid(t *testing.T) {
	newOffice(t).want(fromShop, "a.csv", "id,to,amount\n"+strings.Repeat("x", client.MaxNote)+",ana:eur,1.00\n", exit.OK, "1 committed")
}
