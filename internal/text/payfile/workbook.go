package payfile

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// Limits of a workbook, in bytes. Sheets and their strings are streamed from temporary files; the
// library keeps all other parts in memory.
const (
	MaxWorkbookBytes = 512 << 20 // unpacked
	maxResidentBytes = 32 << 20
	streamedBytes    = 1 << 20 // larger sheets are streamed
	maxRowXMLBytes   = 4 << 20
)

const saveAs = "save it as .xlsx or CSV"

// otherFormat returns an error that names the format of a file that is not a table in plain text.
func otherFormat(head string) error {
	for _, f := range []struct{ prefix, message string }{
		{"\xd0\xcf\x11\xe0", "this is an Excel 97-2003 workbook (.xls) or a workbook with a password: " + saveAs + ", without a password"},
		{"%PDF-", "this is a PDF document: export the table as .xlsx or CSV"},
		{"\x1f\x8b", "this is a gzip archive: unpack it first"},
		{`{\rtf`, "this is a rich text document (.rtf): save it as plain text"},
		{"<", "this is an XML or HTML document, not a table: export the table as .xlsx or CSV"},
		{`{"`, "this is JSON, not a table: convert it to CSV"},
	} {
		if strings.HasPrefix(head, f.prefix) {
			return errors.New(f.message)
		}
	}
	return nil
}

// workbook is an open .xlsx file.
type workbook struct {
	file *excelize.File
	dir  string // for temporary files
}

// openWorkbook copies a ZIP archive to a temporary file and opens it.
func openWorkbook(in io.Reader) (_ *workbook, err error) {
	w := &workbook{}
	if w.dir, err = os.MkdirTemp("", "raftbank-xlsx-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			w.close()
		}
	}()
	copied, err := os.CreateTemp(w.dir, "*.xlsx")
	if err != nil {
		return nil, err
	}
	defer func() { _ = copied.Close() }()
	size, err := io.Copy(copied, io.LimitReader(in, MaxWorkbookBytes+1))
	if err != nil {
		return nil, err
	}
	if size > MaxWorkbookBytes {
		return nil, errTooLarge
	}
	archive, err := zip.NewReader(copied, size)
	if err != nil {
		return nil, damaged(err)
	}
	if err := checkArchive(archive); err != nil {
		return nil, err
	}
	w.file, err = excelize.OpenFile(copied.Name(), excelize.Options{UnzipSizeLimit: MaxWorkbookBytes, UnzipXMLSizeLimit: streamedBytes, TmpDir: w.dir})
	if err != nil {
		return nil, damaged(err)
	}
	return w, nil
}

func (w *workbook) close() {
	if w.file != nil {
		_ = w.file.Close() // it was only read
	}
	_ = os.RemoveAll(w.dir)
}

var errTooLarge = fmt.Errorf("the workbook unpacks to more than the limit of %d MiB, or %d MiB apart from its large sheets: save the sheet as CSV",
	MaxWorkbookBytes>>20, maxResidentBytes>>20)

func damaged(err error) error {
	return fmt.Errorf("the workbook is damaged or incomplete (%w): save it again", err)
}

