package console

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"raftbank/client"
)

// TestCurrenciesMatchTheClient: the console and the command line must show the same amounts.
func TestCurrenciesMatchTheClient(t *testing.T) {
	page, err := os.ReadFile("files/page.js")
	if err != nil {
		t.Fatal(err)
	}
	listed := map[client.Currency]int{}
	for _, m := range regexp.MustCompile("(?m)^  ([0-9]): `([A-Z\\s]+)`,$").FindAllStringSubmatch(string(page), -1) {
		for code := range strings.FieldsSeq(m[2]) {
			listed[client.Currency(code)] = int(m[1][0] - '0')
		}
	}
	for n := range 26 * 26 * 26 {
		code := client.Currency([]byte{'A' + byte(n/26/26), 'A' + byte(n/26%26), 'A' + byte(n%26)})
		if want, _ := code.Digits(); listed[code] != want {
			t.Errorf("%s has %d decimal places in page.js, want %d", code, listed[code], want)
		}
	}
}
