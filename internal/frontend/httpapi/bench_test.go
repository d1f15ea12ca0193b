package httpapi

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"testing"

	"raftbank/client"
)

// BenchmarkTransfer measures the HTTP overhead of one transfer on one connection, with a bank that
// does no work.
func BenchmarkTransfer(b *testing.B) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	server := newAPI(instantBank{}).Server(nil)
	go func() { _ = server.Serve(l) }()
	defer server.Shutdown(b.Context())
	c, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		b.Fatal(err)
	}
	r := fmt.Appendf(nil, "PUT /v1/transfers/%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", idA, len(five), five)
	answer := make([]byte, 4096)
	b.ReportAllocs()
	for b.Loop() {
		if _, err := c.Write(r); err != nil {
			b.Fatal(err)
		}
		if _, err := c.Read(answer); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkBatch measures the HTTP overhead per line of a full batch.
func BenchmarkBatch(b *testing.B) {
	api := newAPI(instantBank{})
	var text bytes.Buffer
	for range maxLines {
		fmt.Fprintf(&text, `{"id":"%s",%s`+"\n", client.NewID(), five[1:])
	}
	b.ReportAllocs()
	for b.Loop() {
		api.ServeHTTP(discardResponse{}, request(http.MethodPost, "/v1/batches", text.String()))
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*maxLines), "ns/line")
}
