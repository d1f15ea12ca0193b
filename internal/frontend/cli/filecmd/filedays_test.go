package filecmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

// newOfficeInLosAngeles returns an office whose books are eight hours behind UTC in winter.
func newOfficeInLosAngeles(t *testing.T) *office {
	o := newOffice(t)
	clitest.MustRun(t, o, "books", "zone", "America/Los_Angeles")
	return o
}

// dateWorkbook returns a workbook with one payment, whose last cell is a date with a time.
func dateWorkbook(t *testing.T, header string, serial float64) string {
	book := excelize.NewFile()
	require.NoError(t, book.SetSheetRow("Sheet1", "A1", &[]any{"from", "to", "amount", header}))
	require.NoError(t, book.SetSheetRow("Sheet1", "A2", &[]any{"@world", "ana:eur", 1, serial}))
	style, err := book.NewStyle(&excelize.Style{CustomNumFmt: new("yyyy-mm-dd hh:mm:ss")})
	require.NoError(t, err)
	require.NoError(t, book.SetCellStyle("Sheet1", "D2", "D2", style))
	saved, err := book.WriteToBuffer()
	require.NoError(t, err)
	return saved.String()
}

const (
	oneToAna         = "@world,ana:eur,1,"
	december1        = 45261 // 2023-12-01 in a spreadsheet
	endOfNovember    = december1 - 0.001/86400
	computedMidnight = december1 - 6e-11
	previewOnColumnD = "file-transfer --dry-run -o json --columns effective_date=D"
)

func bookedOn(day string) string { return `"effective_date":"` + day }

func TestZoneInTheHeaderDecidesTheDay(t *testing.T) {
	o := newOfficeInLosAngeles(t)
	for _, c := range []struct{ header, cell, day string }{
		{"Created (UTC)", "2023-12-01 03:30:00", "2023-11-30"},
		{"Created (UTC)", "2023-12-01", "2023-12-01"},
		{"Created (UTC)", "2023-12-01 03:30 -08:00", "2023-12-01"},
		{"Created (UTC-8)", "2023-12-01 03:30", "2023-12-01"},
		{"Created (Europe/Berlin)", "2023-12-01 8:30 am", "2023-11-30"},
		{"Created (America/Los_Angeles)", "2023-07-01 23:30", "2023-07-01"},
		{"Created (PST)", "2023-12-01", "2023-12-01"},
		{"Created", "2023-12-01 03:30", "2023-12-01"},
	} {
		o.want(previewOnColumnD, "a.csv", "from,to,amount,"+c.header+"\n"+oneToAna+c.cell, exit.OK, bookedOn(c.day))
	}
	o.want(previewOnColumnD, "a.xlsx", dateWorkbook(t, "Created (UTC)", december1+0.25), exit.OK, bookedOn("2023-11-30"))
	o.want(previewOnColumnD, "a.xlsx", dateWorkbook(t, "Created (UTC)", december1+1.0/3), exit.OK, bookedOn("2023-12-01"))
	o.want(previewOnColumnD, "a.xlsx", dateWorkbook(t, "Created", endOfNovember), exit.OK, bookedOn("2023-11-30"))
	o.want(previewOnColumnD, "a.xlsx", dateWorkbook(t, "Created", computedMidnight), exit.OK, bookedOn("2023-12-01"))
	o.want(previewOnColumnD, "a.xlsx", dateWorkbook(t, "Created (UTC-8)", computedMidnight), exit.OK, bookedOn("2023-12-01"))
	o.want("account import --dry-run -o json", "a.csv", "name,currency,balance,Effective date (UTC)\ncy:eur,EUR,5,2023-12-01 03:30", exit.OK, bookedOn("2023-11-30"))

	// The rows above follow the three pieces of advice.
	o.want(previewOnColumnD, "a.csv", "from,to,amount,Created (PST)\n"+oneToAna+"2023-12-01 03:30", exit.Usage,
		`PST`, "ambiguous", "America/Los_Angeles", "UTC-8", "or delete it")
}

