package s3store

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftbank/internal/storage/backup"
)

// These tests need no S3 server. lab/offsite tests the store against a real one.

// isolate hides the machine's own settings and role, and sets the given variables.
func isolate(t *testing.T, variables ...string) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	home := t.TempDir()
	for _, v := range append([]string{"HOME=" + home, "USERPROFILE=" + home, "AWS_EC2_METADATA_DISABLED=true"}, variables...) {
		name, value, _ := strings.Cut(v, "=")
		t.Setenv(name, value)
	}
}

func TestSettings(t *testing.T) {
	requests := make(chan string, attempts)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests <- r.URL.Path + " " + r.Header.Get("Authorization")
		w.WriteHeader(http.StatusNoContent)
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "credentials")
	if err := os.WriteFile(file, []byte("[default]\naws_access_key_id=fileid\naws_secret_access_key=hush\n[other]\naws_access_key_id=otherid\naws_secret_access_key=hush\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	keys, shared := "AWS_ACCESS_KEY_ID=envid AWS_SECRET_ACCESS_KEY=hush ", "AWS_SHARED_CREDENTIALS_FILE="+file
	for _, c := range []struct{ location, variables, want string }{
		{"s3://bucket", keys + shared, "/bucket/file AWS4-HMAC-SHA256 Credential=envid/"},
		{"s3://bucket/a/b/", shared, "/bucket/a/b/file AWS4-HMAC-SHA256 Credential=fileid/"},
		{"s3://bucket", shared + " AWS_PROFILE=other", "Credential=otherid/"},
		{"s3://bucket", keys, "/eu-west-9/s3/"},
		{"s3://bucket", shared + " AWS_PROFILE=typo", `profile "typo"`},
		{"s3://bucket", shared + " AWS_SECRET_ACCESS_KEY=hush", "must be set together"},
		{"s3://bucket", "", "no S3 credentials found"},
		{"s3://", keys, "invalid bucket name"},
		{"s3://id:hush@bucket/a", keys, "invalid bucket name"},
		{"s3://bucket/a/../b", keys, "invalid prefix"},
		{"s3://bucket", keys + "AWS_ENDPOINT_URL_S3=" + strings.Replace(server.URL, "//", "//id:hush@", 1), "invalid S3 endpoint"},
		{"s3://bucket", keys + "AWS_ENDPOINT_URL_S3=" + server.Listener.Addr().String(), "invalid S3 endpoint"},
	} {
		isolate(t, strings.Fields("AWS_REGION=eu-west-9 AWS_ENDPOINT_URL="+server.URL+" "+c.variables)...)
		s, err := Open(c.location, Options{PathStyle: true})
		if err == nil {
			err = s.Remove(t.Context(), "file")
		}
		var got string
		if err != nil {
			got = err.Error()
		} else {
			got = <-requests
		}
		if !strings.Contains(got, c.want) || strings.Contains(got, "hush") {
			t.Errorf("%s with %s: got %q, want %q and no secret", c.location, c.variables, got, c.want)
		}
	}
}

func TestBrokenDownloadIsAnOutage(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Length", "100")
		w.Header().Set("Last-Modified", "Mon, 02 Jan 2006 15:04:05 GMT")
		_, _ = io.WriteString(w, "a part")
	}))
	defer server.Close()
	isolate(t, "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=hush")
	s, err := Open("s3://bucket", Options{Endpoint: server.URL, Region: "any", PathStyle: true})
	if err != nil {
		t.Fatal(err)
	}
	f, err := s.Open(t.Context(), "file")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var access *backup.AccessError
	if _, err := io.ReadAll(f); !errors.As(err, &access) || !access.Temporary {
		t.Errorf("got %v, want a temporary access error", err)
	}
}
