package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

func readRetries(t *testing.T, text string, columns ...string) *Payments {
	t.Helper()
	f, err := ReadPayments(t.Context(), strings.NewReader(text), Options{Columns: columns})
	require.NoError(t, err)
	t.Cleanup(f.Close)
	return f
}

func TestRetryIDSurvivesEditing(t *testing.T) {
	id := RetryID{First: client.ID{1, 2, 3}, Attempt: 2}
	for name, c := range map[string]struct{ text, columns string }{
		"as written":     {text: rejectedHeader + ",retry_id\na:eur,b:eur,5,,,,,ID"},
		"no header":      {text: "a:eur,b:eur,5,,,,,ID"},
		"other header":   {text: "from,to,amount,id\na:eur,b:eur,5,ID"},
		"short header":   {text: "from,to,amount\na:eur,b:eur,5,,,,,ID"},
		"first column":   {text: "retry_id,from,to,amount\nID,a:eur,b:eur,5"},
		"spreadsheet":    {text: "\ufefffrom;to;amount;retry_id\r\na:eur;b:eur;5,00;\"ID\"\r\n"},
		"capitals":       {text: "from,to,amount,retry_id\na:eur,b:eur,5," + strings.ToUpper(id.String())},
		"ignored":        {text: "from,to,amount,retry_id\na:eur,b:eur,5,ID", columns: "ignore=retry_id"},
		"chosen columns": {text: "a:eur,b:eur,5,ID", columns: "from=A to=B amount=C id=D"},
	} {
		t.Run(name, func(t *testing.T) {
			f := readRetries(t, strings.Replace(c.text, "ID", id.String(), 1), strings.Fields(c.columns)...)
			require.Empty(t, f.Problems.First)
			require.Empty(t, f.RetryWarning)
			require.Equal(t, 1, f.Retries)
			for p, err := range f.All() {
				require.NoError(t, err)
				require.Equal(t, id, p.Retry)
			}
		})
	}
}

func TestDamagedRetryIDIsNoticed(t *testing.T) {
	const header, line = "from,to,amount,retry_id\n", "a:eur,b:eur,5,"
	id := RetryID{First: client.ID{1, 2, 3}, Attempt: 1}
	text := id.String()

	// Changing or dropping any character makes the line invalid.
	for i := range text {
		for _, damaged := range []string{text[:i] + "z" + text[i+1:], text[:i] + text[i+1:]} {
			f := readRetries(t, RetryNotice+"\n"+header+line+damaged)
			require.Equal(t, []Problem{{3, errDamagedRetryID.Error()}}, f.Problems.First, damaged)
		}
	}

	// A line without an id may be a new one, so it only gets a warning.
	for name, file := range map[string]string{
		"empty cell":       header + line,
		"deleted column":   RetryNotice + "\nfrom,to,amount\n" + line,
		"added line":       line + text + "\n" + line,
		"another system's": header + line + "r7",
	} {
		f := readRetries(t, file)
		require.Empty(t, f.Problems.First, name)
		require.Contains(t, f.RetryWarning, "(1 in all)", name)
	}
	require.Empty(t, readRetries(t, header+line+"r7", "ignore=retry_id").RetryWarning)

	// Two generations of one line are the same payment.
	id.Attempt++
	f := readRetries(t, header+line+text+"\n"+line+id.String())
	require.Len(t, f.Problems.First, 1)
	require.Contains(t, f.Problems.First[0].Text, "line 2 is the same payment")
}

func TestRejectedFileWithEveryCellQuoted(t *testing.T) {
	id := RetryID{First: client.ID{1}, Attempt: 1}
	f := readRetries(t, `"# 2 transfers from a.csv"," refused in batch may.","",""
"`+RetryNotice+`","","",""
"from","to","amount","retry_id"
"","","",""
"# line 2: it was cancelled","","",""
"# a:eur","c:eur","7","   (it was cancelled)"
"a:eur","b:eur","5","`+id.String()+`"`)
	require.Empty(t, f.Problems.First)
	require.Equal(t, 1, f.Entries)
	require.Equal(t, 1, f.Retries)

	// In any other file, quotes still make # a value.
	require.Equal(t, 1, readRetries(t, "reference,from,to,amount\n\"# rent\",a:eur,b:eur,5").Entries)
}

func TestOnlyAnotherSystemsRetryIDMayBeIgnored(t *testing.T) {
	const advice, file = "--columns ignore=D", "from,to,amount,retry_id\na:eur,b:eur,5,"
	require.Contains(t, readRetries(t, file+"r7").RetryWarning, advice)
	require.Empty(t, readRetries(t, file+"r7", "ignore=D").RetryWarning)

	// These may be rejected files that have lost an id.
	require.NotContains(t, readRetries(t, file).RetryWarning, advice)
	require.NotContains(t, readRetries(t, "# 1 transfer from a.csv, refused in batch may.\n"+file+"r7").RetryWarning, advice)
}
