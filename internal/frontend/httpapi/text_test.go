package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"raftbank/client"
)

func TestEncodingsOfBodies(t *testing.T) {
	const fields = `"parts":[{"from":"1","to":"1001","amount":"5"}],"reference":"Café"}`
	utf16 := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	for _, route := range []struct {
		method, path, body string
		maxBytes           int
	}{
		{"PUT", "/v1/transfers/" + idA, "{" + fields, maxBodyBytes},
		{"POST", "/v1/batches", `{"id":"a",` + fields + "\r\n", maxBatchBytes},
	} {
		for _, c := range []struct {
			enc           encoding.Encoding
			body, refusal string
		}{
			{unicode.UTF8BOM, route.body, ""},
			{utf16, route.body, ""},
			{unicode.UTF16(unicode.BigEndian, unicode.UseBOM), route.body, ""},
			{unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM), route.body, "line 1: invalid text (a NUL byte"},
			{charmap.Windows1252, route.body, "invalid UTF-8 (byte 0xE9)"},
			{utf16, route.body + strings.Repeat("語", route.maxBytes/3+1), "the limit is"}, // within the limit as UTF-16, but not as UTF-8
		} {
			body, err := c.enc.NewEncoder().String(c.body)
			require.NoError(t, err)
			b := newBank(t)
			_, text, p := send(t, newAPI(b), request(route.method, route.path, body))
			which := fmt.Sprintf("%s in %v: %.300s", route.path, c.enc, text)

			// A body that cannot be decoded sends nothing.
			if c.refusal != "" {
				require.NotNil(t, p, which)
				require.Contains(t, p.Detail, c.refusal, which)
				require.Empty(t, b.sent, which)
				continue
			}

			// Otherwise the ledger stores the decoded text.
			require.Len(t, b.sent, 1, which)
			stored, err := b.GetTransfer(t.Context(), b.sent[0])
			require.NoError(t, err, which)
			require.Equal(t, "Café", client.ParseNote(stored.Text).Reference, which)
		}
	}
}

func TestResponsesEscapeControlCharacters(t *testing.T) {
	body := `{"parts":[{"from":"1","to":"1001","amount":"5"}],"reference":"a` + "\u009b\u202e\u200c" + `b"}`
	_, text, _ := send(t, newAPI(newBank(t)), request("PUT", "/v1/transfers/"+idA, body))
	if !strings.Contains(text, `a\u009b\u202e`+"\u200cb") {
		t.Errorf("got %q, want U+009B and U+202E escaped, and U+200C unchanged", text)
	}
}
