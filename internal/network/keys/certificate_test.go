package keys

import (
	"bytes"
	"crypto/x509"
	"testing"

	"raftbank/internal/core/txn"
)

func TestCertificate(t *testing.T) {
	ring := &txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 7, Secret: [32]byte{1, 2, 3}}}}
	a := New(ring)
	if got, released := a.Pin(), "sha256//iu1xDHzmDfNZv4RRyVb9bZjvTkYzEqOjhsqhlcmQb9s="; got != released {
		t.Errorf("the pin is %s, but 0.2.0 derives %s", got, released)
	}
	leaf := a.secret[0].certificate.Leaf
	if leaf.Issuer.CommonName == "" || leaf.Subject.CommonName == "" {
		t.Errorf("issuer %q, subject %q: Java cannot parse a certificate without them", leaf.Issuer, leaf.Subject)
	}
	if !bytes.Equal(leaf.Raw, New(ring).secret[0].certificate.Leaf.Raw) {
		t.Error("the certificate changes at every start, so a saved copy cannot be trusted")
	}
	roots := x509.NewCertPool()
	roots.AddCert(leaf)
	for _, name := range []string{"localhost", "127.0.0.1", "::1"} {
		if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: name}); err != nil {
			t.Errorf("verify for %s: %v", name, err)
		}
	}
}
