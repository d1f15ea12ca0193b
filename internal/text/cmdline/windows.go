package cmdline

import (
	"regexp"
	"strings"
)

var (
	plainOnWindows = regexp.MustCompile(`^[\w./:+\\-][\w./:+\\@~-]*$`)
	// PowerShell splits -a.b into two words.
	dottedDash = regexp.MustCompile(`^-.*\.`)
	// unshared matches what one of the shells interprets even between double quotes. PowerShell
	// accepts typographic quotes too.
	unshared    = regexp.MustCompile("[\"“”„$`]|" + cmdVariable.String())
	cmdVariable = regexp.MustCompile(`%([\w()]+)%`)

	singleQuote        = regexp.MustCompile(`['‘’‚‛]`)
	doubledSingleQuote = regexp.MustCompile(`['‘’‚‛](['‘’‚‛])`)
	singleQuoted       = regexp.MustCompile(` '((?:[^'\n]|'')*)'`)

	// A program reads a backslash as an escape only before a double quote.
	backslashesAtEnd = regexp.MustCompile(`\\+$`)
	escapedQuote     = regexp.MustCompile(`(\\*)"`)
	cmdSpecial       = regexp.MustCompile(`["^&|<>()]`)
)

// windowsWord spells a word for both shells if that is possible, and otherwise for PowerShell.
func windowsWord(word string) string {
	switch {
	case plainOnWindows.MatchString(word) && !dottedDash.MatchString(word):
		return word
	case unshared.MatchString(word):
		return powerShellString(word)
	}
	return doubleQuoted(word)
}

// doubleQuoted quotes a word as a Windows program reads it. PowerShell 7 passes on both backslashes
// at the end of a path, which still names the same directory.
func doubleQuoted(word string) string {
	word = escapedQuote.ReplaceAllString(word, `$1$1\"`)
	return `"` + backslashesAtEnd.ReplaceAllString(word, "$0$0") + `"`
}

// powerShellString returns a string in which PowerShell interprets nothing.
func powerShellString(text string) string {
	return "'" + singleQuote.ReplaceAllString(text, "$0$0") + "'"
}

// cmdWord spells a word for cmd.exe alone.
func cmdWord(word string) string {
	if strings.Contains(word, `"`) {
		return cmdEscaped(doubleQuoted(word))
	}
	// The quotes become a part of the variable's name, and the program removes them.
	return cmdVariable.ReplaceAllString(doubleQuoted(word), `%"$1"%`)
}

// cmdEscaped returns a text that cmd.exe passes on unchanged. A percent sign cannot be escaped, but
// the caret after it makes the name of a variable that does not exist, which cmd.exe leaves alone.
func cmdEscaped(text string) string {
	pieces := strings.Split(cmdSpecial.ReplaceAllString(text, "^$0"), "%")
	for i := 1; i < len(pieces); i++ {
		if pieces[i] != "" && pieces[i][0] != '^' {
			pieces[i] = "^" + pieces[i]
		}
	}
	return strings.Join(pieces, "%")
}

// cmdNotes returns a line, after a line break, for each word that is spelled for PowerShell alone
// in the commands of a text.
func cmdNotes(text string) (notes string) {
	for line := range strings.Lines(text) {
		_, command, _ := strings.Cut(line, "raftbank ")
		for _, m := range singleQuoted.FindAllStringSubmatch(command, -1) {
			word := doubledSingleQuote.ReplaceAllString(m[1], "$1")
			note := "\nIn cmd.exe, replace" + m[0] + " with " + cmdWord(word)
			if unshared.MatchString(word) && !strings.Contains(notes, note) {
				notes += note
			}
		}
	}
	return notes
}

// windowsExport returns the lines of Export.
func windowsExport(variables []Variable) string {
	powerShell, cmd := "  In PowerShell:\n", "  In cmd.exe:\n"
	for _, v := range variables {
		powerShell += "    $env:" + v.Name + " = " + powerShellString(v.Value) + "\n"
		assignment := `"` + v.Name + "=" + v.Value + `"`
		if cmdVariable.MatchString(v.Value) {
			assignment = cmdEscaped(assignment)
		}
		cmd += "    set " + assignment + "\n"
	}
	return powerShell + cmd
}
