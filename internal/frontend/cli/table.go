package cli

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/mattn/go-runewidth"
	"golang.org/x/term"

	"raftbank/internal/text/safetext"
)

// usualWidth is the width of a table that goes to no terminal.
const usualWidth = 80

// column describes one column of a table.
type column struct {
	name   string
	right  bool // right aligned
	number bool // people get thousands separators
	bare   bool // without a heading for people
}

// columns reads the names of columns: a leading "#" stands for a number, ">" for right aligned, "." for one without a heading.
func columns(names string) []column {
	var cols []column
	for _, name := range strings.Fields(names) {
		cols = append(cols, column{name: strings.TrimLeft(name, "#>."), number: name[0] == '#', right: name[0] == '#' || name[0] == '>',
			bare: strings.Contains(name, ".")})
	}
	return cols
}

// fit lays rows out for people.
func (a *App) fit(cols []column, spare string, rows [][]string) []string {
	shown := make([][]string, len(cols)) // by column, the heading first
	for c, col := range cols {
		shown[c] = []string{strings.TrimSuffix(spaced(col.name), " us")} // people get milliseconds, with their unit
		if col.bare {
			shown[c][0] = ""
		}
		used := len(rows) == 0
		for _, row := range rows {
			cell := safetext.Escape(row[c])
			if col.number {
				cell = thousands(cell)
			}
			shown[c] = append(shown[c], cell)
			used = used || cell != ""
		}
		if !used {
			shown[c] = nil
		}
	}
	for _, name := range strings.Fields(spare) {
		c := slices.IndexFunc(cols, func(c column) bool { return c.name == name })
		switch {
		case tableWidth(shown) <= a.width() || c < 0:
		case name == "id" && shown[c] != nil:
			a.ids.shorten(shown[c][1:])
		default:
			shown[c] = nil
		}
	}
	lines := make([]string, len(rows)+1)
	for c, cells := range shown {
		width := cellWidth(cells)
		for i, cell := range cells {
			pad := strings.Repeat(" ", width-textWidth(cell))
			if cols[c].right {
				lines[i] += "  " + pad + a.tint(cell)
			} else {
				lines[i] += "  " + a.tint(cell) + pad
			}
		}
	}
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " ")
	}
	if lines[0] == "" { // no heading
		return lines[1:]
	}
	return lines
}

// tableWidth is how wide columns are together.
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
		width = max(width, textWidth(cell))
	}
	return width
}

// textWidth returns how many columns of a terminal a text takes. A Chinese character or an emoji
// takes two, and a joiner none.
func textWidth(text string) int {
	return (&runewidth.Condition{StrictEmojiNeutral: true}).StringWidth(text)
}

// width returns how many columns the terminal has; elsewhere COLUMNS says so, or it is as usual.
func (a *App) width() int {
	if f, ok := a.screen.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
			return width
		}
	}
	if width, err := strconv.Atoi(a.Getenv("COLUMNS")); err == nil && width > 0 {
		return width
	}
	return usualWidth
}

// spread prints a line with a part at its right end.
func (a *App) spread(w io.Writer, left, right string) {
	blanks := min(a.width(), 100) - textWidth(left) - textWidth(right)
	for _, word := range []string{"COMMITTED", "ABORTED", "UNAVAILABLE", "UNKNOWN"} {
		left = strings.Replace(left, word, a.tint(word), 1)
	}
	_, _ = fmt.Fprintln(w, strings.TrimRight(left+strings.Repeat(" ", max(blanks, 2))+a.tint(right), " "))
}

// tint colours the words that matter: what is well, what is not, what is lost.
func (a *App) tint(s string) string {
	if a.NoColor || a.Format != FormatTable {
		return s
	}
	color := 0
	switch strings.ToLower(s) {
	case "leader", "committed", "ok", "yes":
		color = 32
	case "down", "unknown", "violation":
		color = 31
	case "aborted", "unavailable", "no", "waiting":
		color = 33
	default:
		return s
	}
	return fmt.Sprintf("\x1b[%dm%s\x1b[0m", color, s)
}
