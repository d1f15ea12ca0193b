package freeport

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestTake checks that the ports are distinct, free, and outside the range used for outgoing
// connections. Asking for more ports than exist is an error.
func TestTake(t *testing.T) {
	ports, err := Take(200)
	require.NoError(t, err)
	seen := map[int]bool{}
	for _, p := range ports {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", p))
		require.NoError(t, err, "port %d", p)
		defer l.Close()
		require.False(t, seen[p], "port %d is repeated", p)
		require.GreaterOrEqual(t, p, first)
		require.Less(t, p, end)
		seen[p] = true
	}
	require.Len(t, seen, 200)
	_, err = Take(end)
	require.Error(t, err)
}

func TestAPortIsGivenOutOnce(t *testing.T) {
	seen := map[int]bool{}
	for range 500 { // without reservations, about six would repeat
		ports, err := Take(1)
		require.NoError(t, err)
		require.False(t, seen[ports[0]], "port %d was given out twice", ports[0])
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
		require.NoError(t, err)
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", ports[0]))
		require.NoError(t, err)
		defer l.Close()
	}
}
