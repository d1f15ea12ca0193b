package payfile

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"io"
	"path"
	"strconv"
	"strings"
)

// struckRows returns the rows of a sheet that have a struck-through value. It reads the sheet's XML
// itself, because the library gives the style of a cell only after loading the whole sheet.
func (w *workbook) struckRows(sheet string) (map[int]bool, error) {
	styles := map[string]bool{}
	for i := 0; ; i++ {
		style, err := w.file.GetStyle(i)
		if err != nil { // there are no more
			break
		}
		if style.Font != nil && style.Font.Strike {
			styles[strconv.Itoa(i)] = true
		}
	}
	if len(styles) == 0 {
		return nil, nil
	}
	archive, err := zip.OpenReader(w.file.Path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = archive.Close() }()
	var id, part, style string
	rows, line := map[int]bool{}, 0
	err = errors.Join(
		eachElement(archive, "xl/workbook.xml", func(e xml.StartElement) {
			if e.Name.Local == "sheet" && attribute(e, "name") == sheet {
				id = attribute(e, "id")
			}
		}),
		eachElement(archive, "xl/_rels/workbook.xml.rels", func(e xml.StartElement) {
			if attribute(e, "Id") == id {
				part = attribute(e, "Target")
			}
		}))
	if err != nil {
		return nil, err
	}
	if !path.IsAbs(part) {
		part = path.Join("xl", part)
	}
	return rows, eachElement(archive, strings.TrimPrefix(part, "/"), func(e xml.StartElement) {
		switch e.Name.Local {
		case "row":
			n, _ := strconv.Atoi(attribute(e, "r"))
			line = max(n, line+1)
		case "c":
			style = attribute(e, "s")
		case "v", "is":
			if styles[style] {
				rows[line] = true
			}
		}
	})
}

// eachElement calls visit for each element of a part of an archive.
func eachElement(archive *zip.ReadCloser, part string, visit func(xml.StartElement)) error {
	in, err := archive.Open(part)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }()
	for decoder := xml.NewDecoder(in); ; {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if e, ok := token.(xml.StartElement); ok {
			visit(e)
		}
	}
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}
