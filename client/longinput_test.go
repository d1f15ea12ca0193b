package client

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestErrorsShortenLongInput(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		for _, long := range []string{strings.Repeat("x", 1000), strings.Repeat("9", 1000), strings.Repeat("0", 1000)} {
			check := func(_ any, err error) {
				t.Helper()
				if err != nil {
					require.NotContains(t, err.Error(), long[:101], "the error repeats more than 100 characters of the input")
				}
			}
			check(ParseID(long))
			check(TransferID(long))
			check(ParseAmount(long))
			check(ParseAccount(long))
			check(ParseCurrency(long))
			check(nil, (&Note{Date: long}).Check())
			check(c.Find(t.Context(), long))
			check(c.Find(t.Context(), "@"+long))
			check(c.OpenAccount(t.Context(), Opening{Name: long, Currency: "EUR"}))
			check(c.History(t.Context(), 1, HistoryOptions{Cursor: long}))
			check(c.Events(t.Context(), long))
		}
	})
}
