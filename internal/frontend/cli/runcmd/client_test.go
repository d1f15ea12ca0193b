package runcmd_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/runcmd"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/certs"
	"raftbank/lab/fixtures/clitest"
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
			if code, _, errs := clitest.Run(nil, "", nil, append([]string{command}, flags...)...); code != exit.Usage || !strings.Contains(errs, want) {
				t.Errorf("%s %v: exit %d, %s\nwant a usage error with %q", command, flags, code, errs, want)
			}
		}
	}
}

// Kubernetes sets RAFTBANK_PORT to a URL for a Service named raftbank. That value is ignored, but
// any other invalid port is an error.
func TestPortVariableOfAService(t *testing.T) {
	for value, want := range map[string]string{"tcp://10.96.0.12:9000": "9000", "8080": "8080", "eighty": ""} {
		a := &app.App{Getenv: func(name string) string { return map[string]string{"RAFTBANK_PORT": value}[name] }}
		flags := runcmd.NewClientCmd(a).Flags()
		err := a.ApplyEnv(flags)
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
	*clitest.MemBank
	url string
	err error
}

func (b *slowStatus) Status(ctx context.Context) (opsapi.Status, error) {
	resp, err := http.Get(b.url)
	b.err = err
	if err == nil {
		_ = resp.Body.Close()
	}
	return b.MemBank.Status(ctx)
}

// TestServe runs a client server without a shell until its context ends.
func TestServe(t *testing.T) {
	var out, errs bytes.Buffer
	a := app.New(strings.NewReader(""), &out, &errs)
	a.Getenv = func(string) string { return "" }
	ctx, stop := context.WithCancel(t.Context())
	free, err := freeport.Take(1)
	if err != nil {
		t.Fatal(err)
	}
	port := free[0]
	b := &slowStatus{MemBank: clitest.NewMemBank(t), url: fmt.Sprintf("http://127.0.0.1:%d/livez", port), err: errors.New("not asked")}
	a.Connect = func(clienthook.Hook, client.Options) (app.Backend, error) {
		stop() // simulates a signal
		return b, nil
	}
	if code := cli.Run(ctx, a, []string{"client", "--serve", "--port", fmt.Sprint(port), "--metrics", "127.0.0.1:0"}); code != 0 {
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

// TestPortInUseSuggestsAnotherPort checks that the hint omits --second, which helps only on the
// default port.
func TestPortInUseSuggestsAnotherPort(t *testing.T) {
	l, err := net.Listen("tcp", deploy.LocalAddr(0))
	require.NoError(t, err)
	defer l.Close()
	port := l.Addr().(*net.TCPAddr).Port
	code, _, errs := clitest.Run(clitest.NewMemBank(t), "", nil, "client", "--port", fmt.Sprint(port))
	require.Equal(t, exit.Usage, code, errs)
	require.Contains(t, errs, "raftbank client --port N")
	require.NotContains(t, errs, "--second")
}
