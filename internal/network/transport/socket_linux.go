package transport

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// socket reads and writes a TCP connection by read(2) and write(2), which never wait for it. A call that may wait is announced to Go's
// scheduler, which wakes its monitor thread for that if the process has been idle: with one request at a time that happens at
// every message, and costs more than the call. These are not announced.
//
// One goroutine at a time may read, and one write: each has a socket of its own.
type socket struct {
	raw   syscall.RawConn
	do    func(fd uintptr) bool // made once: a closure for each call would be an allocation
	b     []byte
	n     int
	errno syscall.Errno
}

func newSocket(nc net.Conn) *socket {
	if sc, ok := nc.(syscall.Conn); ok {
		if raw, err := sc.SyscallConn(); err == nil {
			return &socket{raw: raw}
		}
	}
	return nil
}

// call does one read or write of what s.b holds behind s.n.
func (s *socket) call(trap, fd uintptr) int {
	for {
		n, _, e := syscall.RawSyscall(trap, fd, uintptr(unsafe.Pointer(&s.b[s.n])), uintptr(len(s.b)-s.n))
		s.errno = e
		if e == 0 {
			return int(n)
		}
		if e != syscall.EINTR {
			return 0
		}
	}
}

// newDirect returns what writes as much as the socket takes; nil for a connection that is no socket.
func newDirect(nc net.Conn) *socket {
	s := newSocket(nc)
	if s != nil {
		s.do = func(fd uintptr) bool {
			for s.n < len(s.b) {
				n := s.call(syscall.SYS_WRITE, fd)
				if n == 0 {
					break
				}
				s.n += n
			}
			return true // do not wait
		}
	}
	return s
}

// write returns how much of b was written, and no error: why it was not more shows at the next write that may wait.
func (s *socket) write(b []byte) (int, error) {
	s.b, s.n = b, 0
	if s.raw.Write(s.do) != nil { // closed, or past its deadline
		s.n = 0
	}
	s.b = nil
	return s.n, nil
}

// newReader returns what reads from nc, as nc does, and cheaper if it is a socket.
func newReader(nc net.Conn) io.Reader {
	s := newSocket(nc)
	if s == nil {
		return nc
	}
	var got int
	s.do = func(fd uintptr) bool {
		got = s.call(syscall.SYS_READ, fd)
		return s.errno != syscall.EAGAIN // else wait
	}
	return readerFunc(func(b []byte) (int, error) {
		if len(b) == 0 {
			return 0, nil
		}
		s.b, got = b, 0
		err := s.raw.Read(s.do)
		s.b = nil
		switch {
		case err != nil: // closed, or past its deadline
			return 0, err
		case s.errno != 0:
			return 0, os.NewSyscallError("read", s.errno)
		case got == 0:
			return 0, io.EOF
		}
		return got, nil
	})
}

// readerFunc is a function as io.Reader.
type readerFunc func(b []byte) (int, error)

// Read implements io.Reader.
func (f readerFunc) Read(b []byte) (int, error) { return f(b) }