// Each batch begins with a file that spells out what 0.10.0 or 0.11.0 read in the real one.
func TestBatchResumesAfterItsDatesAreReadDifferently(t *testing.T) {
	for name, c := range map[string]struct{ earlier, flags, file, text string }{
		"zone":           {"2023-12-01", "", "a.csv", "from,to,amount,Created (UTC)\n" + oneToAna + "2023-12-01 03:30"},
		"ambiguous zone": {"2023-12-01", "", "a.csv", "from,to,amount,Created (PST)\n" + oneToAna + "2023-12-01 03:30"},
		"end of a day":   {"2023-12-01", "", "a.xlsx", dateWorkbook(t, "Created", endOfNovember)},
		"midnight":       {"2023-11-30", "", "a.xlsx", dateWorkbook(t, "Created", computedMidnight)},
		"weekday":        {"2023-03-07", "", "a.csv", datedHeader + oneToAna + "7 nov 2023 mardi"},
		"two-digit year": {"2022-03-23", " --date-order dmy", "a.csv", datedHeader + oneToAna + "23-03-22"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOfficeInLosAngeles(t)
			flags := " --batch b --columns effective_date=D" + c.flags
			o.want("file-transfer"+flags, "a.csv", datedHeader+oneToAna+c.earlier, exit.OK)
			o.want("file-transfer"+flags, c.file, c.text, exit.OK, "0 new, 1 already done")
			o.want("reverse"+flags+" --file", c.file, c.text, exit.OK, "1.00 EUR in 1 line")
		})
	}
}

func TestStoredDateThatIsReadDifferentlyIsNoOtherText(t *testing.T) {
	o := newOffice(t)
	o.want("file-transfer --batch b --columns effective_date=", "a.csv", "from,to,amount,date\n"+oneToAna+"2023-12-01", exit.OK)
	o.want("file-transfer --batch b", "a.xlsx", dateWorkbook(t, "date", endOfNovember), exit.OK, "0 new, 1 already done", "!another reference or date")
}

func TestUnknownMonthNamesTheEditThatResumes(t *testing.T) {
	o := newOffice(t)
	const pay = "file-transfer --batch b"
	o.want(pay, "a.csv", datedHeader+oneToAna+"2023-03-03", exit.OK)
	out := o.want(pay, "a.csv", datedHeader+oneToAna+"3. marraskuuta 2023", exit.Usage, "marraskuuta")
	edit := regexp.MustCompile(`write (\S+), as it was read`).FindStringSubmatch(out)
	require.NotNil(t, edit, out)
	o.want(pay, "a.csv", datedHeader+oneToAna+edit[1], exit.OK, "0 new, 1 already done")
}

func TestUndatedLineAmongDatedOnesIsRefused(t *testing.T) {
	for command, c := range map[string]struct{ header, undated, dated string }{
		"file-transfer --batch b": {datedHeader, oneToAna, "@world,ben:eur,2,2023-01-05\n"},
		"account import":          {"name,currency,balance,effective_date\n", "cy:eur,EUR,1,", "di:eur,EUR,2,2023-01-05\n"},
	} {
		// The line is refused until it has the date that the error gives.
		o := newOffice(t)
		mixed := c.header + c.undated + "\n" + c.dated
		o.want(command+" --dry-run", "a.csv", mixed, exit.Usage)
		out := o.want(command, "a.csv", mixed, exit.Usage, "line 2: the file has 1 line without an effective date")
		today := regexp.MustCompile(`or (\S+) to book it today`).FindStringSubmatch(out)
		require.NotNil(t, today, out)
		o.want(command, "a.csv", c.header+c.undated+today[1]+"\n"+c.dated, exit.OK, "!already done")

		// An undated line that was sent stops nothing.
		o = newOffice(t)
		o.want(command, "a.csv", c.header+c.undated, exit.OK)
		o.want(command, "a.csv", mixed, exit.OK)
	}

	// An account without a balance needs no date.
	newOffice(t).want("account import", "a.csv", "name,currency,balance,effective_date\ncy:eur,EUR,0,\ndi:eur,EUR,2,2023-01-05\n", exit.OK)
}

func TestRejectedFileMayMixDatedAndUndatedLines(t *testing.T) {
	o := newOffice(t)
	const pay, undated = "file-transfer --fail-on-abort --batch b", datedHeader + "ana:eur,shop:eur,1,\n"
	o.want(pay, "a.csv", undated, exit.Refused)
	rest := o.reject(pay, "a.csv", undated+"ana:eur,shop:eur,2,2023-01-05\n")
	rest = strings.NewReplacer(",id,", ",id,effective_date,overdraw,", "1,,,,,rb", "1,,,,,,,rb", "2,,,,,rb", "2,,,,,2023-01-05,,rb").Replace(rest)
	clitest.MustRun(t, o, "transfer", "@world", "ana:eur", "3")
	o.want("file-transfer --batch b-2 --fail-on-warning", "rest.csv", rest, exit.OK, "2 committed")
}

