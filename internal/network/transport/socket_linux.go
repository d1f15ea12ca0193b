package transport

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"
)

// A socket reads or writes a non-blocking TCP socket with raw system calls, which bypass Go's
// scheduler. An ordinary system call notifies the scheduler, which wakes its monitor thread
// (sysmon) if the process has been idle. With one request at a time, that happens for every message
// and costs more than the call itself. Raw calls are safe here because they never block.
//
// A socket is not safe for concurrent use, so a connection has one for reading and one for writing.
type socket struct {
	raw   syscall.RawConn
	do    func(fd uintptr) bool // created once, to avoid allocating a closure per call
	b     []byte                // buffer of the current call
	n     int                   // bytes of b written so far; always 0 for reads
	errno syscall.Errno         // of the last system call
}

func newSocket(nc net.Conn) *socket {
	if sc, ok := nc.(syscall.Conn); ok {
		if raw, err := sc.SyscallConn(); err == nil {
			return &socket{raw: raw}
		}
	}
	return nil
}

// call reads into or writes s.b[s.n:], and retries if it is interrupted. It returns the number of
// bytes, or 0 with s.errno set.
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

// newDirect returns a socket for non-blocking writes, or nil if nc has no file descriptor.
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
			return true // do not wait for the socket to become writable
		}
	}
	return s
}

// write writes as much of b as the socket accepts without blocking. It never returns an error: the
// writer goroutine retries the rest with a blocking write, which reports any failure.
func (s *socket) write(b []byte) (int, error) {
	s.b, s.n = b, 0
	if s.raw.Write(s.do) != nil { // closed, or past its deadline
		s.n = 0
	}
	s.b = nil
	return s.n, nil
}

// newReader returns a reader that behaves like nc.Read, but uses raw system calls if nc has a file
// descriptor.
func newReader(nc net.Conn) io.Reader {
	s := newSocket(nc)
	if s == nil {
		return nc
	}
	var got int
	s.do = func(fd uintptr) bool {
		got = s.call(syscall.SYS_READ, fd)
		return s.errno != syscall.EAGAIN // false waits until the socket is readable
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

// readerFunc adapts a function to io.Reader.
type readerFunc func(b []byte) (int, error)

// Read implements io.Reader.
func (f readerFunc) Read(b []byte) (int, error) { return f(b) }
