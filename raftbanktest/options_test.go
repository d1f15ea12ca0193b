package raftbanktest_test

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"

	"raftbank/client"
	"raftbank/raftbanktest"
)

func TestDecimals(t *testing.T) {
	bank, _ := raftbanktest.NewWith(t, raftbanktest.Options{Decimals: map[client.Currency]int{"USD": 9, "PTS": 0}})
	for code, want := range map[client.Currency]int{"USD": 9, "PTS": 0, "EUR": 2} {
		_, err := bank.OpenAccount(t.Context(), client.Opening{Name: "ana:" + strings.ToLower(string(code)), Currency: code})
		must(t, err)
		got, err := bank.DecimalPlaces(t.Context(), code)
		must(t, err)
		if got != want {
			t.Errorf("%s has %d decimal places, want %d", code, got, want)
		}
	}
}

// fatalRecorder keeps the message of Fatalf instead of failing the test.
type fatalRecorder struct {
	testing.TB
	message string
}

func (r *fatalRecorder) Fatalf(format string, args ...any) {
	r.message = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestInvalidDecimalsFailTheTest(t *testing.T) {
	for want, decimals := range map[string]map[client.Currency]int{
		"between 0 and 18":  {"USD": 19},
		"capital letters":   {"usd": 9},
		"the code is empty": {"": 9},
	} {
		r := &fatalRecorder{TB: t}
		var call sync.WaitGroup
		call.Go(func() { raftbanktest.NewWith(r, raftbanktest.Options{Decimals: decimals}) })
		call.Wait()
		if !strings.Contains(r.message, want) {
			t.Errorf("%v: got %q, want %q", decimals, r.message, want)
		}
	}
}
