package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestForeignHeaderWithThePayeeFirstIsNotSkipped(t *testing.T) {
	for name, text := range map[string]string{
		"a comment":           "# Odbiorca,Nadawca,Kwota\n1,2,3\n",
		"separated by spaces": "Odbiorca Nadawca Kwota\n1 2 3\n",
		"above commas":        "Mottagare Avsändare Belopp SEK\n1,2,3\n",
	} {
		t.Run(name, func(t *testing.T) {
			require.Regexp(t, "^(bad|refusal|error)", describePayments(strings.NewReader(text), Options{}))
		})
	}
}
