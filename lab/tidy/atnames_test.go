package tidy

import (
	"maps"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// bareAtName matches a command up to an unquoted word that begins with @, or a flag with such a
// value. A command ends with its line, with its quotation, or at the punctuation of a sentence.
var bareAtName = regexp.MustCompile(
	`(\braftbank +|\.command\(")[a-z-]+( +("[^"\n]*"|[^\s"` + "`" + `]*[^\s"` + "`" + `.,;]))*? +@\w+|--[a-z-]+ +@\w+`)

// bareAtNames returns the commands in a page or source file that have an unquoted @name.
func bareAtNames(text string) (commands []string) {
	text = strings.NewReplacer("\\\n", " ", `\"`, `"`, `\n`, "\n").Replace(text)
	for line := range strings.Lines(text) {
		if strings.Contains(line, " @") { // the pattern is slow
			commands = append(commands, bareAtName.FindAllString(line, -1)...)
		}
	}
	return commands
}

// TestCommandsQuoteAtNames checks the commands in pages, examples, help texts and messages.
// PowerShell silently drops an unquoted @name, so "hold capture h1 10 @fees" pays the hold's payee.
func TestCommandsQuoteAtNames(t *testing.T) {
	texts := map[string]string{}
	all := load(t, "../..", func(name, text string) { texts[name] = text })
	maps.Copy(texts, all.others)
	for _, f := range all.files {
		if !f.test {
			texts[f.path] = strings.Join(f.lines, "\n")
		}
	}
	require.Contains(t, texts, "docs/guide/accounting.md")
	for name, text := range texts {
		for _, command := range bareAtNames(text) {
			t.Errorf("%s: put the last word in double quotes, or use cmdline.Word: %s", name, command)
		}
	}
}

func TestBareAtNamesAreFound(t *testing.T) {
	for text, want := range map[string]int{
		"raftbank hold capture h1 10 @fees":                       1,
		`raftbank transfer "@world" @vat 1.00`:                    1,
		"raftbank transfer a b 1 \\\n  + b @fees 1":               1,
		`"  raftbank refund p --reference \"a b\" @x\n"`:          1,
		`a.command("transfer @world %s", to)`:                     1,
		"`--pays-from @world` lets":                               1,
		`raftbank transfer "@world" a 1`:                          0,
		"`raftbank books` lists @fees":                            0,
		`Run \"raftbank books\" to see @fees`:                     0,
		"run: raftbank books. It lists @fees":                     0,
		"$ raftbank balance \"@fees\"\n  @fees  EUR  1.00":        0,
		"systemctl start raftbank@1; scp bank.key root@a.example": 0,
	} {
		require.Len(t, bareAtNames(text), want, text)
	}
}
