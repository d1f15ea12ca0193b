package wrap

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

const (
	// Width is the number of columns that every help page fits.
	Width = 80
	// maxTermWidth bounds the first column of Columns. A longer term gets a line of its own.
	maxTermWidth = 26
)

// Block is a paragraph, a list item, a blank line, or one indented line of a help text.
type Block struct {
	Body     string
	Verbatim bool // an indented line, which is not joined with its neighbours
}

// Blocks splits a help text. Line breaks inside a paragraph or a list item ("- ") mean nothing.
func Blocks(text string) (blocks []Block) {
	for line := range strings.SplitSeq(strings.Trim(text, "\n"), "\n") {
		line = strings.TrimRight(strings.ReplaceAll(line, "\t", "  "), " ")
		last := len(blocks) - 1
		switch {
		case strings.HasPrefix(line, " "):
			blocks = append(blocks, Block{line, true})
		case line == "" || strings.HasPrefix(line, "- ") || last < 0 || blocks[last].Verbatim || blocks[last].Body == "":
			blocks = append(blocks, Block{Body: line})
		default:
			blocks[last].Body += " " + line
		}
	}
	return blocks
}

// Text fills the paragraphs of a help text to a width. Indented lines are kept as they are.
func Text(text string, width int) string {
	var b strings.Builder
	for _, block := range Blocks(text) {
		switch item, listed := strings.CutPrefix(block.Body, "- "); {
		case block.Verbatim:
			b.WriteString(Commands(block.Body))
		case listed:
			b.WriteString("- " + strings.Join(fill(strings.Fields(item), width-2), "\n  ") + "\n")
		default:
			b.WriteString(strings.Join(fill(strings.Fields(block.Body), width), "\n") + "\n")
		}
	}
	return b.String()
}

// fill joins words into lines of at most width characters. A longer word is not broken.
func fill(words []string, width int) (lines []string) {
	for _, word := range words {
		if last := len(lines) - 1; last >= 0 && utf8.RuneCountInString(lines[last]+" "+word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}

// commandWord matches a comment to the end of the line, or one word of a shell command with its
// quoted parts.
var commandWord = regexp.MustCompile(`#.*|(?:"[^"]*"|'[^']*'|\S)+`)

// Commands breaks shell commands that are too long with backslashes, so that they can still be
// pasted. The comment of such a command moves above it.
func Commands(text string) string {
	if strings.TrimSpace(text) == "" {
		return ""
	}
	var b strings.Builder
	for line := range strings.SplitSeq(strings.Trim(text, "\n"), "\n") {
		words := commandWord.FindAllString(line, -1)
		if utf8.RuneCountInString(line) <= Width || len(words) == 0 {
			b.WriteString(line + "\n")
			continue
		}
		indent := line[:len(line)-len(strings.TrimLeft(line, " "))]
		if comment, ok := strings.CutPrefix(words[len(words)-1], "#"); ok {
			words = words[:len(words)-1]
			for _, part := range fill(strings.Fields(comment), Width-len(indent)-2) {
				b.WriteString(indent + "# " + part + "\n")
			}
		}
		if len(words) > 0 {
			b.WriteString(indent + strings.Join(fill(words, Width-len(indent)-4), " \\\n"+indent+"  ") + "\n")
		}
	}
	return b.String()
}

// Row is a term, such as a flag or a command, and its explanation.
type Row struct{ Term, Text string }

// Columns lists terms with their wrapped explanations beside them.
func Columns(rows []Row) string {
	width := 0
	for _, r := range rows {
		if len(r.Term) <= maxTermWidth {
			width = max(width, len(r.Term))
		}
	}
	margin := strings.Repeat(" ", 2+width+2)
	var b strings.Builder
	for _, r := range rows {
		b.WriteString("  " + r.Term)
		if len(r.Term) > width {
			b.WriteString("\n" + margin)
		} else {
			b.WriteString(margin[2+len(r.Term):])
		}
		b.WriteString(strings.Join(fill(strings.Fields(r.Text), Width-len(margin)), "\n"+margin) + "\n")
	}
	return b.String()
}
