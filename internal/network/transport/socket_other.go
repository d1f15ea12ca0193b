//go:build !linux

package transport

import (
	"io"
	"net"
)

// socket exists on Linux; here the writer's goroutine writes everything.
type socket struct{}

func newReader(nc net.Conn) io.Reader { return nc }

func newDirect(net.Conn) *socket { return nil }

func (*socket) write([]byte) (int, error) { panic("unreachable: no direct writes here") }
