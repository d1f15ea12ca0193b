package cli

import (
	"io"
	"net"
)

// tellSystemd tells a systemd that waits for it (Type=notify) that this process has started. Without an answer systemd says so.
func (a *App) tellSystemd() {
	if socket := a.Getenv("NOTIFY_SOCKET"); socket != "" {
		if c, err := net.Dial("unixgram", socket); err == nil {
			_, _ = io.WriteString(c, "READY=1")
			_ = c.Close()
		}
	}
}
