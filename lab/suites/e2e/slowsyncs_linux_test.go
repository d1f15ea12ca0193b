//go:build e2e

package e2e

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// A slowDisk delays the syncs of real processes. It intercepts their system calls with seccomp, which
// needs Linux 5.19 and no privileges. The syncs succeed, but sync nothing.
type slowDisk struct {
	syncTime  atomic.Int64 // a time.Duration
	slowSyncs atomic.Int64 // how many syncs have been delayed
}

// These are the kernel's seccomp_notif and seccomp_notif_resp, of which only the id matters here.
type (
	seccompCall struct {
		id uint64
		_  [72]byte
	}
	seccompSuccess struct {
		id uint64
		_  [16]byte
	}
)

// use calls start, and puts the processes that it starts on this disk.
func (d *slowDisk) use(start func() error) error {
	done := make(chan error)
	go func() {
		// The filter belongs to this thread and its children. A thread that stays locked is not reused.
		runtime.LockOSThread()
		listener, err := interceptSyncs()
		if err != nil {
			done <- fmt.Errorf("intercept syncs: %w", err)
			return
		}
		go d.serve(listener)
		done <- start()
	}()
	return <-done
}

func interceptSyncs() (listener int, err error) {
	const isEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	rules := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the call
		{Code: isEqual, K: unix.SYS_FSYNC, Jt: 2},
		{Code: isEqual, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return 0, err
	}
	// With the second flag, a signal does not restart a sync that is waiting.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
	filter := unix.SockFprog{Len: uint16(len(rules)), Filter: &rules[0]}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&filter)))
	if errno != 0 {
		return 0, errno
	}
	return int(fd), nil
}

// serve answers syncs until the processes have exited. The listener stays open for late answers.
func (d *slowDisk) serve(listener int) {
	for {
		poll := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}
		_, _ = unix.Poll(poll, -1) // an interrupted poll reports no event
		if poll[0].Revents&unix.POLLHUP != 0 {
			return
		}
		var call seccompCall
		if poll[0].Revents&unix.POLLIN == 0 || !ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&call)) {
			continue
		}
		delay := time.Duration(d.syncTime.Load())
		time.AfterFunc(delay, func() {
			if delay > 0 {
				d.slowSyncs.Add(1)
			}
			// This fails if the caller has been killed.
			ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&seccompSuccess{id: call.id}))
		})
	}
}

// ioctl reports whether the request has succeeded.
func ioctl(fd int, request uintptr, argument unsafe.Pointer) bool {
	for {
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), request, uintptr(argument))
		if errno != unix.EINTR {
			return errno == 0
		}
	}
}
