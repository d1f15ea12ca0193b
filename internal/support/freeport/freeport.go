package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"sync"
	"syscall"
	"time"
)

// Ports are chosen below the kernel's ephemeral range (32768 to 60999 by default on Linux), so that
// no outgoing connection takes one before its server listens or while it restarts.
const first, end = 12000, 32000

// reservedFor outlasts any test, which may leave a port unused while it restarts a server.
const reservedFor = time.Hour

// Take returns n different TCP ports of the loopback address that are not in use. No other call
// returns them for an hour, or until this process exits.
// It fails if it cannot find enough, or if n is more than half of its range.
func Take(n int) ([]int, error) {
	var ports []int
	var err error
	for tries := 0; len(ports) < n; tries++ {
		if n > (end-first)/2 || tries > 1000+10*n {
			return nil, errors.Join(fmt.Errorf("no %d free ports between %d and %d", n, first, end-1), err)
		}
		port := first + rand.IntN(end-first)
		if err = reserve(fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			ports = append(ports, port)
		}
	}
	return ports, nil
}

// TakeRange is like Take, but for n consecutive ports. It returns the lowest.
func TakeRange(n int) (int, error) {
	var err error
	for range 1000 {
		lowest := first + rand.IntN(end-first-n)
		err = nil
		for port := lowest; port < lowest+n && err == nil; port++ {
			err = reserve(fmt.Sprintf("127.0.0.1:%d", port))
		}
		if err == nil {
			return lowest, nil
		}
	}
	return 0, fmt.Errorf("no %d consecutive free ports between %d and %d: %w", n, first, end-1, err)
}

// reserve binds the UDP port of the same number, which serves as a lock between processes and leaves
// the TCP port to the caller.
func reserve(address string) error {
	lock, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	if err := probe(address); err != nil {
		return errors.Join(err, lock.Close())
	}
	time.AfterFunc(reservedFor, func() { _ = lock.Close() })
	return nil
}

// probe reports whether the address can be listened on.
func probe(address string) error {
	// A child that is forked meanwhile would keep the listener open until it calls exec. On some other
	// systems, package net takes this lock itself.
	if runtime.GOOS == "linux" {
		awaitPidfdCheck()
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	return l.Close()
}

// awaitPidfdCheck makes package os test for pidfd support now. It does so once, by forking without
// syscall.ForkLock, when the first process is started or looked up.
var awaitPidfdCheck = sync.OnceFunc(func() {
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Release()
	}
})
