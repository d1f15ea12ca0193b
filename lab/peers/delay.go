package main

import (
	"bytes"
	"net"
	"syscall"
	"time"
)

// delayedLink forwards the connections of a listener to a server, as a long network link does: all
// bytes arrive later, and none waits for the delay of earlier ones.
type delayedLink struct {
	server string
	oneWay time.Duration
}

// serve returns when the listener is closed. A connection ends when either side closes it.
func (l delayedLink) serve(listener net.Listener) {
	for {
		caller, err := listener.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial("tcp", l.server)
		if err != nil {
			_ = caller.Close() // the server is down
			continue
		}
		go l.forward(caller, server)
		go l.forward(server, caller)
	}
}

func (l delayedLink) forward(from, to net.Conn) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	chunks := make(chan chunk, 1024)
	go func() {
		defer close(chunks)
		buffer := make([]byte, 64<<10)
		for {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			chunks <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(l.oneWay)}
		}
	}()
	for c := range chunks {
		sleepUntil(c.due)
		_, _ = to.Write(c.data) // after a failure, the other direction closes from
	}
	_ = to.Close()
}

// sleepUntil is more precise than Go's timers, which round up to a millisecond in an idle process.
// Only the end of the wait is a system call, because dozens of long ones starve the other goroutines.
func sleepUntil(due time.Time) {
	time.Sleep(time.Until(due) - time.Millisecond)
	for left := time.Until(due); left > 0; left = time.Until(due) {
		wait := syscall.NsecToTimespec(left.Nanoseconds())
		_ = syscall.Nanosleep(&wait, nil) // a signal may end it early
	}
}
