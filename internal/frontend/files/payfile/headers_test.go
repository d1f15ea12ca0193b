package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEmptyFileDiffersFromEmptyTable(t *testing.T) {
	for text, empty := range map[string]bool{
		"": true, "\n \n,,\n": true, "# nothing today\n": true, "November payouts\n": true,
		"from,to,amount\n": false, "Employee,Net pay\n": false, "Name,Account,Amount\n": false,
		"Set Number,Transactions,Live Servers\n": false, "1,2,3\n": false, "1,F(n3),\n": false,
		"# 1 transfer from a.csv was refused in batch a.\n": false,
	} {
		f, err := ReadPayments(t.Context(), strings.NewReader(text), Options{From: "1"})
		require.NoError(t, err, "%q", text)
		f.Close()
		require.Equal(t, empty, f.Empty, "%q", text)
	}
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

func TestHeaderMayBeginWithANumberSign(t *testing.T) {
	const lines = "\n1,b:x,1250"
	wantOffers(t, Options{From: "a:x"}, [][]string{{"#,Creator,Net (cents)" + lines, "a:x>b:x 1250 cents"}})
	wantEach(t, Options{}, "*"+lines, "//#,Creator,Net (cents)|# November payouts|#\tNovember payouts|# paid by Ann, Bob, and Cy|#,,|#,1,2,3", "1>b:x 1250")

	// The note names the edit that reads the line as a comment.
	f, err := ReadPayments(t.Context(), strings.NewReader("#,Creator,Net (cents)"+lines), Options{})
	require.NoError(t, err)
	f.Close()
	require.Contains(t, f.HeaderNote, "begin it with //")

	// Its ids need a confirmation, because a stored batch may lack them.
	const withIDs = "#,Creator,Net,ID\n1,b:x,12.50,*"
	o := Options{From: "a:x", Columns: []string{"to=B", "amount=C"}}
	wantEach(t, o, withIDs, "k1", "refused: --columns id=D")
	o.Columns = append(o.Columns, "id=D")
	wantEach(t, o, withIDs, "k1", "a:x>b:x 12.50 k1")
}

func TestHeadersOfTwoColumns(t *testing.T) {
	const opened = "a:x 2.50 0 open"
	for _, c := range []struct{ text, columns, want string }{
		{"Account,Balance (EUR)\na:x,2.50", "", opened},
		{"Balance (EUR);Name\n2,50;a:x", "", opened},
		{"Account,Balance\n,EUR\na:x,2.50", "", opened},
		{"Account,Balance (EUR)\nb:x,\na:x,2.50", "", "the amount is empty"},
		{"name,balance\na:x,2.50", "", "add a column named currency"},
		{"Who,Points\na:x,2.50 EUR", "", "[name=Who,balance=Points]"},
		{"Who,Points\na:x,2.50 EUR", "name=A balance=B", opened},
		{"Opening balance,Acme\na:x,EUR,2.50", "", opened},
	} {
		require.Contains(t, imported(strings.NewReader(c.text), choosing(strings.Fields(c.columns)...)), c.want, "%v", c)
	}
}
