package raftbanktest_test

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/raftbanktest"
)

func TestDecimals(t *testing.T) {
	bank, _ := raftbanktest.NewWith(t, raftbanktest.Options{Decimals: map[client.Currency]int{"USD": 9, "PTS": 0}})
	for code, want := range map[client.Currency]int{"USD": 9, "PTS": 0, "EUR": 2} {
		_, err := bank.OpenAccount(t.Context(), client.Opening{Name: "ana:" + strings.ToLower(string(code)), Currency: code})
		require.NoError(t, err)
		got, err := bank.DecimalPlaces(t.Context(), code)
		require.NoError(t, err)
		require.Equal(t, want, got, "%s", code)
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
		require.Contains(t, r.message, want, "%v", decimals)
	}
}
