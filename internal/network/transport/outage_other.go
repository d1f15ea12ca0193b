//go:build !linux

package transport

import (
	"errors"
	"net"
	"time"
)

// unacknowledged is implemented only on Linux. Elsewhere, keep-alive probes end an idle connection,
// and one with data in flight waits for the system's retransmissions.
func unacknowledged(*net.TCPConn) (time.Duration, error) { return 0, errors.ErrUnsupported }
