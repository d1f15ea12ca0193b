package output

import (
	"io"
	"slices"
	"strings"
)

// streamLayoutRows is how many earlier rows determine the layout of a stream in the table format. A
// very wide row thus crowds out other columns only for a while.
const streamLayoutRows = 100

// Stream prints a table that has no end, in batches of rows.
type Stream struct {
	style    Style
	w        io.Writer
	columns  []column
	optional string

	rows   Rows   // in formats other than Table
	header string // in the table format, the last one that was printed
}

// NewStream begins a table; see NewRows. The format must not be XLSX.
func (s Style) NewStream(w io.Writer, columns, optional string) *Stream {
	return &Stream{style: s, w: w, columns: parseColumns(columns), optional: optional, rows: s.NewRows(w, columns, optional)}
}

// Print writes rows at once, and may keep or change them. CSV and plain output have one header, which
// the first call prints. The table format repeats its header only if the layout changes.
func (s *Stream) Print(rows [][]string) error {
	if s.style.Format == Table {
		return s.printAligned(rows)
	}
	for _, row := range rows {
		if err := s.rows.Write(row); err != nil {
			return err
		}
	}
	return s.rows.Close() // it only flushes
}

func (s *Stream) printAligned(rows [][]string) error {
	if len(rows) == 0 {
		return nil
	}
	lines := s.style.fit(s.columns, s.optional, rows)
	if lines[0] == s.header {
		lines = lines[1:]
	} else {
		s.header = lines[0]
	}
	recent := slices.Concat(s.style.AlignWith, rows)
	s.style.AlignWith = recent[max(0, len(recent)-streamLayoutRows):]
	_, err := io.WriteString(s.w, strings.Join(lines, "\n")+"\n")
	return err
}
