package accountcmd_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/client/tokens"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/frontend/loadtest"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/clitest"
	"raftbank/lab/fixtures/skip"
)

// operatorAPI serves a bank over HTTP, and lets every token read all of it.
func operatorAPI(c *clitest.Client) http.Handler {
	return httpapi.New(httpapi.Options{Bank: c, Verify: func(token string) (tokens.Holder, error) {
		return tokens.Holder{Name: token, Rights: []string{"read", "operate"}, Until: time.Now().Add(time.Hour)}, nil
	}})
}

// readOf returns the status or exit code, and the text, of a path or a command line.
func readOf(c *clitest.Client, api http.Handler, request string) (code int, text string) {
	if strings.HasPrefix(request, "/") {
		w := httptest.NewRecorder()
		r := httptest.NewRequest(http.MethodGet, request, nil)
		r.Header.Set("Authorization", "Bearer operator")
		api.ServeHTTP(w, r)
		return w.Code, w.Body.String()
	}
	code, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", nil, strings.Fields(request)...)
	return code, out + errs
}

func TestReadsFailWhileAClusterIsDownUnlessTheyAllowPartialResults(t *testing.T) {
	skip.Slow(t)
	if testing.Short() {
		t.Skip("waits for a cluster that does not answer")
	}
	t.Parallel()

	// Each cluster has a payment, and then C2 stops.
	ports, err := freeport.Take(2)
	require.NoError(t, err)
	topology, dir := loadtest.Topology(2, 20, ports), t.TempDir()
	defer clitest.RunServers(t, topology, dir, 1)()
	stop := clitest.RunServers(t, topology, dir, 2)
	c := clitest.AwaitBank(t, topology)
	clitest.MustRun(t, c, "transfer", "1", "2", "5", "--reference", "here 4711")
	clitest.MustRun(t, c, "transfer", "11", "12", "5", "--reference", "there 4711")
	stop()

	const advice = "C2 did not respond; retry, or pass allow_partial=true"
	reads := []struct {
		request string
		code    int
		text    string
	}{
		{"find 4711", exit.Unavailable, "here_4711"},
		{"find 4711", exit.Unavailable, "--allow-partial"},
		{"find 4711 --allow-partial", exit.OK, "warning: the result may be incomplete: C2 did not respond"},
		{"find 4711 --allow-partial -o csv", exit.Usage, "Remove --allow-partial"},
		{"find --holds", exit.Unavailable, "C2 did not respond"},
		{"totals -o json", exit.Unavailable, `"volume":"5"`},
		{"totals -o json --allow-partial", exit.OK, `"silent":["C2"]`},
		{"events -o table", exit.Unavailable, "to continue, add: --after"},
		{"events -o json", exit.Unavailable, `"next":"`},
		{"events --limit 1", exit.Unavailable, "C2 did not respond"},
		{"/v1/transfers?q=4711", http.StatusServiceUnavailable, advice},
		{"/v1/transfers?q=4711&allow_partial=true", http.StatusOK, `"here 4711"`},
		{"/v1/transfers?format=csv", http.StatusServiceUnavailable, `C2 did not respond; retry later`},
		{"/v1/transfers?format=csv&allow_partial=true", http.StatusBadRequest, "remove allow_partial"},
		{"/v1/holds", http.StatusServiceUnavailable, advice},
		{"/v1/holds?allow_partial=true", http.StatusOK, `"silent":["C2"]`},
		{"/v1/totals", http.StatusServiceUnavailable, advice},
		{"/v1/totals?allow_partial=true", http.StatusOK, `"silent":["C2"]`},
		{"/v1/totals?format=csv&allow_partial=true", http.StatusBadRequest, "remove allow_partial"},
		{"/v1/events/page", http.StatusOK, `"silent":["C2"]`},
	}

	// Most reads wait for their deadline, so they all run at once.
	api := operatorAPI(c)
	codes := make([]int, len(reads))
	texts := make([]string, len(reads))
	var wg sync.WaitGroup
	for i, read := range reads {
		wg.Go(func() { codes[i], texts[i] = readOf(c, api, read.request) })
	}
	wg.Wait()
	for i, read := range reads {
		t.Run(read.request, func(t *testing.T) {
			require.Equal(t, read.code, codes[i], texts[i])
			require.Contains(t, texts[i], read.text)
		})
	}
}