// checkArchive refuses archives that are not .xlsx workbooks, are too large, or have a broken sheet.
func checkArchive(archive *zip.Reader) error {
	var total, resident uint64
	var sheets []*zip.File
	other := errors.New("this is a ZIP archive without an Excel workbook: unpack it, or " + saveAs)
	isWorkbook := false
	for _, part := range archive.File {
		name := strings.ToLower(strings.ReplaceAll(part.Name, `\`, "/"))
		isSheet := strings.HasPrefix(name, "xl/worksheets/") && strings.HasSuffix(name, ".xml") || name == "xl/sharedstrings.xml"
		switch {
		case isSheet:
			sheets, isWorkbook = append(sheets, part), true
		case name == "content.xml":
			other = errors.New("this is an OpenDocument file (.ods): " + saveAs)
		case strings.HasSuffix(name, ".iwa"):
			other = errors.New("this is a Numbers document: export it as .xlsx or CSV")
		case name == "xl/workbook.bin":
			other = errors.New("this is a binary Excel workbook (.xlsb): " + saveAs)
		}
		size := min(part.UncompressedSize64, MaxWorkbookBytes+1)
		streamed := size > streamedBytes && (strings.HasPrefix(name, "xl/worksheets/sheet") || name == "xl/sharedstrings.xml")
		if total += size; !streamed {
			resident += size
		}
	}
	switch {
	case !isWorkbook:
		return other
	case total > MaxWorkbookBytes || resident > maxResidentBytes:
		return errTooLarge
	}
	for _, part := range sheets {
		if err := checkXML(part); err != nil {
			return damaged(fmt.Errorf("%.60s: %w", part.Name, err))
		}
	}
	return nil
}

// checkXML reads a part to its end. The library takes a syntax error for the end of the sheet, which
// would drop the remaining rows silently, and it does not limit the size of a row.
func checkXML(part *zip.File) error {
	in, err := part.Open()
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	limited := &io.LimitedReader{R: in, N: maxRowXMLBytes}
	for decoder, depth := xml.NewDecoder(limited), 0; ; {
		token, err := decoder.Token()
		switch {
		case limited.N == 0:
			return fmt.Errorf("a row takes more than %d MiB", maxRowXMLBytes>>20)
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		switch token.(type) {
		case xml.StartElement:
			depth++
		case xml.EndElement:
			if depth--; depth <= 2 { // worksheet, sheetData, row
				limited.N = maxRowXMLBytes
			}
		}
	}
}

// chooseSheet returns the sheet to read: the one that was asked for, the only visible one with
// content, or the only one of those that has a header.
func (w *workbook) chooseSheet(t *table) (name string, others []string, err error) {
	all := w.file.GetSheetList()
	wanted := slices.IndexFunc(all, func(s string) bool { return strings.EqualFold(s, t.options.Sheet) })
	if n, _ := strconv.Atoi(t.options.Sheet); wanted < 0 && n >= 1 && n <= len(all) {
		wanted = n - 1
	}
	if wanted < 0 && t.options.Sheet != "" {
		return "", nil, fmt.Errorf("the workbook has no sheet %s; its sheets are %q", quote(t.options.Sheet), all)
	}
	var used, tables []string
	for _, sheet := range all {
		if visible, _ := w.file.GetSheetVisible(sheet); !visible {
			continue
		}
		rows, err := w.rows(sheet)
		if err != nil {
			return "", nil, err
		}
		probe := &table{kind: t.kind, options: t.options, source: rows.next, summary: &Summary{}}
		top, err := probe.readTop()
		rows.close()
		if err != nil {
			return "", nil, err
		}
		if len(top) > 0 {
			used = append(used, sheet)
			if probe.holdsEntries(top) {
				tables = append(tables, sheet)
			}
		}
	}
	if len(tables) == 0 {
		tables = used
	}
	if wanted >= 0 {
		return all[wanted], nil, nil
	}
	switch len(tables) {
	case 0:
		return "", nil, fmt.Errorf("the workbook has no visible sheet with content; its sheets are %q", all)
	case 1:
		return tables[0], slices.DeleteFunc(used, func(s string) bool { return s == tables[0] }), nil
	}
	return "", nil, fmt.Errorf("the workbook has several sheets, %q: choose one with --sheet NAME", tables)
}

// sheetRows reads a sheet twice in step: the stored values, and what the number formats display.
type sheetRows struct {
	stored, shown *excelize.Rows
	line          int
	struck        map[int]bool // by line
}

func (w *workbook) rows(sheet string) (*sheetRows, error) {
	stored, err := w.file.Rows(sheet)
	if err != nil {
		return nil, damaged(err)
	}
	shown, err := w.file.Rows(sheet)
	if err != nil {
		_ = stored.Close()
		return nil, damaged(err)
	}
	return &sheetRows{stored: stored, shown: shown}, nil
}

func (s *sheetRows) close() { _, _ = s.stored.Close(), s.shown.Close() }

func (s *sheetRows) next() (row, error) {
	if !s.stored.Next() || !s.shown.Next() {
		if err := s.stored.Error(); err != nil {
			return row{}, damaged(err)
		}
		return row{}, io.EOF
	}
	s.line++
	r := row{line: s.line, hidden: s.stored.GetRowOpts().Hidden, struck: s.struck[s.line]}
	stored, err := s.stored.Columns(excelize.Options{RawCellValue: true})
	shown, errShown := s.shown.Columns()
	if err = errors.Join(err, errShown); err != nil {
		return r, damaged(err)
	}
	r.cells = make([]cell, len(stored))
	for i := range stored {
		c := cell{text: clean(stored[i]), quoted: true}
		if c.shown = c.text; i < len(shown) && clean(shown[i]) != "" {
			c.shown = clean(shown[i])
		}
		c.text = withoutNoise(c.text)
		r.cells[i], stored[i] = c, c.text
	}
	if r.text = strings.Join(stored, "\t"); len(r.text) > MaxLineBytes {
		return r, &Problem{r.line, fmt.Sprintf("the row is longer than the limit of %d bytes", MaxLineBytes)}
	}
	return r, nil
}

var longFloat = regexp.MustCompile(`^-?\d{1,13}\.\d+([eE]-\d+)?$`)

// withoutNoise rounds a stored number to the 15 digits that spreadsheets compute with, so that
// 0.30000000000000004 is 0.3.
func withoutNoise(s string) string {
	if len(s) <= 16 || !longFloat.MatchString(s) {
		return s
	}
	f, _ := strconv.ParseFloat(s, 64)
	f, _ = strconv.ParseFloat(strconv.FormatFloat(f, 'e', 14, 64), 64)
	return strconv.FormatFloat(f, 'f', -1, 64)
}

// uses1904 reports whether the workbook counts days from 1904 instead of 1900.
func (w *workbook) uses1904() bool {
	props, err := w.file.GetWorkbookProps()
	return err == nil && props.Date1904 != nil && *props.Date1904
}
