package clientserver

import (
	"github.com/prometheus/client_golang/prometheus"

	"raftbank/internal/core/shard"
)

// clusterMetrics exports a client server's view of each cluster's health.
type clusterMetrics struct {
	down, unreachedLeader *prometheus.GaugeVec
}

func newClusterMetrics(registry prometheus.Registerer, t *shard.Topology) clusterMetrics {
	m := clusterMetrics{
		down: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "raftbank_client_cluster_down",
			Help: "1 if the client server gets no answer from a leader of the cluster. It probes an idle cluster once a second.",
		}, []string{"shard"}),
		unreachedLeader: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "raftbank_client_unreached_leader",
			Help: "The number of the cluster's leader if the client server reaches only its followers, otherwise 0.",
		}, []string{"shard"}),
	}
	registry.MustRegister(m.down, m.unreachedLeader)
	for i := range t.Clusters {
		m.set(t.Clusters[i].Shard, false, 0)
	}
	return m
}

// set is a clienthook.Hook.Health.
func (m clusterMetrics) set(s shard.ID, down bool, unreachedLeader shard.ServerID) {
	value := 0.0
	if down {
		value = 1
	}
	m.down.WithLabelValues(s.String()).Set(value)
	m.unreachedLeader.WithLabelValues(s.String()).Set(float64(unreachedLeader))
}
