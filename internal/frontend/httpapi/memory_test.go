package httpapi

import (
	"context"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// TestGuardClosesTheLeastUsefulConnections pretends that each connection takes 100 MiB.
func TestGuardClosesTheLeastUsefulConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		g, accepted := newMemoryGuard(&log), make(pipes, 1)
		garbage := uint64(0)
		g.used, g.collect = func() uint64 { return uint64(len(g.conns))*100<<20 + garbage }, func() { garbage = 0 }
		var conns []*guardedConn
		connect := func(n int) {
			for range n {
				near, far := net.Pipe()
				go func() { _, _ = io.Copy(io.Discard, far) }()
				accepted <- near
				c, _ := guardedListener{accepted, g}.Accept()
				t.Cleanup(func() { _ = c.Close() })
				conns = append(conns, c.(*guardedConn))
				<-time.After(time.Second)
			}
		}
		open := func() (all string) {
			_, _ = conns[0].Write(make([]byte, checkEveryBytes))
			for i, c := range conns {
				if _, err := c.Write([]byte{0}); err == nil {
					all += string(rune('0' + i))
				}
			}
			return all
		}
		connect(5)
		garbage = 1 << 30
		if got := open(); got != "01234" || log.Len() > 0 {
			t.Fatalf("garbage alone left the connections %s open: %s; want 01234 and an empty log", got, &log)
		}
		connect(3)
		for _, i := range []int{3, 1, 2, 4, 5, 7, 0} {
			noteAdmitted(context.WithValue(t.Context(), connKey{}, conns[i]))
			<-time.After(time.Second)
		}
		if got := open(); got != "012457" || !strings.Contains(log.String(), "closed 2 of 8") {
			t.Errorf("the connections %s are open: %s; want 012457, and a log line that 2 of 8 were closed", got, &log)
		}
	})
}
