package keys

import (
	"crypto/x509"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/txn"
)

func TestCertificate(t *testing.T) {
	ring := &txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 7, Secret: [32]byte{1, 2, 3}}}}
	a := New(ring)

	// The pin is the one that release 0.2.0 derives.
	require.Equal(t, "sha256//iu1xDHzmDfNZv4RRyVb9bZjvTkYzEqOjhsqhlcmQb9s=", a.Pin())

	// Java cannot parse a certificate without an issuer and a subject.
	leaf := a.secret[0].certificate.Leaf
	require.NotEmpty(t, leaf.Issuer.CommonName)
	require.NotEmpty(t, leaf.Subject.CommonName)
	require.Equal(t, New(ring).secret[0].certificate.Leaf.Raw, leaf.Raw, "the certificate changes at every start, so a saved copy cannot be trusted")

	// The certificate is valid for the loopback names.
	roots := x509.NewCertPool()
	roots.AddCert(leaf)
	for _, name := range []string{"localhost", "127.0.0.1", "::1"} {
		_, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: name})
		require.NoError(t, err, "verify for %s", name)
	}
}
