package safetext

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOrdinaryTextIsUnchanged(t *testing.T) {
	for _, text := range []string{"", "Café", "می\u200cخواهم", "👩\u200d💻", "שלום\u200f!", "❤\ufe0f", `C:\temp`, "a-b=c", "refund; -5%", ";-)",
		"🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f"} {
		require.Equal(t, text, Escape(text))
		require.Equal(t, text, CSVCell(text))
		require.Equal(t, text, string(JSON([]byte(text))))
	}
}

func TestCSVCell(t *testing.T) {
	for text, want := range map[string]string{
		"=1+1": "'=1+1", "+49 30": "'+49 30", "-5": "'-5", "@SUM(A1)": "'@SUM(A1)", "  =1": "'  =1", "＝1": "'＝1",
		"\t=1": `\t=1`, "\r=1": `\r=1`, "a;=1+1;b": "a;'=1+1;b", `a;"-F(1)`: `a;'"-F(1)`,
		"a\x1b[31m\u009b\u202e\xff": `a\u001b[31m\u009b\u202e` + "\ufffd",
	} {
		require.Equal(t, want, CSVCell(text), "%q", text)
	}
}

func TestJSONKeepsTheValue(t *testing.T) {
	const text = "\\\u009b a\u202eb\x7f\x1b\u2066é"
	var out strings.Builder
	var back string
	require.NoError(t, json.NewEncoder(JSONWriter{&out}).Encode(text))
	err := json.Unmarshal([]byte(out.String()), &back)
	require.NoError(t, err)
	require.Equal(t, text, back)
	require.Equal(t, `"\\\u009b a\u202eb\u007f\u001b\u2066é"`+"\n", out.String())
}
