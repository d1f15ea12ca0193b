package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"
)

func TestTerms(t *testing.T) {
	const head, line = "from,to,amount,", "\na:x,b:x,1,"
	for _, c := range []struct{ text, columns, want string }{
		{"effective_date" + line + "2026-01-31" + line, "", "a:x>b:x 1 effective 2026-01-31; a:x>b:x 1"},
		{"EffectiveDate" + line + "31.01.2026", "", "a:x>b:x 1 effective 2026-01-31"},
		{"EFFECTIVEDATE" + line + "20260131", "", "a:x>b:x 1 effective 2026-01-31"},
		{"Effective date (DD/MM/YYYY)" + line + "31 Jan 2026", "", "a:x>b:x 1 effective 2026-01-31"},
		{"Date d'effet,date" + line + "01/02/2026,1/31/2026", "", "a:x>b:x 1 2026-01-31 effective 2026-01-02"},
		{"Buchungsdatum" + line + "31.01.2026", "", "a:x>b:x 1 2026-01-31"},
		{"Buchungsdatum" + line + "31.01.2026", "effective-date=Buchungsdatum", "a:x>b:x 1 effective 2026-01-31"},
		{"effective_date" + line + "2026-01-31", "effective_date=", "a:x>b:x 1"},
		{"date,effective_date" + line + "2026-01-31,01/02/2026", "", `bad line 2: column E ("effective_date"): the date "01/02/2026" can mean`},
		{"effective_date" + line + "2026-02-30", "", "leave the column out with --columns effective_date="},
		{"effective_date,Effective Date" + line + "2026-01-31,2026-01-30", "", "[effective_date=Effective Date,ignore=effective_date]"},
		{"overdraw" + line + "TRUE" + line + "no" + line + "0" + line, "", "a:x>b:x 1 overdraw; a:x>b:x 1; a:x>b:x 1; a:x>b:x 1"},
		{"overdraw" + line + "500", "", `invalid value "500": write yes or no`},
	} {
		got := describePayments(strings.NewReader(head+c.text), Options{Columns: strings.Fields(c.columns)})
		isResult := strings.HasPrefix(c.want, "a:x")
		if isResult {
			require.Equal(t, c.want, got, "%q", c.text)
		} else {
			require.Contains(t, got, c.want, "%q", c.text)
		}
	}
}

func TestTermsInAWorkbook(t *testing.T) {
	book := excelize.NewFile()
	_ = book.SetSheetRow("Sheet1", "A1", &[]any{"from", "to", "amount", "Effective date", "Overdraw"})
	_ = book.SetSheetRow("Sheet1", "A2", &[]any{"a:x", "b:x", 1, 46053, true})
	_ = book.SetSheetRow("Sheet1", "A3", &[]any{"a:x", "b:x", 2, 46053.99, false})
	allEdits(setFormat("D2", "dd.mm.yyyy"), setFormat("D3", "m/d/yy h:mm"))(book)
	saved, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	if got, want := describePayments(saved, Options{}), "a:x>b:x 1 effective 2026-01-31 overdraw; a:x>b:x 2 effective 2026-01-31"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
