//go:build unix

package app

import (
	"os"

	"golang.org/x/sys/unix"
)

// IsClosedPipe reports whether a stream is a pipe whose reader has exited.
func IsClosedPipe(stream any) bool {
	f, ok := stream.(*os.File)
	if !ok {
		return false
	}
	fds := []unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLOUT}}
	_, err := unix.Poll(fds, 0)
	return err == nil && fds[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
}
