package httpapi

import (
	"net"
	"net/http"
	"testing"
)

func TestConnectionsFitTheOpenFileLimit(t *testing.T) {
	for files, want := range map[uint64]int{0: 4096, 1 << 20: 4096, 4096: 3584, 1024: 512, 256: 128} {
		c := newConnTracker()
		c.limit = connLimit(files)
		for range maxConns + 1 {
			conn, _ := net.Pipe()
			c.state(conn, http.StateNew)
		}
		if len(c.all) != want {
			t.Errorf("with %d open files allowed, %d connections stay open, want %d", files, len(c.all), want)
		}
	}
}
