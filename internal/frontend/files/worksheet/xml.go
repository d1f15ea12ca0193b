package worksheet

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode"
)

// scanner reads the elements of one part of the archive. Unlike the library, it reports syntax
// errors and limits the size of a row.
type scanner struct {
	io.Closer
	limited io.LimitedReader
	decoder *xml.Decoder
	depth   int
}

// partName returns the form in which the names of parts are compared.
func partName(name string) string {
	return strings.ToLower(path.Clean("/" + strings.ReplaceAll(name, `\`, "/"))[1:])
}

func (b *Book) open(part string) (*scanner, error) {
	i := slices.IndexFunc(b.archive.File, func(f *zip.File) bool { return partName(f.Name) == partName(part) })
	if i < 0 {
		return nil, fmt.Errorf("%.60s: %w", part, fs.ErrNotExist)
	}
	in, err := b.archive.File[i].Open()
	s := &scanner{Closer: in, limited: io.LimitedReader{R: in}}
	s.decoder = xml.NewDecoder(&s.limited)
	return s, err
}

// scan calls visit for each element of a part.
func (b *Book) scan(part string, visit func(*scanner, xml.StartElement) error) error {
	s, err := b.open(part)
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	for err == nil {
		var e xml.StartElement
		if e, err = s.next(); err == nil {
			err = visit(s, e)
		}
	}
	switch {
	case s.limited.N == 0:
		return fmt.Errorf("%.60s: a row takes more than %d MiB", part, maxRowXMLBytes>>20)
	case errors.Is(err, io.EOF):
		return nil
	}
	return fmt.Errorf("%.60s: %w", part, err)
}

// next returns the start of the next element, or io.EOF.
func (s *scanner) next() (xml.StartElement, error) {
	for {
		if s.depth <= 2 { // worksheet, sheetData, row
			s.limited.N = maxRowXMLBytes
		}
		token, err := s.decoder.Token()
		switch e := token.(type) {
		case nil:
			return xml.StartElement{}, err
		case xml.StartElement:
			s.depth++
			return e, nil
		case xml.EndElement:
			s.depth--
		}
	}
}

// decode reads the rest of the element that next has just returned.
func (s *scanner) decode(into any, e xml.StartElement) error {
	s.depth--
	return s.decoder.DecodeElement(into, &e)
}

func attribute(e xml.StartElement, name string) string {
	for _, a := range e.Attr {
		if a.Name.Local == name {
			return a.Value
		}
	}
	return ""
}

func isTrue(value string) bool { return value == "1" || value == "true" }

// isZero reports whether a height or width is given and is zero.
func isZero(size string) bool { return size != "" && strings.Trim(size, "0.") == "" }

// property is an element such as <strike/>, which <strike val="0"/> turns off.
type property struct {
	Value string `xml:"val,attr"`
}

func (p *property) on() bool { return p != nil && (p.Value == "" || isTrue(p.Value)) }

// richText is a string whose runs of characters have their own fonts.
type richText struct {
	Runs []struct {
		Text     string    `xml:"t"`
		Strike   *property `xml:"rPr>strike"`
		Position property  `xml:"rPr>vertAlign"`
	} `xml:"r"`
}

// marking says how fonts change the meaning of a string.
type marking uint8

const (
	unmarked marking = iota
	mixed            // see Cell.Mixed
	struck
)

func (t richText) marking() marking {
	var kept, deleted, raised, letters bool
	for _, run := range t.Runs {
		if strings.TrimSpace(run.Text) != "" {
			kept, deleted = kept || !run.Strike.on(), deleted || run.Strike.on()
			raised = raised || run.Position.Value == "superscript"
			letters = letters || strings.ContainsFunc(run.Text, unicode.IsLetter)
		}
	}
	switch {
	case deleted && !kept:
		return struck
	case deleted, raised && !letters:
		return mixed
	}
	return unmarked
}
