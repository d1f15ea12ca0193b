package filecmd_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/xuri/excelize/v2"

	"raftbank/lab/fixtures/clitest"
)

// idWorkbook returns a workbook in which ann:eur pays bob:eur 1.00 for each id, with a number format.
func idWorkbook(t *testing.T, format string, ids ...any) string {
	book := excelize.NewFile()
	style, _ := book.NewStyle(&excelize.Style{CustomNumFmt: &format})
	_ = book.SetColStyle("Sheet1", "A", style)
	_ = book.SetSheetRow("Sheet1", "A1", &[]any{"id", "from", "to", "amount"})
	for i, id := range ids {
		_ = book.SetSheetRow("Sheet1", fmt.Sprint("A", i+2), &[]any{id, "ann:eur", "bob:eur", 1})
	}
	data, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	return data.String()
}

// The 0.3.0 preview read the ids of a workbook differently, such as 004711 as 4711. The test
// imitates that release by paying a CSV file with those ids, and checks that the workbook does not
// pay the same lines again.
func TestWorkbookIDsAcrossReleases(t *testing.T) {
	const x, y, z, rounded = "1766750400.123451", "1766750400.123452", "1766750401.123451", "1766750400.12345"
	const doubt = "may or may not have been paid"
	csv := func(id string, amount int) string {
		return fmt.Sprintf("id,from,to,amount\n%s,ann:eur,bob:eur,%d\n", id, amount)
	}
	var c *clitest.Client
	var balance int
	step := func(flags, file string, code int, says string, pays int) {
		t.Helper()
		balance += 100 * pays
		runFileSteps(t, c, []fileStep{{"file-transfer FILE --batch " + flags, file, code, says, strconv.Itoa(balance)}})
	}
	for _, batch := range []string{"own", "global --global-ids"} {
		c, balance = bankOfAnnAndBob(t), 0
		beginWithOwnIDs(t, clitest.StaysOpen{Backend: c}, "own")

		// Ids that differ after 15 digits are two payments.
		step(batch, idWorkbook(t, "@", "9.0000000000000001"), 0, "", 1)
		step(batch, idWorkbook(t, "@", "9.0000000000000002"), 0, "", 1)

		step(batch, csv("4711", 1), 0, "", 1)
		step(batch, idWorkbook(t, "000000", 4711, 4712), 0, "1 new, 1 already done", 1)
		step(batch, csv("004711", 1), 0, "0 new, 1 already done", 0)
		step(batch, csv("004712", 1), 0, "0 new, 1 already done", 0)
		step(batch, csv("4713", 2), 0, "", 2)
		step(batch, idWorkbook(t, "000000", 4713), 2, "nothing was sent", 0)

		step(batch, csv(rounded, 1), 0, "", 1) // x was paid, and y was skipped
		step(batch, idWorkbook(t, "@", y), 2, doubt, 0)
		step(batch, idWorkbook(t, "@", x, z), 2, doubt, 0)
		step(batch+" --earlier-ids", idWorkbook(t, "@", x, y), 2, "line 2 has the same id", 0)
		step(batch+" --earlier-ids", idWorkbook(t, "@", x, "n"+y, z), 0, "2 new, 1 already done", 2)
		step(batch+" --earlier-ids", idWorkbook(t, "@", x, "n"+y, z), 0, "0 new, 3 already done", 0)
		step(batch, idWorkbook(t, "@", z), 0, "0 new, 1 already done", 0)

		step(batch, csv("7", 1), 0, "", 1)
		step(batch, idWorkbook(t, `"A-"000`, 7), 2, doubt, 0)
		step(batch+" --earlier-ids", idWorkbook(t, `"A-"000`, 7, 8), 0, "1 new, 1 already done", 1)
		step(batch, csv("A-008", 1), 0, "0 new, 1 already done", 0)
	}
	step("other --global-ids", csv("04713", 1), 0, "", 1) // 4713 is a different payment
	step("other --global-ids", idWorkbook(t, "0", 2026122600000010), 0, "keep only 15 digits", 1)

	// A batch that is numbered by position also recognises bank-wide ids.
	step("places --again", "ann:eur,bob:eur,1\n", 0, "", 1)
	step("places --global-ids", idWorkbook(t, "000000", 1, 4711), 0, "0 new, 2 already done", 0)
}
