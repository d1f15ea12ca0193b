package client

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestCurrenciesKeepTheirDigits compares every possible code with the recorded table. A code that
// the library adds must also be added to shard.Topology.AllDecimals.
func TestCurrenciesKeepTheirDigits(t *testing.T) {
	table, err := os.ReadFile("testdata/currencies.txt")
	require.NoError(t, err)
	recorded := map[Currency]int{}
	for line := range strings.Lines(string(table)) {
		if fields := strings.Fields(line); len(fields) > 0 && fields[0] != "#" {
			for _, code := range fields[1:] {
				recorded[Currency(code)] = int(fields[0][0] - '0')
			}
		}
	}

	// Try some malformed codes, and all codes of three letters.
	codes := []Currency{"", "DE", "M E", "dem", "EURO"}
	for n := range 26 * 26 * 26 {
		codes = append(codes, Currency([]byte{'A' + byte(n/26/26), 'A' + byte(n/26%26), 'A' + byte(n%26)}))
	}
	for _, code := range codes {
		want, listed := recorded[code]
		got, ok := code.Digits()
		require.Equal(t, want, got, "%q", code)
		require.Equal(t, listed, ok, "%q", code)
	}

	// A client accepts every recorded code.
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		for code := range recorded {
			require.NoError(t, c.currencies().Check(code))
		}
		require.Error(t, c.currencies().Check("EURO"), "EURO was accepted")
	})
}
