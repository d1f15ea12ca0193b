package filecmd_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
)

func (d desk) read(name string) string {
	text, err := os.ReadFile(name)
	require.NoError(d, err)
	return string(text)
}

func TestReportListsOnlyRefusedLines(t *testing.T) {
	d := newDesk(t)
	lossy := &faultyBank{Backend: d.office}
	lossy.losesAnswer.Store(true)
	d.Bank = lossy

	d.pay("pay.csv", "id,to,amount,reference\na,ana:eur,10,\nb,bne:eur,20.00,=1+1\n", inMay+" --rejected refused.csv", exit.Unknown)

	const want = "refused_line,batch,status,from,to,amount,currency,reference,date,id,reason,detail\n" +
		"3,may,rejected,shop:eur,bne:eur,20.00,EUR,'=1+1,,b,no_account,there is no account bne:eur\n"
	require.Equal(t, want, d.read("refused.csv"))
}

func TestReportCannotBePaid(t *testing.T) {
	for _, name := range []string{"refused.csv", "refused.xlsx"} {
		d := newDesk(t)
		d.pay("pay.csv", typoPayroll, "--rejected "+name, exit.Refused)
		d.Open("bne:eur")

		for _, flags := range []string{"", " --batch new --again", " --columns from=D,to=E,amount=F,ignore=A,ignore=C"} {
			d.Want(exit.Usage, "file-transfer "+name+flags, "is a report", "--retry")
		}
		d.Has(map[string]string{"bne:eur": "0"})
	}
}

func TestReportReplacesOnlyAReport(t *testing.T) {
	for _, name := range []string{"refused.csv", "refused.xlsx"} {
		d := newDesk(t)
		flags := " --rejected " + name

		// A rejected file of an earlier release stays as it is.
		old := d.office.reject(fromShop+"--batch april", "april.csv", "to,amount\ngus:eur,1\n")
		d.save(name, old)
		require.Contains(t, d.pay("pay.csv", typoPayroll, inMay+flags, exit.Usage), "not a report")
		require.Equal(t, old, d.read(name))
		d.wantPaid(0, 0)

		// The empty file of a killed run is replaced, and so is the report.
		d.save(name, "")
		d.pay("pay.csv", typoPayroll, inMay+flags, exit.Refused)
		d.pay("pay.csv", typoPayroll, inMay+flags, exit.Refused)
		require.NotEmpty(t, d.read(name))

		// Without refusals, no report is left.
		d.pay("pay.csv", payroll, retryMay+flags, exit.OK)
		require.NoFileExists(t, name)
	}
}

func TestReportExemptsARunFromNoCheck(t *testing.T) {
	d := newDesk(t)
	d.pay("wages.csv", payroll, "--rejected refused.xlsx", exit.OK)

	require.Contains(t, d.pay("wages.csv", payroll, "--rejected refused.xlsx", exit.Usage), "was run before")
}
