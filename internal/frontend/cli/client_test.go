package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/certs"
)

func TestCertificateFlags(t *testing.T) {
	ca := certs.New(t)
	for _, command := range []string{"client", "start", "demo"} {
		for want, flags := range map[string][]string{
			"must be given together": {"--tls-cert", ca.CertFile},
			"missing.key":            {"--tls-cert", ca.CertFile, "--tls-key", "missing.key"},
			"does not match":         {"--tls-cert", ca.RootFile, "--tls-key", ca.KeyFile},
			"--plain-http":           {"--tls-cert", ca.CertFile, "--tls-key", ca.KeyFile, "--plain-http"},
		} {
			if code, _, errs := runFake(nil, "", nil, append([]string{command}, flags...)...); code != exit.Usage || !strings.Contains(errs, want) {
				t.Errorf("%s %v: exit %d, %s\nwant a usage error with %q", command, flags, code, errs, want)
			}
		}
	}
}

// Kubernetes sets RAFTBANK_PORT to a URL for a Service named raftbank. That value is ignored, but
// any other invalid port is an error.
func TestPortVariableOfAService(t *testing.T) {
	for value, want := range map[string]string{"tcp://10.96.0.12:9000": "9000", "8080": "8080", "eighty": ""} {
		a := &App{Getenv: func(name string) string { return map[string]string{"RAFTBANK_PORT": value}[name] }}
		flags := newClientCmd(a).Flags()
		err := a.applyEnv(flags)
		if want == "" {
			require.Error(t, err, value)
		} else {
			require.NoError(t, err, value)
			require.Equal(t, want, flags.Lookup("port").Value.String(), value)
		}
	}
}

// slowStatus fetches url during a status query, to check that the port is served while a slow
// server delays that query.
type slowStatus struct {
	*memBank
	url string
	err error
}

func (b *slowStatus) Status(ctx context.Context) (client.Status, error) {
	resp, err := http.Get(b.url)
	b.err = err
	if err == nil {
		_ = resp.Body.Close()
	}
	return b.memBank.Status(ctx)
}

// TestServe runs a client server without a shell until its context ends.
func TestServe(t *testing.T) {
	var out, errs bytes.Buffer
	a := newApp(strings.NewReader(""), &out, &errs)
	a.Getenv = func(string) string { return "" }
	ctx, stop := context.WithCancel(t.Context())
	free, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	port := free[0]
	b := &slowStatus{memBank: newMemBank(t), url: fmt.Sprintf("http://127.0.0.1:%d/livez", port), err: errors.New("not asked")}
	a.connect = func(clienthook.Hook, client.Options) (backend, error) {
		stop() // simulates a signal
		return b, nil
	}
	if code := Run(ctx, a, []string{"client", "--serve", "--port", fmt.Sprint(port), "--metrics", "127.0.0.1:0"}); code != 0 {
		t.Errorf("exit %d; want 0", code)
	}
	if b.err != nil {
		t.Errorf("the port was not served during the status query: %v", b.err)
	}
	for _, want := range []string{fmt.Sprintf("client on port %d", port), "Metrics on http://127.0.0.1:"} {
		if !strings.Contains(errs.String(), want) {
			t.Errorf("stderr lacks %q:\n%s", want, errs.String())
		}
	}
}
