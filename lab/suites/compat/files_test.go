//go:build compat

package compat

import (
	"encoding/json"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"

	"raftbank/lab/fixtures/process"
)

// The archive files.tar.zst has the corpus, and two banks. In "data", the release has sent the first
// line of each file that it can pay or import. In "reversing", it has paid whole files, and reversed
// their first lines.
const begunFile = "begun.json"

// begun lists the files that a release has begun.
type begun struct {
	Sending, Reversing []string
	Skipping           bool // skipped.txt, which only releases up to 0.10.0 could begin
}

// skipping is what a release has run with --on-error=skip, which pays only lines of three integers.
const skipping = "2 3 101\nnot a payment\nanna:eur ben:eur 1.00\n5 16 103\n"

const workbookRun = "file-transfer --global-ids --batch invoices "

func (r release) recordFiles(t *testing.T, p programs) {
	b := corpusBank(t, p)
	corpus := slices.DeleteFunc(readScript(t, r.file("corpus.txt")), func(file step) bool {
		return len(file.facts) == 0 || !slices.Contains([]string{".csv", ".txt"}, path.Ext(file.text))
	})
	var v begun
	for _, file := range corpus {
		command := append([]string{"file-transfer", "--again"}, b.corpusFlags(file.text)...)
		if path.Dir(file.text) == "accounts" {
			command = words("account import")
		}
		if b.runFirstLine(file.text, command...).Code == 0 {
			v.Sending = append(v.Sending, file.text)
		}
	}
	if !r.before(t, preview03) {
		b.writeInvoices("first.xlsx", 4711)
		b.expect(0, "", workbookRun+"first.xlsx")
	}
	b.awaitIdle()
	b.do("kill")
	if !r.before(t, release03) {
		b.do("data reversing")
		v.Reversing = b.beginReversals(corpus)
	}
	b.writeJSON(begunFile, v)
	b.pack(r.file("files.tar.zst"))
}

func (b *bank) beginReversals(corpus script) (names []string) {
	b.startForCorpus()
	for _, file := range corpus {
		if !slices.Contains([]string{"payments", "payees"}, path.Dir(file.text)) {
			continue
		}
		b.payFile(file.text)
		// The exit code is 3 if the batch has more lines than the file.
		out := b.runFirstLine(file.text, b.reverseCommand(file.text)...)
		var undone reversal
		if json.Unmarshal([]byte(out.Out), &undone) == nil && undone.Reversed.Lines > 0 {
			names = append(names, file.text)
		}
	}
	b.awaitIdle()
	b.do("kill")
	return names
}

func (b *bank) reverseCommand(name string) []string {
	return slices.Concat([]string{"reverse"}, b.corpusFlags(name), []string{"-o", "json", "--file"})
}

// runFirstLine runs a command on a file's header or comment, and the line after it.
func (b *bank) runFirstLine(name string, command ...string) process.Output {
	lines := strings.SplitAfter(b.read(name), "\n")
	b.write("start.csv", lines[0]+lines[1])
	return b.run(append(command, "start.csv")...)
}

// writeInvoices writes a workbook that pays cara:eur 1.00 for each id. It shows 4711 as 004711.
func (b *bank) writeInvoices(name string, ids ...int) {
	book := excelize.NewFile()
	style, err := book.NewStyle(&excelize.Style{CustomNumFmt: new("000000")})
	must(b.t, err)
	must(b.t, book.SetColStyle("Sheet1", "A", style))
	must(b.t, book.SetSheetRow("Sheet1", "A1", &[]any{"id", "from", "to", "amount"}))
	for i, id := range ids {
		cell, err := excelize.CoordinatesToCellName(1, i+2)
		must(b.t, err)
		must(b.t, book.SetSheetRow("Sheet1", cell, &[]any{id, "shop:eur", "cara:eur", 1}))
	}
	must(b.t, book.SaveAs(filepath.Join(b.dir, name)))
}

// TestFilesResume completes the files that each release has begun. No line may be paid twice.
func TestFilesResume(t *testing.T) {
	for _, r := range testedReleases(t) {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			b := storedBank(t, r.file("files.tar.zst"))
			var v begun
			b.readJSON(begunFile, &v)
			require.NotEmpty(t, v.Sending)
			b.migrateIfNeeded()
			b.do("start")
			b.ask(new(any), "upgrade", "finish")

			for _, name := range v.Sending {
				b.resume(r.corpusFile(t, name))
			}
			if v.Skipping {
				b.resumeSkipping(r)
			}
			if !r.before(t, preview03) {
				b.resumeInvoices()
			}
		})
	}
}

// TestReversalsResume completes the reversals that each release has begun.
func TestReversalsResume(t *testing.T) {
	for _, r := range releasesSince(t, release03) {
		t.Run(string(r), func(t *testing.T) {
			t.Parallel()
			b := storedBank(t, r.file("files.tar.zst"))
			var v begun
			b.readJSON(begunFile, &v)
			require.NotEmpty(t, v.Reversing)
			b.do("data reversing")
			b.do("start")

			for _, name := range v.Reversing {
				if file := r.corpusFile(t, name); !file.stops {
					require.NotZero(t, b.reverse(file), name)
				}
			}
		})
	}
}

