package client

import (
	"os"
	"strings"
	"testing"
)

// TestCurrenciesKeepTheirDigits compares every possible code with the recorded table. A code that
// the library adds must also be added to shard.Topology.AllDecimals.
func TestCurrenciesKeepTheirDigits(t *testing.T) {
	table, err := os.ReadFile("testdata/currencies.txt")
	if err != nil {
		t.Fatal(err)
	}
	recorded := map[Currency]int{}
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > 0 && fields[0] != "#" {
			for _, code := range fields[1:] {
				recorded[Currency(code)] = int(fields[0][0] - '0')
			}
		}
	}
	codes := []Currency{"", "DE", "M E", "dem", "EURO"}
	for n := range 26 * 26 * 26 {
		codes = append(codes, Currency([]byte{'A' + byte(n/26/26), 'A' + byte(n/26%26), 'A' + byte(n%26)}))
	}
	for _, code := range codes {
		want, listed := recorded[code]
		if got, ok := code.Digits(); got != want || ok != listed {
			t.Errorf("%q: got %d, %t, want %d, %t", code, got, ok, want, listed)
		}
	}
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		for code := range recorded {
			if err := c.currencies().Check(code); err != nil {
				t.Error(err)
			}
		}
		if c.currencies().Check("EURO") == nil {
			t.Error("EURO was accepted")
		}
	})
}
