package main

import (
	"io"
	"net"
)

// A relay connects sockets to a server in a bubble. A goroutine of the bubble that waited for a socket
// would stop the clock permanently. So goroutines outside the bubble read the sockets, and hand their
// input to one goroutine inside it as tasks. The clock can advance only during a task.
//
// A relay is also the server's net.Listener.
type relay struct {
	net.Listener

	tasks chan func() // made outside the bubble, like done
	done  chan struct{}

	// The other fields belong to the bubble.
	accepted      chan net.Conn
	receivedBytes uint64
}

// newRelay must be called outside the bubble.
func newRelay(l net.Listener) *relay {
	r := &relay{Listener: l, tasks: make(chan func()), done: make(chan struct{})}
	go func() {
		for {
			socket, err := l.Accept()
			if err != nil {
				return
			}
			go r.forward(socket)
		}
	}()
	return r
}

// do runs a task in the bubble and waits for it.
func (r *relay) do(task func()) {
	r.tasks <- task
	<-r.done
}

// runTask waits for one task and runs it. It must be called in the bubble.
func (r *relay) runTask() {
	task := <-r.tasks
	task()
	r.done <- struct{}{}
}

func (r *relay) forward(socket net.Conn) {
	var pipe net.Conn
	r.do(func() {
		var serverEnd net.Conn
		pipe, serverEnd = net.Pipe()
		r.accepted <- serverEnd
		go func() {
			_, _ = io.Copy(socket, pipe) // the client reports a broken connection
			_ = socket.Close()
		}()
	})
	buffer := make([]byte, 1<<20)
	var n int
	deliver := func() {
		r.receivedBytes += uint64(n)
		_, _ = pipe.Write(buffer[:n]) // after an error, the goroutine above closes the socket
	}
	for {
		var err error
		if n, err = socket.Read(buffer); err != nil {
			r.do(func() { _ = pipe.Close() })
			return
		}
		r.do(deliver)
	}
}

// Accept implements net.Listener.
func (r *relay) Accept() (net.Conn, error) { return <-r.accepted, nil }
