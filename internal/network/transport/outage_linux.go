package transport

import (
	"errors"
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// unacknowledged returns how long the remote host has been silent, if the last segment or probe
// sent to it is unanswered. Otherwise it returns 0.
func unacknowledged(tcp *net.TCPConn) (time.Duration, error) {
	raw, err := tcp.SyscallConn()
	if err != nil {
		return 0, err
	}
	var info *unix.TCPInfo
	closed := raw.Control(func(fd uintptr) { info, err = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO) })
	if err := errors.Join(closed, err); err != nil {
		return 0, err
	}
	silenceMs := min(info.Last_ack_recv, info.Last_data_recv)
	// A host that is short of buffers answers a segment without acknowledging its data. That host
	// is reachable, so a segment counts as unanswered only if nothing has arrived since it was
	// sent.
	if info.Probes == 0 && (info.Unacked == 0 || info.Last_data_sent >= silenceMs) {
		return 0, nil
	}
	return time.Duration(silenceMs) * time.Millisecond, nil
}
