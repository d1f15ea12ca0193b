package main

import (
	"context"
	"io"
	"net"
	"slices"
)

// A relay connects sockets to the servers in a synctest bubble (see runOnFakeClock). A goroutine of
// the bubble that waited for a socket would stop the clock permanently. So goroutines outside the
// bubble read the sockets, and hand their input to one goroutine inside it as tasks. The clock can
// advance only during a task.
type relay struct {
	ports []*port // one for each server

	tasks chan func() // made outside the bubble, like done
	done  chan struct{}

	// These are used only inside the bubble.
	receivedBytes uint64
	deliveries    uint64
}

// newRelay opens a port for each server. It must be called outside the bubble.
func newRelay(servers int) (*relay, error) {
	r := &relay{tasks: make(chan func()), done: make(chan struct{})}
	for range servers {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		p := &port{Listener: l, relay: r}
		r.ports = append(r.ports, p)
		go p.acceptSockets()
	}
	return r, nil
}

// addrs returns the servers' addresses.
func (r *relay) addrs() (all []string) {
	for _, p := range r.ports {
		all = append(all, p.Addr().String())
	}
	return all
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

func (r *relay) forward(socket net.Conn, to *port) {
	var pipe net.Conn
	r.do(func() {
		pipe = to.openPipe()
		go func() {
			_, _ = io.Copy(socket, pipe) // the client reports a broken connection
			_ = socket.Close()
		}()
	})
	buffer := make([]byte, 1<<20)
	var n int
	deliver := func() {
		r.receivedBytes += uint64(n)
		r.deliveries++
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

// A port is one server's transport.Network. All of its connections are pipes.
type port struct {
	net.Listener
	relay    *relay
	accepted chan net.Conn // made in the bubble
}

// acceptSockets runs outside the bubble.
func (p *port) acceptSockets() {
	for {
		socket, err := p.Listener.Accept()
		if err != nil {
			return
		}
		go p.relay.forward(socket, p)
	}
}

// openPipe returns a new connection to the port's server.
func (p *port) openPipe() net.Conn {
	callerEnd, serverEnd := net.Pipe()
	p.accepted <- serverEnd
	return callerEnd
}

// Accept implements net.Listener.
func (p *port) Accept() (net.Conn, error) { return <-p.accepted, nil }

// Connect implements transport.Network.
func (p *port) Connect(_ context.Context, addr string) (net.Conn, error) {
	peer := slices.Index(p.relay.addrs(), addr)
	return p.relay.ports[peer].openPipe(), nil
}
