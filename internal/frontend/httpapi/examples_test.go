package httpapi

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"raftbank/lab/fixtures/clienttest"
)

// TestPlainHTTPExample runs examples/http/pay.sh, if curl is installed.
func TestPlainHTTPExample(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip(err)
	}
	api := newAPI(clienttest.Open(t))
	// pay expects an exit code, and a text that is printed exactly once.
	pay := func(t *testing.T, s *httptest.Server, id string, code int, text string) {
		defer s.Close()
		cmd := exec.CommandContext(t.Context(), "sh", "../../../examples/http/pay.sh", s.URL, id)
		out, err := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != code || strings.Count(string(out), text) != 1 {
			t.Errorf("want exit code %d and %s once, got %v\n%s", code, text, err, out)
		}
	}
	t.Run("pays once if a response is lost", func(t *testing.T) {
		var lost atomic.Bool
		lossy := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !lost.Swap(true) {
				api.ServeHTTP(httptest.NewRecorder(), r)
				panic(http.ErrAbortHandler)
			}
			api.ServeHTTP(w, r)
		})
		pay(t, httptest.NewServer(lossy), "", 0, `"amount":"-1","result":"posted"`)
	})
	t.Run("does not retry a refusal", func(t *testing.T) {
		pay(t, httptest.NewServer(api), "invalid!", 3, "invalid_request")
	})
	t.Run("does not retry a certificate error", func(t *testing.T) {
		pay(t, httptest.NewTLSServer(api), "", 5, "curl: (60)")
	})
}
