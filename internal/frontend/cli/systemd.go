package cli

import (
	"io"
	"net"
)

// tellSystemd notifies systemd that this process is ready, if its unit has Type=notify. Errors are
// ignored, because systemd reports a missing notification itself.
func (a *App) tellSystemd() {
	if socket := a.Getenv("NOTIFY_SOCKET"); socket != "" {
		if c, err := net.Dial("unixgram", socket); err == nil {
			_, _ = io.WriteString(c, "READY=1")
			_ = c.Close()
		}
	}
}