func TestDateOfAnotherDayIsRefused(t *testing.T) {
	o := newOffice(t)
	const dryRun = "file-transfer --dry-run -o json"
	for _, header := range []string{"Date", "Datum", "Pay date"} {
		file := "from,to,amount," + header + "\n" + oneToAna
		past, future := file+"2023-01-05\n", file+"2099-01-05\n"
		o.want("file-transfer", "a.csv", past, exit.Usage, "line 2: column D", "--columns effective_date= to confirm", "--columns effective_date=D to book")
		o.want(previewOnColumnD, "a.csv", past, exit.OK, bookedOn("2023-01-05"))
		o.want(dryRun+" --columns effective_date=", "a.csv", past, exit.OK, "!"+bookedOn("2023"))
		o.want("file-transfer", "a.csv", future, exit.Usage, "line 2: column D", "future date 2099-01-05", "--columns effective_date= to pay it today")
		o.want(dryRun+" --columns effective_date=", "a.csv", future, exit.OK)
	}

	// It is today if either the bank's clock or this machine's says so.
	chart, err := o.Books().Chart(t.Context())
	require.NoError(t, err)
	o.want(dryRun, "a.csv", "from,to,amount,date\n"+oneToAna+"2026-05-01\n"+oneToAna+chart.Today, exit.OK)

	// Lines that were sent stop nothing, and either flag finishes their batch.
	const pay, begun = "file-transfer --batch b", "from,to,amount,Pay date\n" + oneToAna + "2023-01-05\n"
	o.want(pay+" --columns effective_date=", "a.csv", begun, exit.OK)
	o.want(pay, "a.csv", begun, exit.OK, "0 new, 1 already done")
	more := begun + oneToAna + "2023-01-06\n"
	o.want(pay, "a.csv", more, exit.Usage, "line 3")
	o.want(pay+" --columns effective_date=D", "a.csv", more, exit.OK, "1 new, 1 already done")
	o.want("reverse --batch b --columns effective_date=D --file", "a.csv", more, exit.OK, "2.00 EUR in 2 lines")
}

func TestBalanceOnTheUnusualSideIsRefused(t *testing.T) {
	o := newOffice(t)
	const header = "name,type,currency,balance\n"
	o.want("account import", "a.csv", header+"@till,asset,EUR,1000.00\n", exit.Usage, "write -1000.00", "--contra-balances")
	o.want("account import", "a.csv", header+"@till,asset,EUR,-1000.00\n", exit.OK)

	const returns = header + "@returns,revenue,EUR,-5.00\n"
	o.want("account import", "a.csv", returns, exit.Usage, "remove the minus", "--contra-balances")
	o.want("account import --contra-balances --fail-on-warning", "a.csv", returns, exit.OK)

	// A balance that was imported stops nothing.
	o.want("account import", "a.csv", returns, exit.OK, "skipping 1 balance")
}

func TestOtherEncodingsAreRefused(t *testing.T) {
	const (
		header  = "id,from,to,amount,reference\n"
		legacy  = header + "caf\xe9,@world,ana:eur,1,\x84Gru\xdf\x93 \x81\n"
		unicode = header + "café,@world,ana:eur,1,„Gruß“ \ufffd\n"
		pay     = "file-transfer --batch b"
		flag    = " --encoding windows-1252"
	)
	o := newOffice(t)
	o.want(pay, "a.csv", legacy, exit.Usage, "line 2: invalid UTF-8 (byte 0xE9)", "save the text as UTF-8", flag)
	o.want("account import", "a.csv", "name,currency,balance\n# Z\xfcrich\n", exit.Usage, "line 2: invalid UTF-8", flag)
	o.want(pay+flag, "a.csv", legacy, exit.OK, "!already done")

	// Both pieces of advice give the same id and text, and the flag does not garble Unicode.
	for _, flags := range []string{"", flag} {
		for _, text := range []string{unicode, "\ufeff" + unicode} {
			o.want(pay+flags, "a.csv", text, exit.OK, "0 new, 1 already done", "!warning")
		}
	}
	o.want("file-transfer --dry-run"+flag, "a.csv", "\xff\xfe1\x00,\x002\x00,\x003\x00", exit.OK)

	// The flag is advised only where it can help.
	o.want(pay, "a.csv", "\ufeff"+legacy, exit.Usage, "line 2: invalid UTF-8", "!--encoding")
	o.want(pay, "a.csv", "1\x00,\x002\x00,\x003\x00", exit.Usage, "line 1: invalid text", "save the text as UTF-8", "!--encoding")
	o.want(pay+flag, "a.csv", "1\x00,\x002\x00,\x003\x00", exit.Usage, "line 1: a NUL byte")
	o.want(pay+flag, "a.csv", header+"café,@world,ana:eur,1,caf\xe9\n", exit.Usage, "line 2: the line mixes UTF-8")
}
