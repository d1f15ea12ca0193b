package daemon

import (
	"strings"
	"testing"
)

func TestClientLimitFitsTheOpenFileLimit(t *testing.T) {
	for _, c := range []struct {
		limit         uint64
		places        int
		warning, fail string
	}{
		{0, 1024, "", ""}, // not known
		{1 << 20, 1024, "", ""},
		{1536, 1024, "", ""},
		{1024, 512, "the open file limit is 1024, so only 512 clients can connect instead of 1024: raise the limit", ""},
		{544, 32, "32 clients", ""},
		{256, 0, "", "the open file limit is 256, but a server needs at least 544: raise the limit, for example with ulimit -n 4096"},
	} {
		places, warning, err := clientLimit(c.limit)
		text := ""
		if err != nil {
			text = err.Error()
		}
		if places != c.places || !strings.Contains(warning, c.warning) || !strings.Contains(text, c.fail) ||
			(warning == "") != (c.warning == "") || (text == "") != (c.fail == "") {
			t.Errorf("limit %d: %d places, warning %q, error %q", c.limit, places, warning, text)
		}
	}
}
