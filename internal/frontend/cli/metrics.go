package cli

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

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/support/buildinfo"
)

const (
	// metricsOffset is added to the process's port if --metrics gives only a host.
	metricsOffset = 100
	metricsUsage  = "serve /metrics, /livez and /readyz on `ADDR` over plain HTTP, without a token; give HOST:PORT, or only HOST to use this process's port + 100 (default: off)"
)

// newRegistry returns a registry with the build, Go runtime and process metrics.
func newRegistry() *prometheus.Registry {
	r := prometheus.NewRegistry()
	build := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "raftbank_build_info", Help: "Version of this program, as a label."}, []string{"version"})
	build.WithLabelValues(buildinfo.Version()).Set(1)
	r.MustRegister(build, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return r
}

func metricsOf(r *prometheus.Registry) http.Handler {
	return promhttp.HandlerFor(r, promhttp.HandlerOpts{MaxRequestsInFlight: 8})
}

// metricsAddr returns the address for --metrics. If addr has no port, it uses port + metricsOffset.
func metricsAddr(addr string, port int) string {
	if _, _, err := net.SplitHostPort(addr); err == nil {
		return addr
	}
	return net.JoinHostPort(strings.Trim(addr, "[]"), strconv.Itoa(port+metricsOffset))
}

// serveMetrics serves /metrics, /livez and /readyz on addr until stop is called. /readyz fails
// while ready returns an error.
func serveMetrics(addr string, r *prometheus.Registry, ready func() error) (url string, stop func(), err error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return "", nil, exit.Usagef("--metrics %s: %v", addr, err).Hint("give another address: --metrics HOST:PORT")
	}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", metricsOf(r))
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
