package payfile

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// formatting returns the rows of a sheet that have a struck-through value, and the ranges of its hidden
// columns. It reads the sheet's XML itself, because the library would load the whole sheet for that.
func (w *workbook) formatting(sheet string) (struck map[int]bool, hidden [][2]int, err error) {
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
	archive, err := zip.OpenReader(w.file.Path)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = archive.Close() }()
	var id, part, style string
	struck, line := map[int]bool{}, 0
	err = errors.Join(
		eachElement(archive, "xl/workbook.xml", func(e xml.StartElement) bool {
			if e.Name.Local == "sheet" && attribute(e, "name") == sheet {
				id = attribute(e, "id")
			}
			return true
		}),
		eachElement(archive, "xl/_rels/workbook.xml.rels", func(e xml.StartElement) bool {
			if attribute(e, "Id") == id {
				part = attribute(e, "Target")
			}
			return true
		}))
	if errors.Is(err, fs.ErrNotExist) && len(styles) == 0 { // the parts have unusual names
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, err
	}
	if !path.IsAbs(part) {
		part = path.Join("xl", part)
	}
	err = eachElement(archive, strings.TrimPrefix(part, "/"), func(e xml.StartElement) bool {
		switch e.Name.Local {
		case "col":
			if isHidden, _ := strconv.ParseBool(attribute(e, "hidden")); isHidden {
				first, _ := strconv.Atoi(attribute(e, "min"))
				last, _ := strconv.Atoi(attribute(e, "max"))
				hidden = append(hidden, [2]int{first, last})
			}
		case "sheetData":
			return len(styles) > 0
		case "row":
			n, _ := strconv.Atoi(attribute(e, "r"))
			line = max(n, line+1)
		case "c":
			style = attribute(e, "s")
		case "v", "is":
			if styles[style] {
				struck[line] = true
			}
		}
		return true
	})
	return struck, hidden, err
}

// checkHidden refuses to take accounts or money from a hidden column that the user has not chosen.
func (t *table) checkHidden() error {
	l := t.layout
	if l == nil { // the file is read by position
		l = &layout{columns: []column{{role: roleFrom}, {role: roleTo}, {role: roleAmount}}}
	}
	for i, c := range l.columns {
		if (c.role.isAccount() || c.role.isMoney()) && !c.chosen && slices.ContainsFunc(t.hidden, func(r [2]int) bool { return r[0] <= i+1 && i+1 <= r[1] }) {
			return fmt.Errorf("%s would be read as the %s, but is hidden: show or delete it, or choose a column, as in --columns %s=%s",
				l.label(i), c.role, roleKeys[c.role], columnLetter(i))
		}
	}
	return nil
}

// eachElement calls visit for each element of a part of an archive, until it returns false.
func eachElement(archive *zip.ReadCloser, part string, visit func(xml.StartElement) bool) error {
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
		if e, ok := token.(xml.StartElement); ok && !visit(e) {
			return nil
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
