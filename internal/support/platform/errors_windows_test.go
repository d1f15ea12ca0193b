package platform

import (
	"net"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/windows"
)

// Only an administrator can reserve a port, so this test makes up the error.
func TestReservedPortIsInUse(t *testing.T) {
	err := &net.OpError{Op: "listen", Net: "tcp", Err: os.NewSyscallError("bind", windows.WSAEACCES)}
	require.True(t, IsAddrInUse(err))
}
