package raftbanktest

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/frontend/tempbank"
	"raftbank/internal/opsclient"
	"raftbank/internal/support/buildinfo"
)

// deadline replaces the client's default, so that a busy machine does not look like an outage.
const deadline = 30 * time.Second

// New starts an empty bank of two clusters, and returns once payments work. It returns a client of
// the bank and the address of its HTTP API, such as "http://127.0.0.1:41327".
//
// The client is closed and the bank is discarded when the test ends. If the test has failed, the
// servers' warnings are added to its log. New fails the test if the bank cannot start.
func New(t testing.TB) (bank *client.Client, url string) {
	t.Helper()
	return NewWith(t, Options{})
}

// Options describe a bank. The zero value describes the bank of [New].
type Options struct {
	// Decimals gives the decimal places, 0 to 18, of custom currencies and of those that the bank
	// counts differently from ISO 4217, like "raftbank start --decimals".
	Decimals map[client.Currency]int
}

// NewWith is [New] with options. It fails the test if they are invalid.
func NewWith(t testing.TB, o Options) (bank *client.Client, url string) {
	t.Helper()
	digits := map[string]int{}
	for code, n := range o.Decimals {
		digits[string(code)] = n
	}
	decimals, err := shard.ParseNamedDigits(digits)
	if err != nil {
		t.Fatalf("raftbanktest: Options.Decimals: %v", err)
	}
	var log strings.Builder // its handler serializes the writes
	servers, err := tempbank.Start(context.Background(), tempbank.Options{
		Clusters: 2, Empty: true, Decimals: decimals,
		Logger: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	if err != nil {
		t.Fatalf("raftbanktest: %v\n%s", err, &log)
	}
	t.Cleanup(func() {
		if err := servers.Close(); err != nil {
			t.Errorf("raftbanktest: %v", err)
		}
		if t.Failed() && log.Len() > 0 {
			t.Logf("raftbanktest: the servers logged:\n%s", &log)
		}
	})
	// The HTTP API has a client of its own, which keeps working if the test closes the other.
	return open(t, servers), serve(t, open(t, servers))
}

// open returns a client that is closed when the test ends.
func open(t testing.TB, servers *tempbank.Bank) *client.Client {
	t.Helper()
	c, err := servers.Open(client.Options{Deadline: deadline})
	if err != nil {
		t.Fatalf("raftbanktest: %v", err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// serve serves the HTTP API until the test ends, and returns its address.
func serve(t testing.TB, c *client.Client) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatalf("raftbanktest: %v", err)
	}
	server := httpapi.New(httpapi.Options{Bank: opsclient.Wrap(c), Version: buildinfo.Version(), Listen: l.Addr()}).Server(nil)
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(l) // ends with ErrServerClosed
	}()
	t.Cleanup(func() {
		server.Shutdown(context.Background())
		<-done
	})
	return "http://" + l.Addr().String()
}
