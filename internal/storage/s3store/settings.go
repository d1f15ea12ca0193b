package s3store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// Scheme starts the location of a bucket.
const Scheme = "s3://"

const (
	// attempts is how often a request is sent before it fails.
	attempts = 4
	// stallTimeout ends a connection on which no byte has moved for this long.
	stallTimeout = 30 * time.Second
	// roleTimeout bounds a request for the credentials of the machine's role.
	roleTimeout = 5 * time.Second
)

// Options say how to reach the server.
type Options struct {
	// Endpoint is the server's URL. Default: $AWS_ENDPOINT_URL_S3, $AWS_ENDPOINT_URL, or Amazon S3.
	Endpoint string
	// Region is the bucket's. Default: $AWS_REGION, $AWS_DEFAULT_REGION, or what the server reports.
	Region string
	// PathStyle puts the bucket into the path of a request, not into the host name. It is the
	// default except for the large providers.
	PathStyle bool
}

// Open returns the store at s3://BUCKET or s3://BUCKET/PREFIX. It sends no request. Errors never
// quote credentials.
func Open(location string, o Options) (*Store, error) {
	bucket, prefix, _ := strings.Cut(strings.TrimPrefix(location, Scheme), "/")
	if strings.Contains(bucket, ":") || s3utils.CheckValidBucketName(bucket) != nil {
		return nil, errors.New("invalid bucket name: use s3://BUCKET/PREFIX, without a host or credentials")
	}
	if prefix = strings.TrimSuffix(prefix, "/"); prefix != "" {
		if path.Clean("/"+prefix) != "/"+prefix || strings.Contains(prefix, "?") {
			return nil, errors.New(`invalid prefix in the s3:// location: it must not contain "//", "?", or "." or ".." as a segment`)
		}
		prefix += "/"
	}
	endpoint, err := url.Parse(cmp.Or(o.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), "https://s3.amazonaws.com"))
	if err != nil || endpoint.Host == "" || endpoint.Scheme != "http" && endpoint.Scheme != "https" ||
		endpoint.User != nil || strings.Trim(endpoint.Path, "/") != "" || endpoint.RawQuery != "" {
		return nil, errors.New("invalid S3 endpoint: use https://HOST[:PORT] or http://HOST[:PORT], without a path or credentials")
	}
	options := &minio.Options{
		Secure:     endpoint.Scheme == "https",
		Region:     cmp.Or(o.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
		MaxRetries: attempts,
	}
	if o.PathStyle {
		options.BucketLookup = minio.BucketLookupPath
	}
	provider, err := findCredentials()
	if err != nil {
		return nil, err
	}
	options.Creds = credentials.New(provider)
	if options.Transport, err = newTransport(options.Secure); err != nil {
		return nil, err
	}
	c, err := minio.NewCore(endpoint.Host, options)
	if err != nil {
		return nil, fmt.Errorf("invalid S3 endpoint: %w", err)
	}
	return &Store{client: c, location: location, bucket: bucket, prefix: prefix}, nil
}

// errNoCredentials says that no source has credentials.
var errNoCredentials = errors.New("no S3 credentials found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or use a shared credentials file")

// findCredentials selects the first source that is configured: the environment, the shared
// credentials file, or the role of the machine or container. A source that is configured wrongly
// is an error, so that a mistake never selects another identity.
func findCredentials() (credentials.Provider, error) {
	env := &credentials.EnvAWS{}
	if v, _ := env.RetrieveWithCredContext(nil); v.AccessKeyID != "" && v.SecretAccessKey != "" { // it cannot fail
		return env, nil
	} else if v.AccessKeyID != "" || v.SecretAccessKey != "" {
		return nil, errors.New("AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must be set together")
	}
	file := &credentials.FileAWSCredentials{}
	if v, err := file.RetrieveWithCredContext(nil); err == nil && v.AccessKeyID != "" && v.SecretAccessKey != "" {
		return file, nil
	}
	if os.Getenv("AWS_PROFILE") != "" || os.Getenv("AWS_SHARED_CREDENTIALS_FILE") != "" { // the parser's error may quote the file
		return nil, fmt.Errorf("cannot read the keys of profile %q from the shared credentials file %s",
			cmp.Or(os.Getenv("AWS_PROFILE"), "default"), cmp.Or(os.Getenv("AWS_SHARED_CREDENTIALS_FILE"), "~/.aws/credentials"))
	}
	if strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		return nil, errNoCredentials
	}
	return role{&credentials.IAM{Client: &http.Client{Timeout: roleTimeout}}}, nil
}

// role is the last source of credentials, whose failure usually means that the user forgot to set any.
type role struct{ credentials.Provider }

func (r role) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	v, err := r.Provider.RetrieveWithCredContext(cc)
	if err != nil {
		return v, fmt.Errorf("%w (the machine's role is not available: %w)", errNoCredentials, err)
	}
	return v, nil
}

// newTransport returns a transport whose requests may take any time, as long as they make progress.
func newTransport(secure bool) (*http.Transport, error) {
	t, err := minio.DefaultTransport(secure)
	if err != nil {
		return nil, err
	}
	t.IdleConnTimeout = stallTimeout / 2
	t.DialContext = func(ctx context.Context, network, addr string) (net.Conn, error) {
		c, err := (&net.Dialer{Timeout: stallTimeout / 3}).DialContext(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return watchedConn{c}, nil
	}
	return t, nil
}

// watchedConn moves its deadline with every read and write.
type watchedConn struct{ net.Conn }

func (c watchedConn) Read(b []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(stallTimeout)) // if it is closed, Read says so
	return c.Conn.Read(b)
}

func (c watchedConn) Write(b []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(stallTimeout)) // if it is closed, Write says so
	return c.Conn.Write(b)
}
