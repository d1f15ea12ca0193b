package filecmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/files/payrun"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// fileStep is a command to run on a file. paid is the balance, in cents, that bob:eur must have
// afterwards.
type fileStep struct {
	command, text string
	code          int
	says, paid    string
}

func runFileSteps(t *testing.T, c *clitest.Client, steps []fileStep) {
	t.Helper()
	for _, s := range steps {
		code, out := clitest.RunLine(t, c, strings.Replace(s.command, "FILE", clitest.NewFile(t, "pay.csv", s.text), 1))
		bob, _ := c.Find(t.Context(), "bob:eur")
		b, err := c.Balance(t.Context(), bob)
		require.Equal(t, s.code, code, "%+v: %s", s, out)
		require.Contains(t, strings.Join(strings.Fields(out), " "), s.says, "%+v", s)
		require.NoError(t, err, "%+v", s)
		require.Equal(t, s.paid, b.Balance, "%+v: %s", s, out)
	}
}

func bankOfAnnAndBob(t *testing.T) *clitest.Client {
	c := clitest.NewBank(t)
	runFileSteps(t, c, []fileStep{{"account import FILE", "Konto;Währung;Saldo\nann:eur;EUR;1.000,00\nbob:eur;EUR;0\n", 0, `2 accounts: name "Konto" (A)`, "0"}})
	return c
}

func TestFilesAreReadByTheirHeaders(t *testing.T) {
	const german = "Empfänger;Auftraggeber;Betrag;Verwendungszweck;Datum;Abteilung\nbob:eur;ann:eur;12,50;Order 4711;31.01.2026;IT\n"
	runFileSteps(t, bankOfAnnAndBob(t), []fileStep{
		{"file-transfer FILE --dry-run -o table", german, 0, "total: 12.50 EUR in 1 transfer", "0"},
		{"file-transfer FILE --dry-run -o json", german, 0, `"totals":[{"currency":"EUR","lines":1,"amount":"1250"}]`, "0"},
		{"file-transfer FILE", german, 0, `payer "Auftraggeber" (B), payee "Empfänger" (A), amount "Betrag" (C), reference "Verwendungszweck" (D), date "Datum" (E); ignored: "Abteilung" (F)`, "1250"},
		{"history bob:eur -o json", "", 0, "Order 4711", "1250"},
		{"file-transfer FILE --batch a", "from,to,amount_cents\nann:eur,bob:eur,50\n", 0, "in cents", "1300"},
		{"file-transfer FILE --batch b", "from,to,amount,currency\nann:eur,bob:eur,1,usd\n", 2, "1 USD: these accounts use EUR", "1300"},
		{"file-transfer FILE --batch b", "from;to;amount\nann:eur;bob:eur;1.000\n", 2, `pay.csv:2: column C ("amount"): invalid amount "1.000"`, "1300"},
		{"file-transfer FILE --batch b -q -o json", "x,y,amt\nann:eur,bob:eur,1\n", 2, "from=x,to=y", "1300"},
		{"file-transfer FILE --batch b --columns from=A,to=B", "x,y,amt\nann:eur,bob:eur,1\n", 0, "", "1400"},
		{"file-transfer FILE --batch c", "to;amount_cents;from;note\nbob:eur;100;cy:eur;\"=a;b\"\n", 3, "no account cy:eur", "1400"},
		{"account import FILE --dry-run", "cy:eur,EUR,5\n", 0, "total: 5.00 EUR in 1 account", "1400"},
		{"account import FILE", "cy:eur,EUR,5\n", 0, "accounts deposits elapsed_ms 1 1", "1400"},
		{"file-transfer FILE --batch c --retry", "to;amount_cents;from;note\nbob:eur;100;cy:eur;\"=a;b\"\n", 0, "1 transfer", "1500"},
		{"history bob:eur -o json", "", 0, `"=a;b`, "1500"},
	})
}

func TestUnclearDirectionIsRefused(t *testing.T) {
	const file = "merchant,customer,refund\nann:eur,bob:eur,3\n"
	runFileSteps(t, bankOfAnnAndBob(t), []fileStep{
		{"file-transfer FILE", file, 2, "from=merchant,to=customer,amount=refund", "0"},
		{"file-transfer FILE --dry-run", file, 2, "from=customer,to=merchant,amount=refund", "0"},
		{"file-transfer FILE --columns from=A,to=B", file, 2, "amount=refund", "0"},
		{"file-transfer FILE --columns from=merchant,to=customer,amount=refund", file, 0, "", "300"},
		{"file-transfer FILE --batch b --from ann:eur", "Name,Account,Amount\nBob Ott,bob:eur,1.50\n", 0, `payee "Account" (B)`, "450"},
	})
}

func TestPayerFromTheCommandLine(t *testing.T) {
	const file = "payee;amount\nbob:eur;2,00\n"
	runFileSteps(t, bankOfAnnAndBob(t), []fileStep{
		{"file-transfer FILE", file, 2, "--from ACCOUNT", "0"},
		{"file-transfer FILE --from ann:eur --dry-run -o table", file + "ann:eur;1,00\n", 3, "1 line that would be refused", "0"},
		{"file-transfer FILE --from ann:eur", file, 0, "", "200"},
		{"file-transfer FILE --from ann:eur", file + "bob:eur;1\n", 2, "--batch pay.csv --from ann:eur", "200"},
		{"file-transfer FILE --from @world --batch pay.csv", file, 2, "differs from what batch pay.csv sent", "200"},
		{"transfer ann:eur bob:eur 1.200,00", "", 2, "use a decimal point and no thousands separator", "200"},
	})
}

