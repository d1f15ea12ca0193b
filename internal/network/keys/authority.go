package keys

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"net"
	"slices"
	"time"

	"raftbank/internal/core/txn"
)

// ErrUnknownServer means that a server's TLS key does not match the expected pin.
var ErrUnknownServer = errors.New("the server does not have the bank's key")

// An Authority holds the private keys that are derived from a bank's key file. It signs tokens and
// provides the servers' TLS configuration. It is immutable and safe for concurrent use.
type Authority struct {
	Verifier
	secret []derived // parallel to Verifier.Keys
}

// derived holds the private keys that are derived from one secret.
type derived struct {
	tokens      ed25519.PrivateKey
	certificate tls.Certificate
}

// A Verifier checks tokens. It holds only public keys, so the process that serves the HTTP API can
// build a Verifier from a server's HelloReply.
type Verifier struct {
	Bank txn.BankID
	Keys []txn.PublicKey // in the key file's order: the first signs, all are accepted
}

// A pin is the SHA-256 of the servers' public TLS key. Clients authenticate servers by it.
type pin [sha256.Size]byte

// String returns the pin in base64, as curl --pinnedpubkey expects it after "sha256//".
func (p pin) String() string { return base64.StdEncoding.EncodeToString(p[:]) }

// serverName returns the TLS server name with which a client selects the pinned key.
func (p pin) serverName() string { return "bank-" + hex.EncodeToString(p[:16]) }

// New derives a bank's Authority. ring must have at least one key.
func New(ring *txn.KeyRing) *Authority {
	a := &Authority{Bank: ring.Bank}
	for i := range ring.Keys {
		secret := &ring.Keys[i].Secret
		// The string is not an import path, and must never change: all tokens would become invalid.
		d := derived{tokens: ed25519.NewKeyFromSeed(derive(secret, &ring.Bank, "raftbank/1 tokens"))}
		k := txn.PublicKey{ID: ring.Keys[i].ID, Tokens: [32]byte(d.tokens.Public().(ed25519.PublicKey))}
		d.certificate, k.Servers = certify(serverKey(secret, &ring.Bank))
		a.secret, a.Keys = append(a.secret, d), append(a.Keys, k)
	}
	return a
}

// derive returns 32 bytes of key material for one use of a secret. The bank's id is the salt.
func derive(secret *[32]byte, bank *txn.BankID, use string) []byte {
	b, err := hkdf.Key(sha256.New, secret[:], bank[:], use, 32)
	if err != nil {
		panic("unreachable: HKDF gives as much as 32 bytes: " + err.Error())
	}
	return b
}

// serverKey derives the TLS key from a secret. About one derivation in 4 billion is not a valid
// P-256 private key, and is repeated with a longer info string.
func serverKey(secret *[32]byte, bank *txn.BankID) *ecdsa.PrivateKey {
	// The string is not an import path, and must never change: clients have pinned this key.
	for use := "raftbank/1 servers"; ; use += "+" {
		if k, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), derive(secret, bank, use)); err == nil {
			return k
		}
	}
}

// certify wraps a key in a self-signed certificate. Raftbank's own clients check only the key; the
// other fields are for TLS libraries. Java requires an issuer, and Firefox refuses two different
// certificates with the same issuer and serial number, so the name is derived from the key.
func certify(key *ecdsa.PrivateKey) (tls.Certificate, pin) {
	public, err := x509.MarshalPKIXPublicKey(key.Public())
	if err != nil {
		panic("unreachable: a P-256 key can be encoded: " + err.Error())
	}
	template := &x509.Certificate{
		Subject:      pkix.Name{Organization: []string{"raftbank"}, CommonName: pin(sha256.Sum256(public)).serverName()},
		SerialNumber: big.NewInt(1), NotBefore: time.Unix(0, 0),
		NotAfter: time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // never (RFC 5280, 4.1.2.5)
		DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	// Without a source of randomness the signature is deterministic (RFC 6979), so every process
	// with this key presents the same certificate, and callers can keep it in a trust store.
	der, err := x509.CreateCertificate(nil, template, template, key.Public(), key)
	if err != nil {
		panic("unreachable: the certificate's content is fixed: " + err.Error())
	}
	leaf, err := x509.ParseCertificate(der)
	if err != nil {
		panic("unreachable: it was made above: " + err.Error())
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf}, pinOf(leaf)
}

func pinOf(c *x509.Certificate) pin { return sha256.Sum256(c.RawSubjectPublicKeyInfo) }

// ServerTLS returns the TLS configuration for accepting connections. It presents the key that the
// client selects by server name, or else the first key.
func (a *Authority) ServerTLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true, DynamicRecordSizingDisabled: true,
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			return cmp.Or(a.CertificateNamed(hello.ServerName), &a.secret[0].certificate), nil
		},
	}
}

// CertificateNamed returns the certificate that ClientTLS asks for with a server name, or nil if
// the name belongs to no key of this bank.
func (a *Authority) CertificateNamed(serverName string) *tls.Certificate {
	for i := range a.Keys {
		if pin(a.Keys[i].Servers).serverName() == serverName {
			return &a.secret[i].certificate
		}
	}
	return nil
}

// Pin returns the pin of the key that ServerTLS presents by default, in the format of curl
// --pinnedpubkey.
func (a *Authority) Pin() string { return "sha256//" + pin(a.Keys[0].Servers).String() }

// PeerTLS returns the TLS configuration with which a server dials other servers. It accepts any key
// in the key file.
func (a *Authority) PeerTLS() *tls.Config {
	var pins []pin
	for i := range a.Keys {
		pins = append(pins, a.Keys[i].Servers)
	}
	return clientTLS(pins...)
}

// ClientTLS returns the TLS configuration with which a client dials the servers of its token's
// bank. A handshake with any other server fails with ErrUnknownServer, before the token is sent.
//
// Errors: ErrMalformed, ErrTooLarge.
func ClientTLS(token string) (*tls.Config, error) {
	c, err := parseClaims(token)
	if err != nil {
		return nil, err
	}
	var p pin
	b, err := base64.StdEncoding.Strict().DecodeString(c.Servers)
	if err != nil || copy(p[:], b) != len(p) || len(b) != len(p) {
		return nil, fmt.Errorf("%w: it does not contain a valid fingerprint of the servers' key", ErrMalformed)
	}
	return clientTLS(p), nil
}

func clientTLS(pins ...pin) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, DynamicRecordSizingDisabled: true, ServerName: pins[0].serverName(),
		InsecureSkipVerify: true, // the pin replaces the checks of host name and certificate chain
		VerifyConnection: func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 || !slices.Contains(pins, pinOf(s.PeerCertificates[0])) {
				return ErrUnknownServer
			}
			return nil
		},
	}
}
