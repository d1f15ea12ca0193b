package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestErrorsAreShortAndNameTheCause(t *testing.T) {
	keys := func(n int) string {
		var text strings.Builder
		for i := range n {
			fmt.Fprintf(&text, "k%d = 1\n", i)
		}
		return text.String()
	}
	for text, want := range map[string]string{
		keys(100):                   "and 80 more problems",
		keys(2000):                  "more than 1024 currencies and unknown keys",
		"opening_balance =\u00a010": "f:1: the line contains a no-break space",
		"currency = “EUR”":          "typographic quotes",
	} {
		_, _, err := Parse([]byte(text), "f")
		require.ErrorContains(t, err, want)
		require.LessOrEqual(t, len(err.Error()), 1000)
	}
}
