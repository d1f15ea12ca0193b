package httpapi

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"raftbank/internal/text/safetext"
	"raftbank/internal/text/textenc"
)

// decodeBody is decode for a whole request body, which Windows tools send with a byte-order mark or
// as UTF-16. Windows-1252 is refused: JSON is Unicode, and a wrong guess would be stored permanently.
func decodeBody(body []byte, v any) error {
	text, err := bodyText(body)
	if err != nil {
		return err
	}
	return decode(text, v)
}

// bodyText converts a request body to UTF-8.
func bodyText(body []byte) ([]byte, error) {
	text, err := textenc.Decode(body)
	if err == nil && len(text) > maxBodyBytes {
		err = fmt.Errorf("the request body has %d bytes as UTF-8; the limit is %d", len(text), maxBodyBytes)
	}
	return text, err
}

// newEncoder returns a JSON encoder that escapes all control characters, because responses are also
// read on terminals.
func newEncoder(w io.Writer) *json.Encoder { return json.NewEncoder(safetext.JSONWriter{To: w}) }

// cleanToken removes the white space and byte-order mark that come with the content of a token file.
func cleanToken(token string) string {
	return strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(token), "\ufeff"))
}
