package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// summaryOf reads a payment file in which every line must be valid.
func summaryOf(t *testing.T, o Options, file string) Summary {
	t.Helper()
	f, err := ReadPayments(t.Context(), strings.NewReader(file), o)
	require.NoError(t, err, file)
	f.Close()
	require.Empty(t, f.Problems.First, file)
	return f.Summary
}

func TestAdviceNeverDropsADoubtfulUnit(t *testing.T) {
	for _, header := range []string{"Amount (base units)", "Amount (raw value)", "Amount blips"} {
		for _, amount := range []string{"250000", `"2,500,000"`} {
			file := "from,to," + header + "\na:x,b:x," + amount
			s := summaryOf(t, Options{Strict: true}, file)

			// Strict reading offers only the two units, and so does the warning about the guess.
			require.Len(t, s.Unnamed, 1, file)
			require.Empty(t, s.Unnamed[0].Choice, file)
			require.Equal(t, &UnitChoices{Minor: "amount_minor=" + header, Whole: "amount_whole=" + header}, s.Unnamed[0].Units, file)
			require.Contains(t, s.Guess, "amount_minor=C", file)
			require.NotContains(t, s.Guess, "amount=", file)

			// Stating a unit settles the doubt.
			s = summaryOf(t, Options{Strict: true, Columns: []string{s.Unnamed[0].Units.Minor}}, file)
			require.Empty(t, s.Unnamed, file)
			require.Empty(t, s.UnitWarning, file)
		}
	}

	// A choice between two columns offers the units too.
	wantEach(t, Options{}, "from,to,Amount blips,*\na:x,b:x,250,300", "Amount blops", "refused: amount_whole=C (or amount_minor=C")

	// The advice about other columns repeats a unit that was stated.
	s := summaryOf(t, choosing("amount_minor=C"), "Foo,Bar,Amount\na:x,b:x,250")
	require.Contains(t, s.Guess, "--columns from=A,to=B,amount_minor=C")
}

func TestChoosingAColumnDoesNotStateBaseUnits(t *testing.T) {
	warning := func(header, amount string) string {
		return summaryOf(t, choosing("amount=C"), "from,to,"+header+"\na:x,b:x,"+amount).UnitWarning
	}
	require.Contains(t, warning("Amount (base units)", "250000"), "amount_minor=C")
	require.Contains(t, warning("amount_atomic_units", "250000.00"), "amount_minor=C")

	// A fraction or another unknown word does not stop a script that fails on warnings.
	require.Empty(t, warning("Amount (base units)", "2.50"))
	require.Empty(t, warning("Amount (Acme Ltd)", "250"))
}

func TestSubunitInANameIsPaidWithAWarning(t *testing.T) {
	for _, top := range []string{
		"from,to,Amount (Penny Market)",
		"from,to,Agora Store amount",
		"from,to,Amount for Li Wei",
		"Wages in Lipa City\nfrom,to,amount",
	} {
		file := top + "\na:x,b:x,2.50"
		require.Contains(t, summaryOf(t, Options{}, file).UnitWarning, "--columns amount_whole=C", top)
		require.Empty(t, summaryOf(t, choosing("amount_whole=C"), file).UnitWarning, top)
	}

	// The end of "Berlin" is not the word "in".
	wantEach(t, Options{}, "*\nfrom,to,amount\na:x,b:x,250", "Berlin Penny|Robin Lovelace", "a:x>b:x 250")
}

func TestSubunitIsRefusedWithoutBothANameAndDecimals(t *testing.T) {
	const subunit, title = "refused: seems to be in a subunit", "refused: the title mentions"
	wantEach(t, Options{}, "from,to,*\na:x,b:x,250.50", "Amount (kobo)|Amount (Nigerian kobo)|Amount (penny)|Amount (GBP penny)|amount_wei|Penny Market amount in kobo", subunit)
	wantEach(t, Options{}, "from;to;Amount (Penny Market)\na:x;b:x;*", "250|2,500,000|2.500", subunit)
	wantEach(t, Options{}, "*\nfrom,to,amount\na:x,b:x,250.00", "Wages in kobo|Wages in lipa|Amounts in lipa only", title)
	wantEach(t, Options{}, "*\nfrom,to,amount\na:x,b:x,250", "Wages in Lipa City", title)
}
