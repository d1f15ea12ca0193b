package clientserver

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"raftbank/internal/frontend/service"
	"raftbank/internal/network/keys"
)

// Certificate is the operator's own certificate for the HTTP port. It is reloaded when its
// files change. The previous certificate and key stay in use until the files contain a usable pair.
type Certificate struct {
	certFile, keyFile string
	current           atomic.Pointer[tls.Certificate]

	// Owned by the goroutine that calls check.
	loaded, seen [sha256.Size]byte // digests of the files: in use, and at the last check
	failure      string            // the last error that was logged
	warned       time.Time         // when the last expiry warning was logged
}

// LoadCertificate reads a certificate chain and its private key from PEM files.
func LoadCertificate(certFile, keyFile string) (*Certificate, error) {
	c := &Certificate{certFile: certFile, keyFile: keyFile}
	pair, digest, err := c.read()
	if err != nil {
		return nil, err
	}
	c.current.Store(pair)
	c.loaded, c.seen = digest, digest
	return c, nil
}

// portTLS returns the TLS configuration of the HTTP port, or nil for plain HTTP. Either argument
// may be nil. With both, the bank's certificate goes only to callers that ask for it by name, as
// raftbank's commands do.
func portTLS(own *Certificate, bank *keys.Authority) *tls.Config {
	switch {
	case own == nil && bank == nil:
		return nil
	case own == nil:
		return bank.ServerTLS()
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if bank != nil {
			if pinned := bank.CertificateNamed(hello.ServerName); pinned != nil {
				return pinned, nil
			}
		}
		return own.current.Load(), nil
	}}
}

// read parses both files. The digest identifies their content, whether or not it is usable.
func (c *Certificate) read() (_ *tls.Certificate, digest [sha256.Size]byte, err error) {
	chain, err := os.ReadFile(c.certFile)
	if err != nil {
		return nil, digest, err
	}
	key, err := os.ReadFile(c.keyFile)
	if err != nil {
		return nil, digest, err
	}
	if digest = sha256.Sum256(append(chain[:len(chain):len(chain)], key...)); digest == c.loaded {
		return c.current.Load(), digest, nil
	}
	// The library skips an incomplete block, and would serve the chain without its intermediate.
	if !completePEM(chain) {
		return nil, digest, errors.New("the certificate file contains an incomplete PEM block")
	}
	pair, err := tls.X509KeyPair(chain, key)
	return &pair, digest, err
}

// completePEM reports whether every PEM block that begins in a text can be decoded.
func completePEM(text []byte) bool {
	blocks, rest := 0, text
	for {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return blocks == bytes.Count(text, []byte("-----BEGIN")) && !bytes.HasPrefix(bytes.TrimSpace(rest), []byte("-"))
		}
		blocks++
	}
}

// check switches to a renewed certificate, and logs each change of state once. Files are written
// in several steps, so they must be the same at two checks in a row, unless the operator has asked
// for a reload.
func (c *Certificate) check(log io.Writer, now time.Time, asked bool) {
	logf := func(format string, args ...any) { _, _ = fmt.Fprintf(log, format+"\n", args...) }
	pair, digest, err := c.read()
	settled := asked || digest == c.seen
	c.seen = digest
	if err == nil && digest != c.loaded && validAt(c.leaf(), now) == nil {
		err = validAt(pair.Leaf, now)
	}
	switch {
	case !settled:
	case err != nil:
		if asked || err.Error() != c.failure {
			logf("warning: cannot load the TLS certificate in %s and %s, so the previous one stays in use: %v", c.certFile, c.keyFile, err)
		}
		c.failure = err.Error()
	case digest != c.loaded:
		c.current.Store(pair)
		c.loaded, c.failure, c.warned = digest, "", time.Time{}
		logf("Loaded a new TLS certificate %s", c)
	default:
		c.failure = ""
	}
	if err := validAt(c.leaf(), now); err != nil && now.Sub(c.warned) >= service.Day {
		c.warned = now
		logf("warning: callers will reject the TLS certificate in %s: %v. Replace it; no restart is needed", c.certFile, err)
	}
}

func validAt(leaf *x509.Certificate, now time.Time) error {
	switch {
	case now.After(leaf.NotAfter):
		return fmt.Errorf("the certificate expired at %s", leaf.NotAfter.UTC().Format(time.RFC3339))
	case now.Before(leaf.NotBefore):
		return fmt.Errorf("the certificate is not valid until %s", leaf.NotBefore.UTC().Format(time.RFC3339))
	}
	return nil
}

func (c *Certificate) leaf() *x509.Certificate { return c.current.Load().Leaf }

// names returns the host names and addresses for which the certificate is valid.
func (c *Certificate) names() []string {
	leaf := c.leaf()
	names := append([]string(nil), leaf.DNSNames...)
	for _, ip := range leaf.IPAddresses {
		names = append(names, ip.String())
	}
	return names
}

// String describes the certificate in use.
func (c *Certificate) String() string {
	return fmt.Sprintf("for [%s], valid until %s", strings.Join(c.names(), " "), c.leaf().NotAfter.UTC().Format(time.RFC3339))
}

// Host returns the host to show in URLs. That is listening if the certificate is valid for it, and
// otherwise a host that the certificate names.
func (c *Certificate) Host(listening string) string {
	if c.leaf().VerifyHostname(listening) != nil {
		for _, name := range c.names() {
			if !strings.Contains(name, "*") {
				return name
			}
		}
	}
	return listening
}

// expiryMetric exports when the certificate in use expires.
func (c *Certificate) expiryMetric() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "raftbank_client_certificate_expiry_timestamp_seconds",
		Help: "When the certificate given with --tls-cert expires, in seconds since the Unix epoch.",
	}, func() float64 { return float64(c.leaf().NotAfter.Unix()) })
}
