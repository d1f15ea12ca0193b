package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFailedAttemptsAreRefused(t *testing.T) {
	const marked, paid = "refused: the line is marked", "a:x>b:x 1"
	for _, header := range []string{"status", "result", "Outcome", "Payout result", "payment_status"} {
		file := "from,to,amount," + header + "\na:x,b:x,1,*"
		wantEach(t, Options{}, file, "failed|ERROR|Returned|reversed|refunded|payment_failed|error: no account", marked)
		wantEach(t, Options{}, file, "|ok|no error|not failed", paid)
		wantEach(t, choosing("ignore=D"), file, "failed", paid)
	}
	wantEach(t, Options{}, "from,to,amount,*\na:x,b:x,1,failed", "failure_code|Exam result|KYC status", paid)
	wantEach(t, Options{}, "from,to,amount,result\na:x,b:x,1,*", "sent|won", paid)
}

func TestIgnoredIDs(t *testing.T) {
	for _, c := range []struct {
		header, values string
		columns        []string
		warning, offer string
	}{
		{"external_id", "a - - N/A N/A", nil, "would be paid again. To", "id=external_id"},
		{"Payment No", "a b", nil, "would be paid again. To", "id=Payment No"},
		{"Employee ID", "a a", nil, "", "ignore=Employee ID"},
		{"Payout ID", "a a", []string{"id="}, "", "ignore=Payout ID"},
		{"Payout ID", "a a", []string{"ignore=D"}, "", ""},
	} {
		text := "from,to,amount," + c.header
		for value := range strings.FieldsSeq(c.values) {
			text += "\na:x,b:x,1.50," + value
		}
		f, err := ReadPayments(t.Context(), strings.NewReader(text), Options{Strict: true, Columns: c.columns})
		require.NoError(t, err)
		f.Close()
		offer := ""
		for _, u := range f.Unnamed {
			offer += u.Choice
		}
		require.False(t, f.HasIDs, "%v", c)
		require.Equal(t, c.offer, offer, "%v", c)
		require.Contains(t, f.IDWarning, c.warning, "%v", c)
		if c.warning == "" {
			require.Empty(t, f.IDWarning, "%v", c)
		}
	}
}

func TestRepeatedValueOfIgnoredIDsIsRefused(t *testing.T) {
	const file = "from,to,amount,*\na:x,b:x,1.50,007\na:x,c:x,2.50,7"
	wantEach(t, Options{}, file, "Payout ID|external_id|Payment No", "refused: may be the same payment")
	wantChoice(t, Options{}, [][]string{{strings.Replace(file, "*", "Payment No", 1), "a:x>b:x 1.50; a:x>c:x 2.50"}})
}

func TestHeaderMayBeginWithANumberSign(t *testing.T) {
	const lines = "\n1,b:x,1250"
	chosen := Options{From: "a:x", Columns: []string{"to=B", "amount=C"}}
	wantChoice(t, Options{From: "a:x"}, [][]string{
		{"#,Creator,Net (cents)" + lines, "a:x>b:x 1250 cents"},
		{"#;Employee;Salary\n1;b:x;12,50", "a:x>b:x 12.50"},
	})
	wantEach(t, chosen, "*,Creator,Earnings,Status\n1,b:x,12.50,paid", "#|No", "refused: the line is marked")

	// The refusal names the edit that reads the line as a comment.
	wantEach(t, Options{}, "*"+lines, "#,Creator,Net (cents)", "refused: begin it with //")
	wantEach(t, Options{}, "*"+lines, "//#,Creator,Net (cents)|# November payouts|#\tNovember payouts|# paid by Ann, Bob, and Cy|#,,|#,1,2,3", "1>b:x 1250")

	// Its ids need a confirmation, because a stored batch may lack them.
	const withIDs = "#,Creator,Net,ID\n1,b:x,12.50,*"
	wantEach(t, chosen, withIDs, "k1", "refused: --columns id=D")
	wantChoice(t, chosen, [][]string{{withIDs, "a:x>b:x 12.50 *"}})
}

func TestEmptyFileDiffersFromEmptyTable(t *testing.T) {
	for text, empty := range map[string]bool{
		"": true, "\n \n,,\n": true, "# nothing today\n": true, "November payouts\n": true,
		"from,to,amount\n": false, "Employee,Salary\n": false, "Name,Account,Amount\n": false,
		"Set Number,Transactions,Live Servers\n": false, "1,2,3\n": false, "1,F(n3),\n": false,
		"# 1 transfer from a.csv was refused in batch a.\n": false,
	} {
		f, err := ReadPayments(t.Context(), strings.NewReader(text), Options{From: "1"})
		require.NoError(t, err, "%q", text)
		f.Close()
		require.Equal(t, empty, f.Empty, "%q", text)
	}
}

func TestHeadersOfTwoColumns(t *testing.T) {
	const opened = "a:x 2.50 0 open"
	for _, c := range []struct{ text, columns, want string }{
		{"Customer,Balance (EUR)\na:x,2.50", "", opened},
		{"Balance (EUR);Customer\n2,50;a:x", "", opened},
		{"Customer,Balance\n,EUR\na:x,2.50", "", opened},
		{"Customer,Balance (EUR)\nb:x,\na:x,2.50", "", "the amount is empty"},
		{"id,balance\na:x,2.50 EUR", "", opened},
		{"id,balance\na:x,2.50", "", "add a column named currency"},
		{"Who,Points\na:x,2.50 EUR", "", "--columns name=A,balance=B"},
		{"Who,Points\na:x,2.50 EUR", "name=A balance=B", opened},
		{"Who,Points\na:x,2.50 EUR", "name=Who balance=Points", opened},
		{"Opening balance,Acme\na:x,EUR,2.50", "", opened},
	} {
		if got := imported(strings.NewReader(c.text), choosing(strings.Fields(c.columns)...)); !strings.Contains(got, c.want) {
			t.Errorf("%v: got %s, want it to contain %q", c, got, c.want)
		}
	}
	from := Options{From: "a:x"}
	const file = "Payee,*\nb:x,2.50"
	wantEach(t, from, file, "Amount this period|Amount for the month|Salary this month|Betrag im Monat|Monatsbetrag", "refused: choose it with --columns amount=B")
	wantEach(t, from, file, "Amount last month|Salary month|Salary per year|Gross amount", "refused: line 1: no header clearly names the amount: choose it with --columns amount=B")
	wantEach(t, from, "Payee,Amount for the month,*\nb:x,9.00,2.50", "Amount", "a:x>b:x 2.50")
	wantEach(t, from, "Payee,Amount for the month,*\nb:x,9.00,2.50", "Weekly amount", `refused: --columns amount=C for "Weekly amount"`)
}

// Markers are derived from these texts, so they must not change between releases.
func TestCanonicalAmounts(t *testing.T) {
	for a, want := range map[Amount]string{
		{Number: "12.50"}: "125e-1", {Number: "1250", Scale: Cents}: "125e-1", {Number: "12500", Scale: Minor}: "125e-1",
		{Number: "100"}: "1e2", {Number: "0.010"}: "1e-2", {Number: "0.00"}: "0",
	} {
		if got := a.Canonical(3); got != want {
			t.Errorf("%s: got %s, want %s", a, got, want)
		}
	}
}
