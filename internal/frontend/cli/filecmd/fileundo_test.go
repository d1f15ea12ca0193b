package filecmd_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

const (
	undoWages = "reverse --file wages.csv --from shop:eur"
	stillPaid = "ana:eur is still paid"
)

func TestUndoNeedsABatchAfterALaterFileOfThatName(t *testing.T) {
	for name, file := range map[string]string{
		"employee numbers": "id,to,amount,reference\n101,ana:eur,20,",
		"positions":        "to,amount,reference\nana:eur,20,",
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			d.pay("wages.csv", file+"October\n", "", exit.OK)
			d.pay("wages.csv", file+"November\n", "--batch nov --again", exit.OK)

			code, refusal := clitest.RunLine(t, d.Bank, undoWages)
			require.Equal(t, exit.Usage, code, refusal)
			d.wantPaid(40, 0)

			// Each piece of advice undoes another month.
			d.Want(exit.OK, undoWages+" --batch nov")
			d.wantPaid(20, 0)
			d.Want(exit.OK, d.advisedReversal(refusal))
			d.wantPaid(0, 0)
		})
	}
}

// undoExceptAna pays a file with 20.00 for Ana, who spends 5.00 and so cannot repay. It returns the
// command that the reversal prints.
func undoExceptAna(d desk, file string) string {
	d.pay("wages.csv", file, "", exit.OK)
	d.Has(map[string]string{"ana:eur": "2000"})
	d.Want(exit.OK, "transfer ana:eur @world 5")
	code, out := clitest.RunLine(d.T, d.Bank, undoWages)
	require.Equal(d, exit.Refused, code, out)
	d.wantPaid(15, 0)
	return d.advisedReversal(out[strings.LastIndex(out, "run: "):])
}

func TestLineThatIsStillPaidStopsACorrectedFile(t *testing.T) {
	const again = "--batch corrected --again"
	for name, c := range map[string]struct{ paid, header, ana, ben, flags string }{
		"ids":           {decemberWages, "id,to,amount,reference\n", "2026-12-ana,ana:eur,18,December\n", "2026-12-ben,ben:eur,26,December\n", again},
		"new ids":       {decemberWages, "id,to,amount,reference\n", "a,ana:eur,18,December\n", "b,ben:eur,26,December\n", ""},
		"new reference": {decemberWages, "id,to,amount,reference\n", "2026-12-ana,ana:eur,18,Wages\n", "2026-12-ben,ben:eur,26,Wages\n", again},
		"positions":     {"to,amount\nana:eur,20\nben:eur,21\n", "to,amount\n", "ana:eur,18\n", "ben:eur,26\n", again},
		"without flag":  {"to,amount\nana:eur,20\nben:eur,21\n", "to,amount\n", "ana:eur,18\n", "ben:eur,26\n", ""},
	} {
		corrected := c.header + c.ana + c.ben
		t.Run(name+", delete the line", func(t *testing.T) {
			d := newDesk(t)
			undoExceptAna(d, c.paid)

			require.Contains(t, d.pay("v2.csv", corrected, c.flags+" --dry-run", exit.Usage), "v2.csv:2: "+stillPaid)
			require.NotContains(t, d.pay("v2.csv", corrected, c.flags, exit.Usage), "ben:eur")
			d.wantPaid(15, 0)

			d.pay("v2.csv", c.header+c.ben, c.flags, exit.OK)
			d.wantPaid(15, 26)
		})
		t.Run(name+", finish the undo", func(t *testing.T) {
			d := newDesk(t)
			undo := undoExceptAna(d, c.paid)
			d.Want(exit.Refused, undo)
			d.Want(exit.OK, "transfer @world ana:eur 5")
			d.pay("v2.csv", corrected, c.flags, exit.Usage)

			d.Want(exit.OK, undo)
			d.pay("v2.csv", corrected, c.flags, exit.OK)
			d.wantPaid(18, 26)
		})
	}
}

func TestLineThatIsStillPaidDoesNotStopNewPayments(t *testing.T) {
	d := newDesk(t)
	undoExceptAna(d, decemberWages)
	d.pay("wages.csv", strings.NewReplacer("December", "January", "2026-12-ana", "2027-01-ana").Replace(decemberWages), "--batch jan --again", exit.OK)
	d.wantPaid(35, 21)

	// Without references, new ids are new payments.
	d = newDesk(t)
	undoExceptAna(d, "id,to,amount\nmay,ana:eur,20\n")
	d.pay("wages.csv", "id,to,amount\njune,ana:eur,20\n", "", exit.OK)
}

func TestPayeeIsStillPaidUntilEveryLineIsReversed(t *testing.T) {
	const corrected, again = "to,amount\nana:eur,9\n", "--batch corrected --again"
	d := newDesk(t)
	d.pay("wages.csv", "to,amount\nana:eur,10\nana:eur,10\n", "", exit.OK)
	d.wantPaid(20, 0) // the strong read posts the credits from another cluster
	d.Want(exit.OK, "transfer ana:eur @world 20")
	d.Want(exit.Refused, undoWages)

	d.Want(exit.OK, "transfer @world ana:eur 10")
	d.Want(exit.Refused, undoWages, "reversed: 10.00 EUR")
	require.Contains(t, d.pay("v2.csv", corrected, again, exit.Usage), stillPaid)

	d.Want(exit.OK, "transfer @world ana:eur 10")
	d.Want(exit.OK, undoWages)
	d.pay("v2.csv", corrected, again, exit.OK)
}

func TestFailedUndoThatCannotBeRecordedWarns(t *testing.T) {
	d := newDesk(t)
	d.pay("wages.csv", decemberWages, "", exit.OK)
	d.wantPaid(20, 21)
	d.Want(exit.OK, "transfer ana:eur @world 5")
	d.office.broken = clitest.NoServer(1)

	d.Want(exit.Refused, undoWages, "cannot record which lines are still paid")
}
