//go:build clients

package clients

import (
	"encoding/csv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestLendingAgreesWithHledger runs examples/lending. The figures were worked out without it.
func TestLendingAgreesWithHledger(t *testing.T) {
	t.Parallel()
	b := startEmptyBank(t, builtProgram(t))
	w := example(t, "lending")

	// Ben's 100.00 paid his fee of 5.00, 19 days' interest of 2.50, and 92.50 of his principal.
	out := runReadme(t, w, b.url)
	require.Equal(t, strings.Fields(`
		loan-ana:fees 0.00  loan-ana:interest 0.16  loan-ana:principal 0.00
		loan-ben:fees 0.00  loan-ben:interest 1.21  loan-ben:principal 307.50
		loan-cleo:fees 0.00 loan-cleo:interest 0.00 loan-cleo:principal 0.00
		Total assets 458.87`), strings.Fields(out))
	require.Equal(t, out, runReadme(t, w, b.url), "a second run")

	// hledger finds the same assets in the exported journal.
	w.run(t, "hledger", "-f", "lending.journal", "check", "--strict")
	report, err := w.try(t.Context(), "hledger", "-f", "lending.journal", "balance", "--depth", "1", "--no-total", "-O", "csv")
	require.NoError(t, err)
	rows, err := csv.NewReader(strings.NewReader(report)).ReadAll()
	require.NoError(t, err)
	require.ElementsMatch(t, [][]string{
		{"assets", "458.87 EUR"},       // the loans, and the 150.00 that were repaid
		{"liabilities", "-494.41 EUR"}, // the shop's 474.71, and 19.70 in Ana's wallet
		{"revenues", "-30.05 EUR"},     // 15.29 from the shop, 4.76 of interest, and two late fees
		{"expenses", "65.59 EUR"},      // Cleo's principal, interest and fee
	}, rows[1:])

	// Each event is divided again if a payment overtakes it.
	w.run(t, "python", "races.py", b.url)
}
