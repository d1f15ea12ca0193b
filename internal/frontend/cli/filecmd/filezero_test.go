package filecmd_test

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
)

func TestLineWithAnAmountOfZeroIsSkipped(t *testing.T) {
	for name, c := range map[string]struct{ header, ana, ben, gone string }{
		"by position": {"to,amount\n", "ana:eur,", "ben:eur,", "gone:eur,"},
		"by id":       {"id,to,amount\n", "a,ana:eur,", "b,ben:eur,", "g,gone:eur,"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOffice(t)
			const pay = fromShop + "--batch b --fail-on-warning"
			file := func(ana, ben string) string {
				return c.header + c.ben + ben + "\n" + c.ana + ana + "\n" + c.gone + "0\n"
			}

			// The line is listed, whether or not its account exists.
			o.want(pay+" --dry-run -o json", "a.csv", file("20.00", "0.00"), exit.OK, `"skipped_rows":[`, ":2: line to ben:eur with an amount of zero")
			o.want(pay, "a.csv", file("20.00", "0.00"), exit.OK, ":2: skipped line to ben:eur", ":4: skipped", "1 line, batch b: 1 committed")

			// A zero does not hide a payment, and does not use up its id.
			o.want(pay, "a.csv", file("0", "0"), exit.Usage, ":3: was")
			o.want(pay, "a.csv", file("20.00", "5.00"), exit.OK, "1 new, 1 already done")
			o.teller().Has(map[string]string{"ana:eur": "2000", "ben:eur": "500"})
		})
	}
}

func TestFileWithAZeroIsUndoneWithoutNamingItsBatch(t *testing.T) {
	o := newOffice(t)
	const file = "to,amount\nana:eur,1.00\nben:eur,0\n"
	o.want(fromShop, "a.csv", file, exit.OK)
	o.want("reverse --fail-on-warning --from shop:eur --file", "a.csv", file, exit.OK, "1.00 EUR in 1 line")
}

func TestRefusedLineThatIsSetToZeroIsSkipped(t *testing.T) {
	o := newOffice(t)
	o.want(fromShop+"--batch b", "a.csv", "to,amount\nana:eur,1.00\nben:eur,5000.00\n", exit.Refused)
	o.want(fromShop+"--batch b", "a.csv", "to,amount\nana:eur,1.00\nben:eur,0\n", exit.OK, ":3: skipped")
}

func TestZeroIsRefusedWithoutAHeaderOrInPlayMoney(t *testing.T) {
	o := newOffice(t)
	o.want("file-transfer", "a.csv", "shop:eur,ana:eur,0\n", exit.Refused, "bad amount")
	o.want("file-transfer", "b.csv", "x,y,amt\n1,2,0\n", exit.Refused, "bad amount")
}

func TestDryRunFindsClosedAccounts(t *testing.T) {
	o := newOffice(t)
	o.teller().Want(exit.OK, "account set ben:eur --state closed")
	const file = "from,to,amount\nshop:eur,ana:eur,1.00\nshop:eur,ben:eur,2.00\nben:eur,ana:eur,3.00\n"
	o.want("file-transfer --dry-run", "a.csv", file, exit.Refused, "account_closed", "ben:eur is closed", "2 transfers would be aborted", "total: 1.00 EUR")
	o.want("file-transfer", "a.csv", file, exit.Refused, "2 transfers aborted")
}
