package worksheet

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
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

// Book is an open .xlsx file.
type Book struct {
	file    *excelize.File
	archive *zip.ReadCloser
	dir     string // for temporary files

	sheets       map[string]*sheet // by name
	recalculates bool              // the writer asks spreadsheets to calculate all formulas on opening
	struckStyles map[int]bool
	localStyles  map[int]bool    // show the currency of the computer that opens the workbook
	marked       map[int]marking // shared strings that have one, by index
}

// Open copies a ZIP archive to a temporary file and opens it. The caller must call Close.
// Errors: the archive is not a workbook, is damaged or too large, or cannot be read or copied.
func Open(in io.Reader) (_ *Book, err error) {
	b := &Book{sheets: map[string]*sheet{}, struckStyles: map[int]bool{}, localStyles: map[int]bool{}, marked: map[int]marking{}}
	if b.dir, err = os.MkdirTemp("", "raftbank-xlsx-"); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			b.Close()
		}
	}()
	copied, err := os.CreateTemp(b.dir, "*.xlsx")
	if err != nil {
		return nil, err
	}
	size, err := io.Copy(copied, io.LimitReader(in, MaxWorkbookBytes+1))
	if err = errors.Join(err, copied.Close()); err != nil {
		return nil, err
	}
	if size > MaxWorkbookBytes {
		return nil, errTooLarge
	}
	if b.archive, err = zip.OpenReader(copied.Name()); err != nil {
		return nil, damaged(err)
	}
	if err := checkArchive(&b.archive.Reader); err != nil {
		return nil, err
	}
	b.file, err = excelize.OpenFile(copied.Name(), excelize.Options{UnzipSizeLimit: MaxWorkbookBytes, UnzipXMLSizeLimit: streamedBytes, TmpDir: b.dir})
	if err == nil {
		err = errors.Join(b.findSheets(), b.findStyles(), b.findMarkings())
	}
	if err != nil {
		return nil, damaged(err)
	}
	return b, nil
}

// Close removes the temporary files.
func (b *Book) Close() {
	if b.file != nil {
		_ = b.file.Close() // it was only read
	}
	if b.archive != nil {
		_ = b.archive.Close()
	}
	_ = os.RemoveAll(b.dir)
}

// Sheets returns the names of all sheets, in their order.
func (b *Book) Sheets() []string { return b.file.GetSheetList() }

// Visible reports whether a sheet is not hidden.
func (b *Book) Visible(name string) bool {
	visible, _ := b.file.GetSheetVisible(name)
	return visible
}

// Uses1904 reports whether the workbook counts days from 1904 instead of 1900.
func (b *Book) Uses1904() bool {
	props, err := b.file.GetWorkbookProps()
	return err == nil && props.Date1904 != nil && *props.Date1904
}

var errTooLarge = fmt.Errorf("the workbook unpacks to more than the limit of %d MiB, or %d MiB apart from its large sheets: save the sheet as CSV",
	MaxWorkbookBytes>>20, maxResidentBytes>>20)

func damaged(err error) error {
	return fmt.Errorf("the workbook is damaged or incomplete (%w): save it again", err)
}

// checkArchive refuses archives that are not .xlsx workbooks or are too large.
func checkArchive(archive *zip.Reader) error {
	var total, resident uint64
	other := errors.New("this is a ZIP archive without an Excel workbook: unpack it, or " + saveAs)
	isWorkbook := false
	for _, part := range archive.File {
		name := partName(part.Name)
		isSheet := strings.HasPrefix(name, "xl/worksheets/") && strings.HasSuffix(name, ".xml") || name == "xl/sharedstrings.xml"
		switch {
		case isSheet:
			isWorkbook = true
		case name == "content.xml":
			other = errors.New("this is an OpenDocument file (.ods): " + saveAs)
		case strings.HasSuffix(name, ".iwa"):
			other = errors.New("this is a Numbers document: export it as .xlsx or CSV")
		case name == "xl/workbook.bin":
			other = errors.New("this is a binary Excel workbook (.xlsb): " + saveAs)
		}
		size := min(part.UncompressedSize64, MaxWorkbookBytes+1)
		streamed := size > streamedBytes && (strings.HasPrefix(name, "xl/worksheets/sheet") || name == "xl/sharedstrings.xml")
		total += size
		if !streamed {
			resident += size
		}
	}
	switch {
	case !isWorkbook:
		return other
	case total > MaxWorkbookBytes || resident > maxResidentBytes:
		return errTooLarge
	}
	return nil
}

// findSheets finds the part of the archive that holds each sheet.
func (b *Book) findSheets() error {
	main, parts := "", map[string]string{}
	err := b.scan("_rels/.rels", func(_ *scanner, e xml.StartElement) error {
		if strings.HasSuffix(attribute(e, "Type"), "/officeDocument") {
			main = attribute(e, "Target")
		}
		return nil
	})
	dir, file := path.Split(main)
	return errors.Join(err, b.scan(dir+"_rels/"+file+".rels", func(_ *scanner, e xml.StartElement) error {
		target := attribute(e, "Target")
		if !path.IsAbs(target) {
			target = dir + target
		}
		parts[attribute(e, "Id")] = target
		return nil
	}), b.scan(main, func(_ *scanner, e xml.StartElement) error {
		switch e.Name.Local {
		case "sheet":
			b.sheets[attribute(e, "name")] = &sheet{part: parts[attribute(e, "id")]}
		case "calcPr":
			b.recalculates = isTrue(attribute(e, "fullCalcOnLoad"))
		}
		return nil
	}))
}

// accountingFormat is built in. Unless the workbook defines it, the library shows it with $.
const accountingFormat = 44

// findStyles finds the styles that strike text through, or that name no currency of their own.
func (b *Book) findStyles() error {
	for i := 0; ; i++ {
		style, err := b.file.GetStyle(i)
		if err != nil { // there are no more
			break
		}
		b.struckStyles[i] = style.Font != nil && style.Font.Strike
		b.localStyles[i] = style.NumFmt == accountingFormat
	}
	return optional(b.scan("xl/styles.xml", func(_ *scanner, e xml.StartElement) error {
		if e.Name.Local == "numFmt" && attribute(e, "numFmtId") == strconv.Itoa(accountingFormat) {
			clear(b.localStyles)
		}
		return nil
	}))
}

// findMarkings finds the shared strings whose fonts change their meaning.
func (b *Book) findMarkings() error {
	index := -1
	return optional(b.scan("xl/sharedStrings.xml", func(s *scanner, e xml.StartElement) error {
		if e.Name.Local != "si" {
			return nil
		}
		var text richText
		err := s.decode(&text, e)
		index++
		if text.marking() != unmarked {
			b.marked[index] = text.marking()
		}
		return err
	}))
}

// optional drops the error for a part that a workbook need not have.
func optional(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
