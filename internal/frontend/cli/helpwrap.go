package cli

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

const (
	// helpWidth is the number of columns that every help page fits.
	helpWidth = 80
	// maxTermWidth bounds the first column of twoColumns. A longer term gets a line of its own.
	maxTermWidth = 26
)

// textBlock is a paragraph, a list item, a blank line, or one indented line of a help text.
type textBlock struct {
	text     string
	verbatim bool // an indented line, which is not joined with its neighbours
}

// blocksOf splits a help text. Line breaks inside a paragraph or a list item ("- ") mean nothing.
func blocksOf(text string) (blocks []textBlock) {
	for line := range strings.SplitSeq(strings.Trim(text, "\n"), "\n") {
		line = strings.TrimRight(strings.ReplaceAll(line, "\t", "  "), " ")
		last := len(blocks) - 1
		switch {
		case strings.HasPrefix(line, " "):
			blocks = append(blocks, textBlock{line, true})
		case line == "" || strings.HasPrefix(line, "- ") || last < 0 || blocks[last].verbatim || blocks[last].text == "":
			blocks = append(blocks, textBlock{text: line})
		default:
			blocks[last].text += " " + line
		}
	}
	return blocks
}

// wrapText fills the paragraphs of a help text to a width. Indented lines are kept as they are.
func wrapText(text string, width int) string {
	var b strings.Builder
	for _, block := range blocksOf(text) {
		switch item, listed := strings.CutPrefix(block.text, "- "); {
		case block.verbatim:
			b.WriteString(wrapCommands(block.text))
		case listed:
			b.WriteString("- " + strings.Join(fill(strings.Fields(item), width-2), "\n  ") + "\n")
		default:
			b.WriteString(strings.Join(fill(strings.Fields(block.text), width), "\n") + "\n")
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

// wrapCommands breaks shell commands that are too long with backslashes, so that they can still be
// pasted. The comment of such a command moves above it.
func wrapCommands(text string) string {
	if strings.TrimSpace(text) == "" {
		return ""
	}
	var b strings.Builder
	for line := range strings.SplitSeq(strings.Trim(text, "\n"), "\n") {
		words := commandWord.FindAllString(line, -1)
		if utf8.RuneCountInString(line) <= helpWidth || len(words) == 0 {
			b.WriteString(line + "\n")
			continue
		}
		indent := line[:len(line)-len(strings.TrimLeft(line, " "))]
		if comment, ok := strings.CutPrefix(words[len(words)-1], "#"); ok {
			words = words[:len(words)-1]
			for _, part := range fill(strings.Fields(comment), helpWidth-len(indent)-2) {
				b.WriteString(indent + "# " + part + "\n")
			}
		}
		if len(words) > 0 {
			b.WriteString(indent + strings.Join(fill(words, helpWidth-len(indent)-4), " \\\n"+indent+"  ") + "\n")
		}
	}
	return b.String()
}

// helpRow is a term, such as a flag or a command, and its explanation.
type helpRow struct{ term, text string }

// twoColumns lists terms with their wrapped explanations beside them.
func twoColumns(rows []helpRow) string {
	width := 0
	for _, r := range rows {
		if len(r.term) <= maxTermWidth {
			width = max(width, len(r.term))
		}
	}
	margin := strings.Repeat(" ", 2+width+2)
	var b strings.Builder
	for _, r := range rows {
		b.WriteString("  " + r.term)
		if len(r.term) > width {
			b.WriteString("\n" + margin)
		} else {
			b.WriteString(margin[2+len(r.term):])
		}
		b.WriteString(strings.Join(fill(strings.Fields(r.text), helpWidth-len(margin)), "\n"+margin) + "\n")
	}
	return b.String()
}
