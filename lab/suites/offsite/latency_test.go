//go:build offsite

package offsite

import (
	"cmp"
	"encoding/xml"
	"flag"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/opsclient"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
	"raftbank/lab/fixtures/process"
)

var (
	program     = flag.String("program", "", "the raftbank that BenchmarkDistantBucket measures (default: this tree's)")
	backupCount = flag.Int("backups", 929, "the backups in the bucket of BenchmarkDistantBucket")
)

const (
	requestDelay = 20 * time.Millisecond
	listingPage  = 1000 // objects, as in Amazon S3
)

// BenchmarkDistantBucket times the commands that read many small backups of three clusters.
func BenchmarkDistantBucket(b *testing.B) {
	bank := newBank(b)
	for round := range *backupCount/200 + 1 {
		payBatch(b.Context(), bank.Client, round, 1000)
	}
	full := backup.Dir(b.TempDir())
	_, err := opsclient.Wrap(bank.Client).BackupTo(b.Context(), full, opsapi.BackupOptions{})
	require.NoError(b, err)

	server := httptest.NewServer(distantBucket(divide(b, full, *backupCount)))
	defer server.Close()
	location := []string{"s3://" + bucket, "--s3-endpoint", server.URL, "--s3-region", "us-east-1"}
	for _, c := range []struct {
		metric string
		args   []string
	}{
		{"verify-s", []string{"backup", "verify"}},
		{"restore-s", []string{"restore", "--to", b.TempDir()}},
		{"prune-s", []string{"backup", "prune", "--keep-last", "1"}},
	} {
		began := time.Now()
		o, err := process.Command(cmp.Or(*program, binary), "", time.Hour, slices.Concat(c.args, location)...)
		require.NoError(b, err)
		require.Zero(b, o.Code, "%s", o)
		b.ReportMetric(time.Since(began).Seconds(), c.metric)
	}
}

// distantBucket serves a directory as a bucket, and delays each request. It checks no signatures.
type distantBucket string

func (dir distantBucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	<-time.After(requestDelay)
	name := strings.Trim(strings.TrimPrefix(r.URL.Path, "/"+bucket), "/")
	path := filepath.Join(string(dir), filepath.Base(name))
	var err error
	switch {
	case name == "":
		err = dir.list(w, r.URL.Query().Get("continuation-token"))
	case r.Method == http.MethodPut:
		var data []byte
		if data, err = io.ReadAll(httputil.NewChunkedReader(r.Body)); err == nil { // each chunk is signed
			err = os.WriteFile(path, data, 0o600)
		}
	case r.Method == http.MethodDelete:
		err = os.RemoveAll(path)
		w.WriteHeader(http.StatusNoContent)
	default:
		http.ServeFile(w, r, path)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
	}
}

// list writes the page of the listing that follows a name.
func (dir distantBucket) list(w io.Writer, after string) error {
	entries, err := os.ReadDir(string(dir))
	if err != nil {
		return err
	}
	type object struct{ Key string }
	type ListBucketResult struct {
		Contents              []object
		IsTruncated           bool
		NextContinuationToken string
	}
	var page ListBucketResult
	for _, e := range entries {
		switch {
		case e.Name() <= after:
		case len(page.Contents) == listingPage:
			page.IsTruncated = true
		default:
			page.Contents = append(page.Contents, object{e.Name()})
			page.NextContinuationToken = e.Name()
		}
	}
	return xml.NewEncoder(w).Encode(page)
}
