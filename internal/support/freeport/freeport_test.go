package freeport

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"runtime"
	"sync"
	"testing"
)

// TestTake checks that the ports are distinct, free, and outside the range used for outgoing
// connections. Asking for more ports than exist is an error.
func TestTake(t *testing.T) {
	ports, err := Take(200)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[int]bool{}
	for _, p := range ports {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", p))
		if err != nil {
			t.Fatalf("port %d: %v", p, err)
		}
		defer l.Close()
		if seen[p] || p < first || p >= end {
			t.Errorf("port %d is repeated or out of range", p)
		}
		seen[p] = true
	}
	if len(seen) != 200 {
		t.Errorf("%d different ports; want 200", len(seen))
	}
	if ports, err := Take(end); err == nil {
		t.Errorf("%d ports of %d", len(ports), end-first)
	}
}

func TestAPortIsGivenOutOnce(t *testing.T) {
	seen := map[int]bool{}
	for range 500 { // without reservations, about six would repeat
		ports, err := Take(1)
		if err != nil {
			t.Fatal(err)
		}
		if seen[ports[0]] {
			t.Fatalf("port %d was given out twice", ports[0])
		}
		seen[ports[0]] = true
	}
}

func TestPortsAreFreeWhileProcessesAreStarted(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("Take keeps forks out only on Linux")
	}
	var starters sync.WaitGroup
	defer starters.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	for range 4 {
		starters.Go(func() {
			for ctx.Err() == nil {
				_ = exec.Command("true").Run()
			}
		})
	}
	for range 100 {
		ports, err := Take(10)
		if err != nil {
			t.Fatal(err)
		}
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", ports[0]))
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
	}
}
