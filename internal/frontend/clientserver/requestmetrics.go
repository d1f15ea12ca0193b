package clientserver

import (
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"raftbank/client"
	"raftbank/internal/frontend/tally"
)

// requestMetrics counts a client server's transfers and HTTP requests.
type requestMetrics struct {
	results, throttled *prometheus.CounterVec
	latency, responses *prometheus.HistogramVec
}

func newRequestMetrics(registry prometheus.Registerer, isReady func() error) *requestMetrics {
	m := &requestMetrics{
		results: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "raftbank_transfers_total",
			Help: "Transfers by kind, outcome and reason of an abort.",
		}, []string{"kind", "outcome", "reason"}),
		latency: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "raftbank_transfer_seconds",
			Help:    "Latency of answered transfers, from the client's request to the response.",
			Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16),
		}, []string{"kind"}),
		throttled: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "raftbank_client_throttled_total",
			Help: "HTTP requests that were delayed or refused because a quota, or their token's share of it, was used up.",
		}, []string{"quota"}),
		responses: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name:    "raftbank_client_response_seconds",
			Help:    "HTTP responses, and the time until each had ended. Status 499 is a failure after the caller had hung up.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 14),
		}, []string{"route", "status"}),
	}
	ready := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "raftbank_client_ready",
		Help: "1 if the client server can use the bank. If 0, /readyz gives the reason.",
	}, func() float64 {
		if isReady() != nil {
			return 0
		}
		return 1
	})
	registry.MustRegister(m.results, m.latency, m.throttled, m.responses, ready)
	return m
}

// observe counts the result of a transfer.
func (m *requestMetrics) observe(r client.Result) {
	kind, reason := tally.KindRefused, ""
	if r.Kind != "" {
		kind = string(r.Kind)
	}
	if r.Outcome == client.Aborted {
		reason = string(r.Reason)
	}
	m.results.WithLabelValues(kind, string(r.Outcome), reason).Inc()
	if r.Kind != "" && (r.Outcome == client.Committed || r.Outcome == client.Aborted) {
		m.latency.WithLabelValues(kind).Observe(r.Latency.Seconds())
	}
}

func (m *requestMetrics) responded(route string, status int, took time.Duration) {
	m.responses.WithLabelValues(route, strconv.Itoa(status)).Observe(took.Seconds())
}
