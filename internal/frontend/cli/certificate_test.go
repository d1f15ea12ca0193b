package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/certs"
)

// A renewed certificate is loaded only when its files are complete, valid and no longer changing.
// Until then, the previous certificate stays in use.
func TestCertificateRenewal(t *testing.T) {
	ca := certs.New(t)
	c, err := loadCertificate(ca.CertFile, ca.KeyFile)
	if err != nil {
		t.Fatal(err)
	}
	first, next := c.leaf(), ca.Issue(2*time.Hour)
	var log bytes.Buffer
	check := func(asked bool) { c.check(&log, time.Now(), asked) }

	leafOnly := bytes.LastIndex(next.Chain, []byte("-----BEGIN"))
	for name, bad := range map[string]certs.Pair{
		"an empty file":           {Key: next.Key},
		"half a leaf":             {Chain: next.Chain[:leafOnly/2], Key: next.Key},
		"half a first line":       {Chain: next.Chain[:leafOnly+3], Key: next.Key},
		"half an intermediate":    {Chain: next.Chain[:len(next.Chain)-100], Key: next.Key},
		"half a key":              {Chain: next.Chain, Key: next.Key[:100]},
		"the key of another pair": {Chain: next.Chain, Key: ca.Issue(time.Hour).Key},
		"an expired certificate":  ca.Issue(-time.Hour),
	} {
		log.Reset()
		ca.Install(bad)
		check(true)
		check(false)
		if !c.leaf().Equal(first) || strings.Count(log.String(), "the previous one stays in use") != 1 {
			t.Fatalf("%s: serves the certificate %s, and logged %q; want the first certificate, and one line that says it stays in use", name, c, &log)
		}
	}

	// A chain that is written block by block looks complete in between.
	ca.Install(certs.Pair{Chain: next.Chain[:leafOnly], Key: next.Key})
	check(false)
	ca.Install(next)
	check(false)
	if !c.leaf().Equal(first) {
		t.Fatal("files that are still changing were loaded")
	}
	check(false)
	if !c.leaf().Equal(next.Leaf) || len(c.current.Load().Certificate) != 2 {
		t.Fatalf("the renewed chain was not loaded: %s", &log)
	}

	last := ca.Issue(3 * time.Hour)
	ca.Install(last)
	check(true)
	if !c.leaf().Equal(last.Leaf) {
		t.Error("a reload that was asked for did not happen at once")
	}
	log.Reset()
	for range 2 {
		c.check(&log, time.Now().Add(4*time.Hour), false)
	}
	if strings.Count(log.String(), "the certificate expired at") != 1 {
		t.Errorf("after the expiry: %q; want exactly one line that says that the certificate expired", &log)
	}
}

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

// A directory that has only lost+found counts as empty. A second init there is refused, and leaves
// the key file in place.
func TestInitOnANewVolume(t *testing.T) {
	volume := t.TempDir()
	if err := os.Mkdir(filepath.Join(volume, "lost+found"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, want := range []int{exit.OK, exit.Usage} {
		if code, _, errs := runFake(nil, "", nil, "init", "--hosts", "a.example", "--out", volume); code != want || !exists(filepath.Join(volume, "bank.key")) {
			t.Errorf("exit %d, want %d and a key: %s", code, want, errs)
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
