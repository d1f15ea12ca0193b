package daemon

import "fmt"

// MetricsConnections is how many connections a metrics port keeps open at most.
const MetricsConnections = 32

const (
	// ownFiles are for everything but clients: 480 for log, history and indexes, links of peers and
	// handshakes, and the rest for the metrics port.
	ownFiles = 480 + MetricsConnections
	// mostClients is how many places clients have if the limit of open files allows it, leastClients what a server does not start without.
	mostClients, leastClients = 1024, 32
)

// clientPlaces returns how many clients may be connected under a limit of open files; 0: no limit is known. warning, if not "", says
// that the limit is low. Error: a server could run out of files, and would end in the midst of its work.
func clientPlaces(limit uint64) (places int, warning string, err error) {
	const advice = "raise the limit, for example with ulimit -n 4096, or with LimitNOFILE=4096 in the systemd unit"
	switch {
	case limit == 0 || limit >= ownFiles+mostClients:
		return mostClients, "", nil
	case limit < ownFiles+leastClients:
		return 0, "", fmt.Errorf("the open file limit is %d, but a server needs at least %d: %s", limit, ownFiles+leastClients, advice)
	}
	places = int(limit) - ownFiles
	return places, fmt.Sprintf("the open file limit is %d, so only %d clients can connect instead of %d: %s",
		limit, places, mostClients, advice), nil
}
