package runcmd

import (
	"fmt"
	"net"
	"strconv"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/service"
)

const startMetricsUsage = "serve /metrics, /livez and /readyz over plain HTTP, without a token: the client server's on `ADDR`, " +
	"and those of server N on its port + N; give HOST:PORT, or only HOST to use --port + 100 (default: off)"

// metricsPorts are where the processes of start serve their metrics. Each has a port of its own, so
// that Prometheus notices a server that is down.
type metricsPorts struct {
	host  string
	first int // the client server's port
}

// parseMetricsPorts reads start's --metrics. It returns nil if the flag is empty. Errors are usage
// errors.
func parseMetricsPorts(flag string, httpPort int, t *shard.Topology) (*metricsPorts, error) {
	if flag == "" {
		return nil, nil
	}
	host, port, _ := net.SplitHostPort(service.MetricsAddr(flag, httpPort))
	first, _ := strconv.Atoi(port)
	if highest := maxPort - int(t.LastServer()); first < 1 || first > highest {
		return nil, exit.Usagef("--metrics %s: the port must be between 1 and %d", flag, highest).Hint(metricsHint)
	}
	return &metricsPorts{host: host, first: first}, nil
}

const metricsHint = "give another address with --metrics HOST:PORT; server N uses PORT + N"

// addr returns the address of a server's metrics, or those of the client server for 0.
func (m *metricsPorts) addr(server shard.ServerID) string {
	return net.JoinHostPort(m.host, strconv.Itoa(m.first+int(server)))
}

// serverFlags returns the flags that make a server serve its metrics. m may be nil.
func (m *metricsPorts) serverFlags(server shard.ServerID) []string {
	if m == nil {
		return nil
	}
	return []string{"--metrics=" + m.addr(server)}
}

// listen opens the ports of the client server and of the servers, to check that they are free. The
// caller closes the listeners, also after an error. m may be nil.
func (m *metricsPorts) listen(servers []shard.ServerID) (held []net.Listener, err error) {
	if m == nil {
		return nil, nil
	}
	for _, server := range append([]shard.ServerID{0}, servers...) {
		l, err := net.Listen("tcp", m.addr(server))
		if err != nil {
			return held, exit.Usagef("cannot serve metrics: %v", err).Hint(metricsHint)
		}
		held = append(held, l)
	}
	return held, nil
}

// String describes the addresses for the user.
func (m *metricsPorts) String() string {
	return fmt.Sprintf("http://%s/metrics, and for server N on port %d + N", m.addr(0), m.first)
}
