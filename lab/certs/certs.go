package certs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Authority issues certificates for localhost and 127.0.0.1.
type Authority struct {
	Roots    *x509.CertPool
	RootFile string // the root certificate, for SSL_CERT_FILE
	// CertFile and KeyFile are where Install writes. They contain a valid pair from the start.
	CertFile, KeyFile string

	t      testing.TB
	signer *issued
}

// Pair is a certificate chain and its private key, in PEM.
type Pair struct {
	Chain, Key []byte
	Leaf       *x509.Certificate
}

type issued struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// New creates an authority whose files are removed when the test ends.
func New(t testing.TB) *Authority {
	dir := t.TempDir()
	a := &Authority{Roots: x509.NewCertPool(), t: t,
		RootFile: filepath.Join(dir, "root.crt"), CertFile: filepath.Join(dir, "tls.crt"), KeyFile: filepath.Join(dir, "tls.key")}
	for _, name := range []string{"root", "intermediate"} {
		a.signer = a.sign(&x509.Certificate{Subject: pkix.Name{CommonName: "raftbank test " + name}, NotAfter: time.Now().Add(24 * time.Hour),
			IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign})
		if name == "root" {
			a.Roots.AddCert(a.signer.certificate)
			a.must(os.WriteFile(a.RootFile, a.signer.pem(), 0o600))
		}
	}
	a.Install(a.Issue(time.Hour))
	return a
}

// Issue returns a pair with a new key. It expires after a lifetime, which may be negative.
func (a *Authority) Issue(lifetime time.Duration) Pair {
	leaf := a.sign(&x509.Certificate{Subject: pkix.Name{CommonName: "localhost"}, NotAfter: time.Now().Add(lifetime),
		DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}})
	key, err := x509.MarshalPKCS8PrivateKey(leaf.key)
	a.must(err)
	return Pair{Chain: append(leaf.pem(), a.signer.pem()...), Key: pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), Leaf: leaf.certificate}
}

// Install overwrites CertFile and then KeyFile.
func (a *Authority) Install(p Pair) {
	a.must(os.WriteFile(a.CertFile, p.Chain, 0o600))
	a.must(os.WriteFile(a.KeyFile, p.Key, 0o600))
}

func (a *Authority) sign(template *x509.Certificate) *issued {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	a.must(err)
	template.NotBefore = time.Now().Add(-24 * time.Hour)
	parent := a.signer
	if parent == nil {
		parent = &issued{template, key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent.certificate, key.Public(), parent.key)
	a.must(err)
	certificate, err := x509.ParseCertificate(der)
	a.must(err)
	return &issued{certificate, key}
}

func (i *issued) pem() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: i.certificate.Raw})
}

func (a *Authority) must(err error) {
	a.t.Helper()
	if err != nil {
		a.t.Fatal(err)
	}
}
