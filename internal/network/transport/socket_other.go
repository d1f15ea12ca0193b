//go:build !linux

package transport

import (
	"io"
	"net"
)

// socket is implemented only on Linux. Elsewhere, the writer goroutine does all writes.
type socket struct{}

func newReader(nc net.Conn) io.Reader { return nc }

func newDirect(net.Conn) *socket { return nil }

func (*socket) write([]byte) (int, error) { panic("unreachable: no direct writes here") }