func TestAnotherSheetNeedsItsOwnBatch(t *testing.T) {
	book := excelize.NewFile()
	for i, sheet := range []string{"May", "June"} {
		_, _ = book.NewSheet(sheet)
		_ = book.SetSheetRow(sheet, "A1", &[]any{"from", "to", "amount"})
		_ = book.SetSheetRow(sheet, "A2", &[]any{"ann:eur", "bob:eur", i + 1})
	}
	data, err := book.WriteToBuffer()
	if err != nil {
		t.Fatal(err)
	}
	file := data.String()
	runFileSteps(t, bankOfAnnAndBob(t), []fileStep{
		{"file-transfer FILE --sheet May", file, 0, "", "100"},
		{"file-transfer FILE --sheet June", file, 2, "", "100"},
		{"file-transfer FILE --sheet 3 --batch june", file, 0, "", "300"},
		{"file-transfer FILE --sheet 2", file, 2, "pay.csv was run before", "300"},
	})
}

// An id column identifies a line among all files, even if the lines are reordered. With
// --global-ids, it identifies the line in the whole bank.
func TestIDColumn(t *testing.T) {
	const header, one, two = "id,from,to,amount\n", "1,ann:eur,bob:eur,1\n", "2,ann:eur,bob:eur,2\n"
	const three = "3,ann:eur,bob:eur,1\n"
	runFileSteps(t, bankOfAnnAndBob(t), []fileStep{
		{"file-transfer FILE --batch jan", header + one, 0, "", "100"},
		{"file-transfer FILE --batch jan", header + two + one, 0, "1 new, 1 already done", "300"},
		{"file-transfer FILE --batch feb", header + one + two, 2, usedID, "300"},
		{"file-transfer FILE --batch feb --again", header + one + two, 0, "", "600"},
		{"file-transfer FILE --batch jan", header + "1,ann:eur,bob:eur,9\n", 2, "differs from what batch jan sent", "600"},
		{"file-transfer FILE --batch jan --columns id=", header + one, 2, "was started with an id column", "600"},
		{"file-transfer FILE --batch jan --global-ids", header + one, 2, "was started with an id column", "600"},
		{"transfer ann:eur bob:eur 1 --id 1", "", 0, "a file has sent a line with the id 1", "600"},
		{"transfer ann:eur bob:eur 1 --id 3", "", 0, "", "700"},
		{"file-transfer FILE --batch mar --again --global-ids", header + three + two, 0, "1 new, 1 already done", "900"},
		{"file-transfer FILE --batch apr --global-ids", header + three + two, 0, "0 new, 2 already done", "900"},
		{"file-transfer FILE", header + one, 2, usedID, "900"},
	})
}

// raftbank 0.2.0 sent a file's lines by their position and without their references.
func TestFilePartlyPaidWithoutItsColumns(t *testing.T) {
	const file = "from,to,amount,reference,id\nann:eur,bob:eur,1,rent,a\nann:eur,bob:eur,2,gas,b\n"
	for _, flags := range []string{"", " --global-ids", " --columns id="} {
		runFileSteps(t, bankOfAnnAndBob(t), []fileStep{
			{"file-transfer FILE", "ann:eur,bob:eur,1\n", 0, "", "100"},
			{"file-transfer FILE" + flags, file, 2, "1 committed, 1 left", "100"},
			{"file-transfer FILE --batch pay.csv" + flags, file, 0, "1 new, 1 already done", "300"},
			{"file-transfer FILE --batch pay.csv" + flags, file, 0, "0 new, 2 already done", "300"},
			{"file-transfer FILE --batch pay.csv", "ann:eur,bob:eur,1\nann:eur,bob:eur,2\n", 0, "0 new, 2 already done", "300"},
			{"file-transfer FILE --batch pay.csv", "creditor,debtor,amount\nann:eur,bob:eur,1\n", 2, "differs", "300"},
		})
	}
}

// A large file is processed in windows of payrun.WindowLines lines. Lines keep their order across
// windows, and nothing is sent if the last window has an invalid line.
func TestFileOfSeveralWindows(t *testing.T) {
	skip.Slow(t)
	text := strings.Repeat("1,2,10\n2,1,10\n", payrun.WindowLines/2+3)
	b := clitest.NewMemBank(t)
	if code, _, errs := clitest.Run(b, text+"1,2,0.5\n", nil, "file-transfer", "-", "--batch", "x"); code != exit.Usage || len(b.Sent) > 0 {
		t.Fatalf("exit %d, %d sent; want a usage error and nothing sent\n%s", code, len(b.Sent), errs)
	}
	for _, want := range []string{`"committed":%d,`, `"already_committed":%d,`} {
		want = fmt.Sprintf(want, payrun.WindowLines+6)
		if _, out, _ := clitest.Run(b, text, nil, "file-transfer", "-", "--batch", "x", "-o", "json"); !strings.Contains(out, want) {
			t.Errorf("want %s in %s", want, out)
		}
	}
}
