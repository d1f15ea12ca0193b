package daemon

import (
	"maps"
	"runtime"
	"slices"

	"raftbank/internal/serverapi"
)

// describe completes a status with what the replica does not know, such as the state of the
// network, the disk and the process. It runs on the loop's goroutine.
func (n *node) describe(s *serverapi.ServerStatus) {
	n.explainWaiting(s.Split)
	n.describeLinks(s)
	s.Label = n.o.Topology.Label
	s.Storage = n.server.Storage()
	s.PossibleLossSinceNs = n.loss.since()
	if n.o.ConfigError != nil {
		s.ConfigError = n.o.ConfigError()
	}
	s.OldestPreparedMs = n.server.Replica().OldestPreparedMs()
	s.DiskBytes, s.OldClients = n.diskBytes, n.net.LegacyClients()
	s.OutdatedClients = n.outdatedClients()
	m, w := s.Counters, n.server.Log().Written()
	n.addNetworkCounters(m)
	maps.Copy(m, n.server.Store().Metrics())
	m["log_bytes"], m["log_syncs"] = w.Bytes, w.Syncs
	m["goroutines"], m["search_rows"] = uint64(runtime.NumGoroutine()), n.search.index.Indexed()
	addProcessCounters(m)
}

// maxOutdatedClients bounds the list in a status.
const maxOutdatedClients = 100

func (n *node) outdatedClients() (all []serverapi.OutdatedClient) {
	n.net.OutdatedClients(func(token, host string) {
		all = append(all, serverapi.OutdatedClient{Token: token, Host: host})
	})
	slices.SortFunc(all, serverapi.OutdatedClient.Compare)
	all = slices.Compact(all)
	return all[:min(len(all), maxOutdatedClients)]
}

func (n *node) addNetworkCounters(m map[string]uint64) {
	m["clients_dropped"], m["clients_displaced"] = n.net.Dropped(), n.net.Displaced()
	m["old_client_connections"] = n.net.LegacyHellos()
}
