package client

import (
	"strings"
	"testing"
)

func TestErrorsShortenLongInput(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		for _, long := range []string{strings.Repeat("x", 1000), strings.Repeat("9", 1000), strings.Repeat("0", 1000)} {
			check := func(_ any, err error) {
				t.Helper()
				if err != nil && strings.Contains(err.Error(), long[:101]) {
					t.Errorf("the error repeats more than 100 characters of the input: %.200s", err)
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
