package s3store

import (
	"encoding/pem"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/require"

	"raftbank/internal/storage/backup"
)

// These tests need no S3 server. lab/suites/offsite tests the store against a real one.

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

// testRole stands in for the machine's role. No test calls Open, which would use the real one.
func testRole() credentials.Provider {
	return &credentials.Static{AccessKeyID: "roleid", SecretAccessKey: "hush", SignerType: credentials.SignatureV4}
}

type roundTripFunc func(*http.Request) (*http.Response, error)

func (f roundTripFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// onLoopback has the real transport, but sends nothing to another machine.
func onLoopback(t *testing.T) machine {
	return machine{testRole(), func(secure bool, caBundle string) (http.RoundTripper, error) {
		inner, err := newTransport(secure, caBundle)
		return roundTripFunc(func(r *http.Request) (*http.Response, error) {
			require.Equal(t, "127.0.0.1", r.URL.Hostname())
			return inner.RoundTrip(r)
		}), err
	}}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// writeShared writes a file in the ~/.aws that isolate has set up.
func writeShared(name, content string) string {
	path := filepath.Join(os.Getenv("HOME"), ".aws", name)
	return must(path, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)))
}

func wantAccessError(t *testing.T, err error, temporary bool, text string) {
	t.Helper()
	access, ok := errors.AsType[*backup.AccessError](err)
	require.True(t, ok, "%v is not an access error", err)
	require.Equal(t, temporary, access.Temporary)
	require.ErrorContains(t, access, text)
}

func TestSettings(t *testing.T) {
	requests := make(chan string, attempts)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests <- r.URL.Path + " " + r.Header.Get("Authorization")
		w.WriteHeader(http.StatusNoContent)
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "credentials")
	require.NoError(t, os.WriteFile(file, []byte("[default]\naws_access_key_id=fileid\naws_secret_access_key=hush\n[other]\naws_access_key_id=otherid\naws_secret_access_key=hush\n"), 0o600))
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
		// Each case ends in a request or an error. Neither may contain the secret.
		isolate(t, strings.Fields("AWS_REGION=eu-west-9 AWS_ENDPOINT_URL="+server.URL+" "+c.variables)...)
		s, err := onLoopback(t).open(c.location, Options{PathStyle: true})
		if err == nil {
			err = s.Remove(t.Context(), "file")
		}
		var got string
		if err != nil {
			got = err.Error()
		} else {
			got = <-requests
		}
		require.Contains(t, got, c.want, "%s with %s", c.location, c.variables)
		require.NotContains(t, got, "hush", "%s with %s", c.location, c.variables)
	}
}

func TestBrokenDefaultProfileWarnsBeforeTheRoleIsUsed(t *testing.T) {
	for _, c := range []struct {
		file, content string
		warns         bool
	}{
		{"unrelated", "", false},
		{"config", "[default]\nregion=eu-west-9\n", false},
		{"credentials", "[other]\naws_access_key_id=id\naws_secret_access_key=hush\n", false},
		{"credentials", "[default]\naws_secret_access_key=hush\n", true},
		{"credentials", "[default]\nAWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=hush\n", true},
		{"credentials", "aws_access_key_id=id\naws_secret_access_key=hush\n", true},
		{"credentials", "[default]\nhush\n", true},
		{"config", "[default]\nrole_arn=arn\n", true},
	} {
		isolate(t, "AWS_EC2_METADATA_DISABLED=")
		path, warning := writeShared(c.file, c.content), ""
		provider := must(findCredentials(readProfile(), testRole(), func(message string) { warning = message }))
		id := must(provider.RetrieveWithCredContext(nil)).AccessKeyID
		require.Equal(t, "roleid", id, "%q", c.content)
		require.Equal(t, c.warns, strings.Contains(warning, path), "%q", c.content)
		require.NotContains(t, warning, "hush", "%q", c.content)
	}
}

func TestPrivateAuthorityNeedsItsBundle(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	isolate(t, "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=hush")
	remove := func(region string) error {
		s, err := onLoopback(t).open("s3://bucket", Options{Endpoint: server.URL, Region: region})
		if err != nil {
			return err
		}
		return s.Remove(t.Context(), "file")
	}
	wantAccessError(t, remove(""), false, "set AWS_CA_BUNDLE")
	bundle := writeShared("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	config := writeShared("config", "[default]\nca_bundle="+bundle)
	for variable, works := range map[string]bool{"": true, bundle: true, config: false, bundle + ".missing": false} {
		t.Setenv("AWS_CA_BUNDLE", variable)
		require.Equal(t, works, remove("any") == nil, "AWS_CA_BUNDLE=%s", variable)
	}
}

func TestRegionOfTheProfileComesLastAndYieldsToTheServer(t *testing.T) {
	for _, c := range []struct{ variable, actual, want string }{
		{"", "profile", "profile profile"},
		{"variable", "variable", "variable variable"},
		{"", "elsewhere", "profile asked elsewhere elsewhere"},
	} {
		isolate(t, "AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=hush", "AWS_DEFAULT_REGION="+c.variable)
		writeShared("config", "[default]\nregion=profile\n")
		synctest.Test(t, func(t *testing.T) {
			var seen []string
			s := inMemory(Options{}, func(r *http.Request) (*http.Response, error) {
				if r.URL.Query().Has("location") {
					seen = append(seen, "asked")
					return reply(http.StatusOK, "<LocationConstraint>"+c.actual+"</LocationConstraint>"), nil
				}
				region := strings.Split(r.Header.Get("Authorization"), "/")[2]
				seen = append(seen, region)
				if region != c.actual {
					return refusal(http.StatusBadRequest, "AuthorizationHeaderMalformed"), nil
				}
				return reply(http.StatusNoContent, ""), nil
			})
			err := errors.Join(s.Remove(t.Context(), "a"), s.Remove(t.Context(), "b"))
			got := strings.Join(seen, " ")
			require.NoError(t, err)
			require.Equal(t, c.want, got)
		})
	}
}

// Presigning computes the URL of a request without sending it.
func TestExplicitEndpointIsNotRewritten(t *testing.T) {
	options := minio.Options{Secure: true, Region: "eu-west-1", Creds: credentials.New(testRole()), BucketLookup: minio.BucketLookupPath,
		Transport: roundTripFunc(func(*http.Request) (*http.Response, error) { panic("a request was sent") })}
	for _, c := range []struct{ host, bucket string }{
		{"s3.eu-west-1.amazonaws.com", "bucket"},
		{"s3.eu-west-1.amazonaws.com", "my.bucket"},
		{"s3.dualstack.eu-west-1.amazonaws.com", "my.bucket"},
		{"s3-eu-west-1.amazonaws.com", "bucket"},
		{"s3.xx-new-1.amazonaws.com:8443", "bucket"},
	} {
		client := must(must(parseEndpoint("https://"+c.host)).newClient(c.bucket, options))
		got := must(client.PresignedGetObject(t.Context(), c.bucket, "file", time.Minute, nil)).Host
		require.Equal(t, c.host, got, "%s", c.bucket)
	}
}

func TestAnUploadWithoutTemporarySpaceNamesTheRemedy(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "missing")
	t.Setenv("TMPDIR", missing)
	t.Setenv("TMP", missing) // for Windows
	_, err := new(Store).Create(t.Context())
	require.ErrorContains(t, err, "set TMPDIR")
}
