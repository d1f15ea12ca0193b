package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/lab/fixtures/skip"
)

// reuseID pays within C1, and then under the same id within C2. It returns the second HTTP status.
func reuseID(t *testing.T, url string) int {
	t.Helper()
	pay := func(from, to string) int {
		body := fmt.Sprintf(`{"parts":[{"from":%q,"to":%q,"amount":"1"}]}`, from, to)
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, url+"/v1/transfers/reused", strings.NewReader(body))
		require.NoError(t, err)
		request.Header.Set("Content-Type", "application/json")
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		return response.StatusCode
	}
	require.Equal(t, http.StatusOK, pay("1", "2"))
	return pay("1001", "1002")
}

func TestTemporaryBankSkipsTheIDCheckOnlyOnRequest(t *testing.T) {
	t.Parallel()
	checking := startTemporary(t, t.TempDir())
	require.Equal(t, http.StatusConflict, reuseID(t, checking.URL))

	skipping := startTemporary(t, t.TempDir(), "--skip-id-check")
	require.Equal(t, http.StatusOK, reuseID(t, skipping.URL))
}

func TestStartSkipsTheIDCheck(t *testing.T) {
	skip.Slow(t)
	t.Parallel()
	r := newGuideReader(t)
	url := r.serve("raftbank start --data-dir . --skip-id-check", r.bank.Ports[0], `http://127\.0\.0\.1:\d+`)
	require.Equal(t, http.StatusOK, reuseID(t, url))
}
