package daemon

import "fmt"

// MetricsConnections bounds the open connections of a metrics port.
const MetricsConnections = 32

const (
	// reservedFiles is the number of file descriptors that clients cannot use: 480 for the log, the
	// history, the indexes, links to peers and handshakes, and the rest for the metrics port.
	reservedFiles = 480 + MetricsConnections
	// A server allows maxClients client connections if the limit on open files permits. It refuses
	// to start if it cannot allow minClients.
	maxClients, minClients = 1024, 32
)

// clientLimit returns how many clients may connect, given the limit on open files (0 if unknown).
// It returns a warning if that is fewer than maxClients. If it is fewer than minClients it returns
// an error, rather than let the server run out of descriptors and exit later.
func clientLimit(limit uint64) (places int, warning string, err error) {
	const advice = "raise the limit, for example with ulimit -n 4096, or with LimitNOFILE=4096 in the systemd unit"
	switch {
	case limit == 0 || limit >= reservedFiles+maxClients:
		return maxClients, "", nil
	case limit < reservedFiles+minClients:
		return 0, "", fmt.Errorf("the open file limit is %d, but a server needs at least %d: %s", limit, reservedFiles+minClients, advice)
	}
	places = int(limit) - reservedFiles
	return places, fmt.Sprintf("the open file limit is %d, so only %d clients can connect instead of %d: %s",
		limit, places, maxClients, advice), nil
}
