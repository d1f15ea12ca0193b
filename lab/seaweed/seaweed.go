package seaweed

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

// The server's credentials and its only bucket.
const (
	AccessKey = "tester"
	SecretKey = "not-to-be-printed"
	Bucket    = "backups"
)

// Start starts a server that ends with the test, and returns a client of it.
func Start(t *testing.T) *minio.Client {
	dir := t.TempDir()
	identities := filepath.Join(dir, "s3.json")
	must(t, os.WriteFile(identities, fmt.Appendf(nil,
		`{"identities": [{"name": "tester", "credentials": [{"accessKey": %q, "secretKey": %q}], "actions": ["Admin", "Read", "Write", "List"]}]}`, AccessKey, SecretKey), 0o600))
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
		t.Fatalf("cannot start SeaweedFS; put weed on the PATH, or use .ci/run: %v", err)
	}
	t.Cleanup(weed.Kill)
	addr := fmt.Sprint("127.0.0.1:", ports[0])
	admin, err := minio.New(addr, &minio.Options{Creds: credentials.NewStaticV4(AccessKey, SecretKey, ""), MaxRetries: 1})
	must(t, err)
	_, err = process.Await(5*time.Minute, "SeaweedFS stores an object", func() (bool, string) {
		if !weed.Running() {
			t.Fatalf("SeaweedFS has ended:\n%s", weed.Log())
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		_ = admin.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{}) // it may exist already
		_, err := admin.PutObject(ctx, Bucket, "ready", strings.NewReader("x"), 1, minio.PutObjectOptions{})
		return err == nil, fmt.Sprint(err)
	})
	must(t, err)
	return admin
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
