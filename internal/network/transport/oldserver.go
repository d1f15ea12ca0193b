package transport

import (
	"bufio"
	"context"
	"errors"
	"io"
	"time"

	"raftbank/internal/core/wire"
	"raftbank/internal/support/platform"
)

// ErrOldServer reports a server of release 0.1.0, which no later client can talk to.
var ErrOldServer = errors.New("the server runs raftbank 0.1, which is too old for this client")

// isOldServer reports whether a handshake's error means that the server runs release 0.1.0. If the
// server hung up without answering, it connects once more and sends that release's Hello.
func (connect Dialer) isOldServer(ctx context.Context, addr string, cause error) bool {
	if !errors.Is(cause, io.EOF) && !platform.IsConnLost(cause) {
		return false
	}
	nc, err := connect(ctx, addr)
	if err != nil {
		return false
	}
	defer nc.Close()
	defer context.AfterFunc(ctx, func() { nc.SetDeadline(time.Unix(1, 0)) })()
	_, err = nc.Write(wire.FirstHello())
	return err == nil && wire.IsFirstReply(bufio.NewReader(nc))
}
