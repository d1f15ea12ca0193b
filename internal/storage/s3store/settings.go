package s3store

import (
	"cmp"
	"context"
	"crypto/x509"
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
	// attempts is how often the library sends a request. It needs a second one to correct a region.
	attempts = 2
	// defaultPatience is the default of Options.Patience.
	defaultPatience = time.Minute
	// stallTimeout ends a connection on which no byte has moved for this long.
	stallTimeout = 30 * time.Second
	// roleTimeout bounds a request for the credentials of the machine's role.
	roleTimeout = 5 * time.Second
)

// Options say how to reach the server.
type Options struct {
	// Endpoint is the server's URL. Default: $AWS_ENDPOINT_URL_S3, $AWS_ENDPOINT_URL, or Amazon S3.
	Endpoint string
	// Region is the bucket's. Default: $AWS_REGION, $AWS_DEFAULT_REGION, that in the endpoint's
	// name, that of the profile if the server accepts it, or what the server reports.
	Region string
	// PathStyle puts the bucket into the path of a request, not into the host name. It is the
	// default except for the large providers.
	PathStyle bool
	// Patience is how long a request is retried during an outage. Default: one minute.
	Patience time.Duration
	// Warn, if not nil, is given problems that do not make a call fail.
	Warn func(message string)
}

// machine is all that a store reaches outside the process. Tests replace it.
type machine struct {
	role      credentials.Provider
	transport func(secure bool, caBundle string) (http.RoundTripper, error)
}

// Open returns the store at s3://BUCKET or s3://BUCKET/PREFIX. It sends no request. Errors never
// quote credentials.
func Open(location string, o Options) (*Store, error) {
	return machine{&credentials.IAM{Client: newRoleClient()}, newTransport}.open(location, o)
}

// newRoleClient returns the client that fetches the credentials of the machine's role.
func newRoleClient() *http.Client {
	t := http.DefaultTransport.(*http.Transport).Clone()
	// Without a ping, every retry would reuse an HTTP/2 connection that has gone silent.
	t.HTTP2 = &http.HTTP2Config{SendPingTimeout: roleTimeout, PingTimeout: roleTimeout}
	return &http.Client{Transport: t, Timeout: roleTimeout}
}

func (m machine) open(location string, o Options) (*Store, error) {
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
	server, err := parseEndpoint(cmp.Or(o.Endpoint, os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL")))
	if err != nil {
		return nil, err
	}
	s := &Store{location: location, bucket: bucket, prefix: prefix, patience: cmp.Or(o.Patience, defaultPatience), warn: o.Warn}
	if s.warn == nil {
		s.warn = func(string) {}
	}
	options := minio.Options{
		Secure:     server.Scheme == "https",
		Region:     cmp.Or(o.Region, os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
		MaxRetries: attempts,
	}
	if o.PathStyle {
		options.BucketLookup = minio.BucketLookupPath
	}
	shared := readProfile()
	provider, err := findCredentials(shared, m.role, s.warn)
	if err != nil {
		return nil, err
	}
	options.Creds = credentials.New(provider)
	if options.Transport, err = m.transport(options.Secure, cmp.Or(os.Getenv("AWS_CA_BUNDLE"), shared.caBundle)); err != nil {
		return nil, err
	}
	if s.clients, err = server.newClients(bucket, options, shared.region); err != nil {
		return nil, fmt.Errorf("invalid S3 endpoint: %w", err)
	}
	return s, nil
}

// parseEndpoint reads a server's URL. "" stands for Amazon S3.
func parseEndpoint(text string) (endpoint, error) {
	u, err := url.Parse(cmp.Or(text, "https://s3.amazonaws.com"))
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" {
		return endpoint{}, errors.New("invalid S3 endpoint: use https://HOST[:PORT] or http://HOST[:PORT], without a path or credentials")
	}
	return endpoint{URL: u, explicit: text != ""}, nil
}

// addAuthorities adds the certificates of a PEM file to a pool, or to the system's if that is nil.
func addAuthorities(pool *x509.CertPool, file string) (*x509.CertPool, error) {
	pem, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	if pool == nil {
		if pool, err = x509.SystemCertPool(); err != nil {
			pool = x509.NewCertPool()
		}
	}
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s contains no PEM certificate", file)
	}
	return pool, nil
}

// newTransport returns a transport whose requests may take any time, as long as they make progress.
// It uses only HTTP/1.1, because it has a dialer of its own.
func newTransport(secure bool, caBundle string) (http.RoundTripper, error) {
	t, err := minio.DefaultTransport(secure)
	if err != nil {
		return nil, err
	}
	if secure && caBundle != "" {
		if t.TLSClientConfig.RootCAs, err = addAuthorities(t.TLSClientConfig.RootCAs, caBundle); err != nil {
			return nil, fmt.Errorf("invalid AWS_CA_BUNDLE, or ca_bundle of the AWS profile: %w", err)
		}
	}
	t.MaxIdleConnsPerHost = t.MaxIdleConns // each cluster's reader has backup.Requests connections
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
