package service

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/support/buildinfo"
)

func TestServeMetrics(t *testing.T) {
	for given, want := range map[string]string{
		"127.0.0.1": "127.0.0.1:9101", "127.0.0.1:7": "127.0.0.1:7", "::1": "[::1]:9101", "[::1]": "[::1]:9101", "[::1]:7": "[::1]:7", "a.example": "a.example:9101",
	} {
		if got := MetricsAddr(given, 9001); got != want {
			t.Errorf("%s: %s, want %s", given, got, want)
		}
	}
	var wrong error
	url, stop, err := ServeMetrics("127.0.0.1:0", NewRegistry(), func() error { return wrong })
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	get := func(path, want string, status int) {
		t.Helper()
		resp, err := http.Get(strings.Replace(url, "/metrics", path, 1))
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if b, _ := io.ReadAll(resp.Body); resp.StatusCode != status || !strings.Contains(string(b), want) {
			t.Errorf("%s: %d %q, want %d %q", path, resp.StatusCode, b, status, want)
		}
	}
	get("/metrics", `raftbank_build_info{version="`+buildinfo.Version()+`"} 1`, 200)
	get("/readyz", "ok\n", 200)
	wrong = errors.New("hears no leader")
	get("/readyz", "hears no leader", 503)
	get("/livez", "ok\n", 200)
	_, _, err = ServeMetrics(strings.Trim(strings.TrimSuffix(url, "/metrics"), "htp:/"), NewRegistry(), nil)
	require.ErrorIs(t, err, &client.Error{Code: client.CodeUsage}, "the address is in use")
}
