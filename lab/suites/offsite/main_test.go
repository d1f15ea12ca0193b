//go:build offsite

package offsite

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftbank/lab/fixtures/process"
	"raftbank/lab/fixtures/seaweed"
)

const (
	// bound limits every wait. Only a failing test reaches it.
	bound = 5 * time.Minute

	accessKey = seaweed.AccessKey
	secretKey = seaweed.SecretKey
	bucket    = seaweed.Bucket
)

// binary is the raftbank program under test.
var binary string

func TestMain(m *testing.M) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			_ = os.Unsetenv(name)
		}
	}
	for name, value := range map[string]string{"AWS_ACCESS_KEY_ID": accessKey, "AWS_SECRET_ACCESS_KEY": secretKey, "AWS_EC2_METADATA_DISABLED": "true"} {
		_ = os.Setenv(name, value)
	}
	dir, err := os.MkdirTemp("", "raftbank-offsite-")
	if err == nil {
		binary, err = process.Build(dir, "raftbank")
	}
	code := 1
	if err == nil {
		code = m.Run()
	} else {
		fmt.Fprintln(os.Stderr, err)
	}
	_ = os.RemoveAll(dir)
	os.Exit(code)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func await(t testing.TB, what string, done func() (bool, string)) {
	t.Helper()
	_, err := process.Await(bound, what, done)
	must(t, err)
}

// startS3 starts SeaweedFS with one empty bucket, and returns the proxy through which it is reached.
func startS3(t *testing.T) *process.Proxy {
	proxy, err := process.NewProxy(seaweed.Start(t).EndpointURL().Host)
	must(t, err)
	t.Cleanup(proxy.Close)
	return proxy
}

// startBank starts the servers of a bank, which end with the test.
func startBank(t testing.TB, b *process.Bank) {
	t.Cleanup(func() { must(t, b.Close()) })
	must(t, b.Start(b.All()...))
	_, err := b.Serving(b.All()...)
	must(t, err)
}

// newBank starts a bank of three clusters of three servers.
func newBank(t testing.TB) *process.Bank {
	b, err := process.NewBank(binary, t.TempDir(), nil)
	must(t, err)
	startBank(t, b)
	return b
}

// run runs a command line, which must end with a code, print a text, and not print the secret key.
func run(t testing.TB, line string, code int, text string) process.Output {
	t.Helper()
	o, err := process.Command(binary, "", bound, strings.Fields(line)...)
	must(t, err)
	if said := o.Out + o.Err; o.Code != code || !strings.Contains(strings.Join(strings.Fields(said), " "), text) || strings.Contains(said, secretKey) {
		t.Fatalf("want exit %d and %q\n%s", code, text, o)
	}
	return o
}

// startService starts a command line that ends with the test.
func startService(t testing.TB, line string) *process.Process {
	p, err := process.Start(binary, filepath.Join(t.TempDir(), "log"), nil, strings.Fields(line)...)
	must(t, err)
	t.Cleanup(p.Kill)
	return p
}

// awaitLog waits until a running process has logged a text n times.
func awaitLog(t testing.TB, p *process.Process, text string, n int) {
	t.Helper()
	await(t, "the service logs "+text, func() (bool, string) {
		log := p.Log()
		if !p.Running() {
			t.Fatalf("the service has ended:\n%s", log)
		}
		return strings.Count(log, text) >= n, log
	})
}
