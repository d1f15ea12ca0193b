//go:build clients

package clients

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftbank/internal/core/txn"
	"raftbank/internal/network/keys"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

// front is what an SDK connects to: the proxy with a certificate, or a real client server.
type front struct {
	tls       *tls.Config // of the proxy
	untrusted bool        // the proxy must not receive a byte
	url       string      // of a client server
}

type frontName int

const (
	proxyWithBankKey frontName = iota
	proxyWithOtherBankKey
	proxyWithCopiedCertificate // the bank's certificate without its private key
	proxyWithAppendedCertificate
	proxyWithCA
	proxyWithCAAndStrictNames
	proxyWithOtherCA
	proxyWithWrongHost
	proxyWithExpiredCertificate
	routerWithStrictNames // passes only the URL's name to the bank
	routerWithDefault
	serverWithBankKey
	serverWithRotatedKey
	serverWithCA
	serverWithCAAndBankKey
	closedPort
)

// startFronts returns all fronts of a bank, and the file of the authority that callers may trust.
func startFronts(t *testing.T, b bank) (fronts map[frontName]*front, caFile string) {
	ring, err := datadir.KeyFile(vfs.Default, filepath.Join(b.Dir, "bank.key"), "")
	check(t, err)
	bankTLS := keys.New(ring).ServerTLS()
	genuine, err := bankTLS.GetCertificate(&tls.ClientHelloInfo{})
	check(t, err)

	// As after the second step of a rotation: the new key is the default, and the token has the old.
	newKey := txn.Key{ID: ring.Keys[0].ID + 1, Secret: [32]byte{1}}
	ring.Keys = slices.Insert(ring.Keys, 0, newKey)
	rotated := writeFile(t, "rotated.key", nil)
	check(t, datadir.ReplaceKeyFile(vfs.Default, rotated, ring))

	tomorrow := time.Now().Add(24 * time.Hour)
	ca := issue(t, nil, tomorrow, "ca.test")
	own := issue(t, ca, tomorrow, "localhost")
	foreign := issue(t, issue(t, nil, tomorrow, "other-ca.test"), tomorrow, "localhost")
	ownKey, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	check(t, err)
	certFlag := "--tls-cert=" + writePEM(t, "CERTIFICATE", own.Leaf.Raw)
	keyFlag := "--tls-key=" + writePEM(t, "PRIVATE KEY", ownKey)
	return map[frontName]*front{
		proxyWithBankKey:             {tls: bankTLS},
		proxyWithOtherBankKey:        {tls: keys.New(&txn.KeyRing{Keys: []txn.Key{newKey}}).ServerTLS(), untrusted: true},
		proxyWithCopiedCertificate:   untrusted(&tls.Certificate{Certificate: genuine.Certificate, PrivateKey: foreign.PrivateKey}),
		proxyWithAppendedCertificate: untrusted(&tls.Certificate{Certificate: [][]byte{foreign.Leaf.Raw, genuine.Leaf.Raw}, PrivateKey: foreign.PrivateKey}),
		proxyWithCA:                  {tls: &tls.Config{Certificates: []tls.Certificate{*own}, MaxVersion: tls.VersionTLS12}},
		proxyWithCAAndStrictNames:    byName(own, nil),
		routerWithStrictNames:        byName(genuine, nil),
		routerWithDefault:            byName(genuine, foreign),
		proxyWithOtherCA:             untrusted(foreign),
		// The pin's server name must not take the place of the URL's host.
		proxyWithWrongHost:          untrusted(issue(t, ca, tomorrow, genuine.Leaf.Subject.CommonName)),
		proxyWithExpiredCertificate: untrusted(issue(t, ca, time.Now().Add(-time.Hour), "localhost")),
		serverWithBankKey:           startClientServer(t, b),
		serverWithRotatedKey:        startClientServer(t, b, "--key-file", rotated),
		serverWithCA:                startClientServer(t, b, certFlag, keyFlag, "--key-file", filepath.Join(t.TempDir(), "absent")),
		serverWithCAAndBankKey:      startClientServer(t, b, certFlag, keyFlag),
		closedPort:                  {url: "https://127.0.0.1:" + freePort(t)},
	}, writePEM(t, "CERTIFICATE", ca.Leaf.Raw)
}

// byName has one certificate for localhost. Other names get the fallback, or an error if it is nil.
func byName(localhost, fallback *tls.Certificate) *front {
	choose := func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		if hello.ServerName == "localhost" {
			return localhost, nil
		}
		if fallback == nil {
			return nil, errors.New("unknown server name")
		}
		return fallback, nil
	}
	return &front{tls: &tls.Config{GetCertificate: choose}}
}

func untrusted(c *tls.Certificate) *front {
	return &front{tls: &tls.Config{Certificates: []tls.Certificate{*c}}, untrusted: true}
}

func startClientServer(t *testing.T, b bank, flags ...string) *front {
	port := freePort(t)
	args := append([]string{"client", "--serve", "--config", b.Config, "--port", port}, flags...)
	server, err := process.Start(b.Program, filepath.Join(b.Dir, port+".log"), []string{"RAFTBANK_TOKEN=" + b.token}, args...)
	check(t, err)
	t.Cleanup(server.Kill)
	_, err = process.Await(bound, "the client server listens", func() (bool, string) {
		if !server.Running() {
			t.Fatal(server.Log())
		}
		return strings.Contains(server.Log(), "The port uses TLS"), server.Log()
	})
	check(t, err)
	return &front{url: "https://localhost:" + port}
}

// issue returns a certificate for a host, or that of a new authority if ca is nil.
func issue(t *testing.T, ca *tls.Certificate, until time.Time, name string) *tls.Certificate {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: name},
		DNSNames:              []string{name},
		NotBefore:             until.Add(-48 * time.Hour),
		NotAfter:              until,
		BasicConstraintsValid: true,
	}
	if ca == nil {
		template.IsCA = true
		template.KeyUsage = x509.KeyUsageCertSign
		ca = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	der, err := x509.CreateCertificate(rand.Reader, template, ca.Leaf, key.Public(), ca.PrivateKey)
	check(t, err)
	leaf, err := x509.ParseCertificate(der)
	check(t, err)
	return &tls.Certificate{Certificate: [][]byte{der}, Leaf: leaf, PrivateKey: key}
}

func writePEM(t *testing.T, kind string, der []byte) string {
	return writeFile(t, "file.pem", pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

// writeFile returns the path of a new temporary file.
func writeFile(t *testing.T, name string, content []byte) string {
	path := filepath.Join(t.TempDir(), name)
	check(t, os.WriteFile(path, content, 0o600))
	return path
}

func freePort(t *testing.T) string {
	ports, err := freeport.Take(1)
	check(t, err)
	return fmt.Sprint(ports[0])
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
