package output

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"

	"raftbank/internal/text/human"
	"raftbank/internal/text/safetext"
	"raftbank/internal/text/workbook"
)

// DefaultWidth is the width of output that does not go to a terminal.
const DefaultWidth = 80

// Style says how tables are printed.
type Style struct {
	Format  Format
	Width   int // columns of the terminal
	NoColor bool
	// Workbook receives the tables instead of the writer, unless it is nil.
	Workbook *workbook.Writer
	// ShortenIDs abbreviates the cells of an id column in place, for a table that is too wide.
	ShortenIDs func(cells []string)
	// AlignWith has rows of other tables with the same columns. The table format lays a table out as
	// if it had them too.
	AlignWith [][]string
	// IsBankAccount reports whether a name, such as @fees, is one of the bank's own accounts.
	IsBankAccount func(name string) bool
}

// Lines returns the aligned lines of a table; see NewRows for columns.
func (s Style) Lines(columns string, rows [][]string) []string {
	return s.fit(parseColumns(columns), "", rows)
}

// column describes one column of a table.
type column struct {
	name   string
	right  bool // right aligned
	number bool // has thousands separators in the table format
	bare   bool // has no header in the table format
}

// parseColumns parses a list of columns; see NewRows.
func parseColumns(names string) []column {
	var cols []column
	for name := range strings.FieldsSeq(names) {
		cols = append(cols, column{name: strings.TrimLeft(name, "#>."), number: name[0] == '#', right: name[0] == '#' || name[0] == '>',
			bare: strings.Contains(name, ".")})
	}
	return cols
}

// fit aligns rows, and drops optional columns until they fit the width.
func (s Style) fit(cols []column, optional string, rows [][]string) []string {
	own := len(rows)
	rows = slices.Concat(rows, s.AlignWith)
	shown := make([][]string, len(cols)) // by column, with the header first
	for c, col := range cols {
		// The header omits the unit "us", because each cell of such a column shows its own unit.
		shown[c] = []string{strings.TrimSuffix(human.Words(col.name), " us")}
		if col.bare {
			shown[c][0] = ""
		}
		used := len(rows) == 0
		for _, row := range rows {
			cell := safetext.Escape(row[c])
			if col.number {
				cell = human.Thousands(cell)
			}
			shown[c] = append(shown[c], cell)
			used = used || cell != ""
		}
		if !used {
			shown[c] = nil
		}
	}
	for name := range strings.FieldsSeq(optional) {
		c := slices.IndexFunc(cols, func(c column) bool { return c.name == name })
		switch {
		case tableWidth(shown) <= s.Width || c < 0:
		case name == "id" && shown[c] != nil:
			s.ShortenIDs(shown[c][1:])
		default:
			shown[c] = nil
		}
	}
	lines := make([]string, own+1)
	for c, cells := range shown {
		width := cellWidth(cells)
		for i, cell := range cells[:min(len(cells), len(lines))] {
			pad := strings.Repeat(" ", width-TextWidth(cell))
			if i > 0 { // a header reports no status
				cell = s.Color(cell)
			}
			if cols[c].right {
				lines[i] += "  " + pad + cell
			} else {
				lines[i] += "  " + cell + pad
			}
		}
	}
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " ")
	}
	if lines[0] == "" { // no header
		return lines[1:]
	}
	return lines
}

// tableWidth returns the total width of the columns.
func tableWidth(columns [][]string) int {
	width := 0
	for _, cells := range columns {
		if cells != nil {
			width += 2 + cellWidth(cells)
		}
	}
	return width
}

func cellWidth(cells []string) int {
	width := 0
	for _, cell := range cells {
		width = max(width, TextWidth(cell))
	}
	return width
}

// TextWidth returns how many columns of a terminal a text takes. A Chinese character or an emoji
// takes two, and a joiner none.
func TextWidth(text string) int {
	return (&runewidth.Condition{StrictEmojiNeutral: true}).StringWidth(text)
}

// Spread prints a line with one text at its left end and another at its right end.
func (s Style) Spread(w io.Writer, left, right string) {
	blanks := min(s.Width, 100) - TextWidth(left) - TextWidth(right)
	for _, word := range []string{"COMMITTED", "ABORTED", "UNAVAILABLE", "UNAUTHORISED", "UNKNOWN"} {
		left = strings.Replace(left, word, s.Color(word), 1)
	}
	_, _ = fmt.Fprintln(w, strings.TrimRight(left+strings.Repeat(" ", max(blanks, 2))+s.Color(right), " "))
}

// Color colours a word that reports a status, and returns any other text unchanged.
func (s Style) Color(word string) string {
	if s.NoColor || s.Format != Table {
		return word
	}
	color := 0
	switch strings.ToLower(word) {
	case "leader", "committed", "ok", "yes", "✓":
		color = 32
	case "down", "unknown", "violation", "differs":
		color = 31
	case "aborted", "unavailable", "unauthorised", "no", "waiting", "behind":
		color = 33
	default:
		return word
	}
	return fmt.Sprintf("\x1b[%dm%s\x1b[0m", color, word)
}
