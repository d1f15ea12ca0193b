package service

import (
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"raftbank/internal/support/buildinfo"
)

const (
	// MetricsOffset is added to the process's port if --metrics gives only a host.
	MetricsOffset = 100
	// MetricsUsage describes the flag --metrics.
	MetricsUsage = "serve /metrics, /livez and /readyz on `ADDR` over plain HTTP, without a token; give HOST:PORT, or only HOST to use this process's port + 100 (default: off)"
)

// NewRegistry returns a registry with the build, Go runtime and process metrics.
func NewRegistry() *prometheus.Registry {
	r := prometheus.NewRegistry()
	build := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "raftbank_build_info", Help: "Version of this program, as a label."}, []string{"version"})
	build.WithLabelValues(buildinfo.Version()).Set(1)
	r.MustRegister(build, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return r
}

// MetricsOf returns the handler of /metrics.
func MetricsOf(r *prometheus.Registry) http.Handler {
	return promhttp.HandlerFor(r, promhttp.HandlerOpts{MaxRequestsInFlight: 8})
}

// MetricsAddr returns the address for --metrics. If addr has no port, it uses port + MetricsOffset.
func MetricsAddr(addr string, port int) string {
	if _, _, err := net.SplitHostPort(addr); err == nil {
		return addr
	}
	return net.JoinHostPort(strings.Trim(addr, "[]"), strconv.Itoa(port+MetricsOffset))
}

// ServeMetrics serves /metrics, /livez and /readyz on addr until stop is called. /readyz fails
// while ready returns an error.
func ServeMetrics(addr string, r *prometheus.Registry, ready func() error) (url string, stop func(), err error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		failure := usageErrorf("--metrics %s: %v", addr, err)
		failure.Hint = "give another address: --metrics HOST:PORT"
		return "", nil, failure
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", MetricsOf(r))
	mux.HandleFunc("GET /livez", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok\n") })
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if err := ready(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		_, _ = io.WriteString(w, "ok\n")
	})
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 16 << 10,
		ConnState: new(metricsLimit).track}
	go func() { _ = server.Serve(l) }() // ends with ErrServerClosed
	return "http://" + l.Addr().String() + "/metrics", func() { _ = server.Close() }, nil
}
