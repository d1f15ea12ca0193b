package stack

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"time"

	"raftbank/lab/fixtures/memnet"
)

// setDistance delays all traffic, in each direction. Only new connections have the delay, so it resets
// the open ones and waits until the bank has recovered.
func (b *bank) setDistance(delay time.Duration) {
	b.distance.Store(int64(delay))
	for _, c := range b.network.Open() {
		c.Reset()
	}
	pass(settleTime)
}

// A port is the network of one process, with the delay of setDistance.
type port struct {
	*memnet.Port
	distance *atomic.Int64
}

func (b *bank) newPort(node memnet.Node) port { return port{b.network.Start(node), &b.distance} }

func (p port) Connect(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := p.Port.Connect(ctx, addr)
	delay := time.Duration(p.distance.Load())
	if err != nil || delay == 0 {
		return conn, err
	}
	near, far := net.Pipe()
	go forwardLate(far, conn, delay)
	go forwardLate(conn, far, delay)
	return near, nil
}

// forwardLate copies bytes after a delay, and closes the destination when the source ends.
func forwardLate(from, to net.Conn, delay time.Duration) {
	type packet struct {
		data    []byte
		arrival time.Time
	}
	inFlight := make(chan packet, 1024)
	defer close(inFlight)
	go func() {
		defer to.Close()
		for p := range inFlight {
			pass(time.Until(p.arrival))
			_, _ = to.Write(p.data) // if that side has closed, the other direction reports it
		}
	}()
	buffer := make([]byte, 16<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		inFlight <- packet{bytes.Clone(buffer[:n]), time.Now().Add(delay)}
	}
}
