package cmdline

import (
	"regexp"
	"runtime"
	"strings"
)

// System is an operating system as runtime.GOOS names it. All except Windows have a POSIX shell.
type System string

// The two kinds of system, and the one on which this program runs.
const (
	Unix    System = "unix"
	Windows System = "windows"
	Local   System = System(runtime.GOOS)
)

var (
	plainOnUnix = regexp.MustCompile(`^[\w./:+%-][\w./:+%@-]*$`)
	atName      = regexp.MustCompile(`^@[\w./:+@-]*$`)
)

// Word quotes an argument of a command for this system, if it needs quoting.
func Word(word string) string { return Local.Word(word) }

// Word quotes an argument of a command, if it needs quoting.
func (s System) Word(word string) string {
	switch {
	case atName.MatchString(word):
		return `"` + word + `"`
	case s == Windows:
		return windowsWord(word)
	case plainOnUnix.MatchString(word):
		return word
	}
	// raftbank's own shell has no backslash escapes, but reads this form too.
	return "'" + strings.ReplaceAll(word, "'", `'"'"'`) + "'"
}

// Variable is an environment variable.
type Variable struct{ Name, Value string }

// Export returns the indented lines that set variables for later commands. On Windows, each shell
// has its own lines, below its name.
func (s System) Export(variables ...Variable) string {
	if s == Windows {
		return windowsExport(variables)
	}
	line := "  export"
	for _, v := range variables {
		line += " " + v.Name + "=" + s.Word(v.Value)
	}
	return line + "\n"
}

// Explain returns a text that contains commands. On Windows, it adds a line for each of their words
// that cmd.exe spells differently from PowerShell.
func (s System) Explain(text string) string {
	if s != Windows {
		return text
	}
	body := strings.TrimRight(text, "\n")
	return body + cmdNotes(body) + text[len(body):]
}