// corpusFile is a file of the corpus, with what a release has paid or opened for it.
type corpusFile struct {
	name  string
	facts []string
	stops bool   // this version would move other money, so it must refuse to continue
	flags string // give the release's reading, which this version does not choose by itself
}

// advisedFlags are what the refusals of some files advise, for a batch of 0.10.0.
var advisedFlags = map[string]string{
	"payments/seller-buyer.csv": "--columns from=C,to=B,amount=D,ignore=A",
	"payments/haben-soll.csv":   "--columns from=B,to=A",
	"payments/posting-date.csv": "--columns effective_date=",
}

func (r release) corpusFile(t *testing.T, name string) corpusFile {
	recorded := readScript(t, r.file("corpus.txt"))
	file := corpusFile{name: name}
	file.facts = recorded[slices.IndexFunc(recorded, func(s step) bool { return s.text == name })].facts
	now, changed := corpusExceptions(t)[name]
	switch {
	case !changed:
	case r == release010 && advisedFlags[name] != "":
		file.flags = advisedFlags[name]
	case path.Dir(name) == "accounts":
		file.facts = now
	case len(now) == 0:
		file.stops = true
	default:
		const moneyFields = 4 // payer, arrow, payee and amount
		file.stops = !slices.Equal(strings.Fields(now[0])[:moneyFields], strings.Fields(file.facts[0])[:moneyFields])
	}
	return file
}

// fileRun is the result of file-transfer.
type fileRun struct {
	Committed int
	Already   int `json:"already_committed"`
}

// sendFile runs file-transfer, which must end with a code.
func (b *bank) sendFile(code int, command string) (run fileRun) {
	b.t.Helper()
	must(b.t, json.Unmarshal([]byte(b.expect(code, "", command+" -o json").Out), &run))
	return run
}

// resume completes a file whose first line was sent, and then reverses it.
func (b *bank) resume(file corpusFile) {
	if path.Dir(file.name) == "accounts" {
		require.Equal(b.t, file.facts, b.importFile(file.name), file.name)
		return
	}
	command := "file-transfer " + file.name + " " + strings.Join(b.corpusFlags(file.name), " ") + " " + file.flags
	if file.stops {
		require.Zero(b.t, b.sendFile(2, command).Committed, file.name)
		return
	}
	// Many files have the same first line, so another batch may seem to have overtaken this one.
	if strings.Contains(b.run(words(command+" --dry-run")...).Err, "--again") {
		command += " --again"
	}
	run := b.sendFile(0, command)
	require.NotZero(b.t, run.Already, file.name)
	require.Equal(b.t, len(file.facts), run.Already+run.Committed, file.name)
	require.Zero(b.t, b.reverse(file), file.name)
}

// reversal is the result of reverse --file.
type reversal struct {
	Reversed struct{ Lines int }
	Already  int `json:"already_reversed"`
}

// reverse reverses every line of a file, and returns how many had been reversed before.
func (b *bank) reverse(file corpusFile) (already int) {
	var undone reversal
	b.ask(&undone, slices.Concat(b.reverseCommand(file.name), []string{file.name}, strings.Fields(file.flags))...)
	require.Equal(b.t, len(file.facts), undone.Reversed.Lines+undone.Already, file.name)
	return undone.Already
}

// resumeSkipping follows the changelog's advice for a batch of --on-error=skip.
func (b *bank) resumeSkipping(r release) {
	const command = "file-transfer skipped.txt --batch skipped"
	const last = "8 29 107\n"

	// The file is refused as it is.
	b.write("skipped.txt", skipping+last)
	require.Zero(b.t, b.sendFile(2, command).Committed)

	// So is one in which the skipped lines are commented out, unless their ids come from line numbers.
	if r != first {
		b.write("skipped.txt", "2 3 101\n# not a payment\n# anna:eur ben:eur 1.00\n5 16 103\n"+last)
		require.Zero(b.t, b.sendFile(2, command).Committed)
	}

	// Transfers of 0 keep the places of the skipped lines.
	b.write("skipped.txt", "2 3 101\n1,2,0\n1,2,0\n5 16 103\n"+last)
	require.Equal(b.t, fileRun{Committed: 1, Already: 2}, b.sendFile(0, command))
	b.expect(0, `"lines":3`, "reverse --file skipped.txt --batch skipped -o json")
}

// resumeInvoices pays a workbook whose first id some releases have read without its leading zeros.
func (b *bank) resumeInvoices() {
	b.writeInvoices("both.xlsx", 4711, 4712)
	require.Equal(b.t, fileRun{Committed: 1, Already: 1}, b.sendFile(0, workbookRun+"both.xlsx"))
}
