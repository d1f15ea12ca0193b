package service

import (
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"raftbank/internal/server/daemon"
)

func TestMetricsPortLimitsConnections(t *testing.T) {
	url, stop, err := ServeMetrics("127.0.0.1:0", NewRegistry(), func() error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	addr := strings.TrimSuffix(strings.TrimPrefix(url, "http://"), "/metrics")
	// Without a limit, silent connections are closed only by the header timeout of 5 s.
	deadline := time.Now().Add(4 * time.Second)
	var conns []net.Conn
	for range 2 * daemon.MetricsConnections {
		c, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		conns = append(conns, c)
	}
	response, err := http.Get(url)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("scrape at the limit: %v, %v; want status 200", response, err)
	}
	response.Body.Close()
	// The scrape was accepted last, so the older connections are closed by now.
	for i, c := range conns[:daemon.MetricsConnections+1] {
		_ = c.SetReadDeadline(deadline)
		if _, err := c.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Fatalf("connection %d is still open: %v", i, err)
		}
	}
}
