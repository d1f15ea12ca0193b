//go:build offsite

package offsite

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"raftbank/internal/support/freeport"
	"raftbank/lab/process"
)

const (
	// bound limits every wait. Only a failing test reaches it.
	bound = 5 * time.Minute

	accessKey = "tester"
	secretKey = "not-to-be-printed"
	bucket    = "backups"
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
	dir := t.TempDir()
	identities := filepath.Join(dir, "s3.json")
	must(t, os.WriteFile(identities, fmt.Appendf(nil,
		`{"identities": [{"name": "tester", "credentials": [{"accessKey": %q, "secretKey": %q}], "actions": ["Admin", "Read", "Write", "List"]}]}`, accessKey, secretKey), 0o600))
	ports, err := freeport.Take(8)
	must(t, err)
	args := []string{"-logdir=" + dir, "server", "-dir=" + dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
		"-master.volumeSizeLimitMB=64", "-volume.max=32", "-volume.minFreeSpace=0", "-s3", "-s3.config=" + identities, "-s3.port.iceberg=0",
		"-filer.localSocket=" + filepath.Join(dir, "filer.sock"), "-s3.localSocket=" + filepath.Join(dir, "s3.sock")}
	for i, part := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, fmt.Sprintf("-%s.port=%d", part, ports[2*i]), fmt.Sprintf("-%s.port.grpc=%d", part, ports[2*i+1]))
	}
	weed, err := process.Start("weed", filepath.Join(dir, "weed.out"), nil, args...)
	if err != nil {
		t.Fatalf("cannot start SeaweedFS; put weed on the PATH, or use .ci/run offsite: %v", err)
	}
	t.Cleanup(weed.Kill)
	addr := fmt.Sprint("127.0.0.1:", ports[0])
	admin, err := minio.New(addr, &minio.Options{Creds: credentials.NewStaticV4(accessKey, secretKey, ""), MaxRetries: 1})
	must(t, err)
	await(t, "SeaweedFS stores an object", func() (bool, string) {
		if !weed.Running() {
			t.Fatalf("SeaweedFS has ended:\n%s", weed.Log())
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		_ = admin.MakeBucket(ctx, bucket, minio.MakeBucketOptions{}) // it may exist already
		_, err := admin.PutObject(ctx, bucket, "ready", strings.NewReader("x"), 1, minio.PutObjectOptions{})
		return err == nil, fmt.Sprint(err)
	})
	proxy, err := process.NewProxy(addr)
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
