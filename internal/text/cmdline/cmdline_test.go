package cmdline

import (
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

// spellings has a word, and how Unix and Windows spell it.
var spellings = [][3]string{
	{`a.txt`, `a.txt`, `a.txt`},
	{`ana@example.com`, `ana@example.com`, `ana@example.com`},
	{`@sales:bakery`, `"@sales:bakery"`, `"@sales:bakery"`},
	{`@ home`, `'@ home'`, `"@ home"`},
	{``, `''`, `""`},
	{`my file.txt`, `'my file.txt'`, `"my file.txt"`},
	{`it's`, `'it'"'"'s'`, `"it's"`},
	{`from=A,to=B`, `'from=A,to=B'`, `"from=A,to=B"`},
	{`R&D (10%).csv`, `'R&D (10%).csv'`, `"R&D (10%).csv"`},
	{`-a.b`, `-a.b`, `"-a.b"`},
	{`~`, `'~'`, `"~"`},
	{`C:\Users\JODOE~1\bank.toml`, `'C:\Users\JODOE~1\bank.toml'`, `C:\Users\JODOE~1\bank.toml`},
	{`C:\Jo Doe\bank.toml`, `'C:\Jo Doe\bank.toml'`, `"C:\Jo Doe\bank.toml"`},
	{`C:\Jo Doe\`, `'C:\Jo Doe\'`, `"C:\Jo Doe\\"`},
	{`$HOME`, `'$HOME'`, `'$HOME'`},
	{`%PATH%`, `%PATH%`, `'%PATH%'`},
	{`Jo's "bank"`, `'Jo'"'"'s "bank"'`, `'Jo''s "bank"'`},
}

func TestWord(t *testing.T) {
	for _, s := range spellings {
		require.Equal(t, s[1], Unix.Word(s[0]))
		require.Equal(t, s[2], Windows.Word(s[0]))
	}
}

func TestShReadsEveryWord(t *testing.T) {
	if Local == Windows {
		t.Skip("Windows has no sh")
	}
	for _, s := range spellings {
		// The word arrives as one argument, and as the value of a variable.
		script := Unix.Export(Variable{"V", s[0]}) + `printf '[%s]' "$V" ` + Unix.Word(s[0])
		out, err := exec.CommandContext(t.Context(), "sh", "-c", script).Output()
		require.NoError(t, err)
		require.Equal(t, "["+s[0]+"]["+s[0]+"]", string(out))
	}
}

func TestExportOnWindowsHasBothShells(t *testing.T) {
	const want = `  In PowerShell:
    $env:A = 'C:\Jo''s bank\bank.toml'
    $env:B = 'R&D %OS%'
  In cmd.exe:
    set "A=C:\Jo's bank\bank.toml"
    set ^"B=R^&D %^OS%^"
`
	require.Equal(t, want, Windows.Export(Variable{"A", `C:\Jo's bank\bank.toml`}, Variable{"B", "R&D %OS%"}))
}

func TestExplainAddsTheSpellingOfCmd(t *testing.T) {
	for word, want := range map[string]string{
		`C:\Jo Doe\a.csv`: "",
		`Jo's $5.csv`:     `In cmd.exe, replace 'Jo''s $5.csv' with "Jo's $5.csv"` + "\n",
		`%OS%.csv`:        `In cmd.exe, replace '%OS%.csv' with "%"OS"%.csv"` + "\n",
		`a "b" & c`:       `In cmd.exe, replace 'a "b" & c' with ^"a \^"b\^" ^& c^"` + "\n",
	} {
		// A word is explained once, and only on Windows.
		text := "The bank's file failed. Run: raftbank file-transfer " + Windows.Word(word) + " --batch " + Windows.Word(word) + "\n"
		require.Equal(t, text+want, Windows.Explain(text))
		require.Equal(t, text, Unix.Explain(text))
	}
}
