package filecmd_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"regexp"
	"sync/atomic"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
)

var printedCommand = regexp.MustCompile(`(?m)^(.*)raftbank ((?:--token-file \S+ )?file-transfer .*)$`)

func hashedID(format string, args ...any) client.ID {
	sum := sha256.Sum256(fmt.Appendf(nil, format, args...))
	return client.ID(sum[:16])
}

// faultyBank is a real bank with some faults.
type faultyBank struct {
	app.Backend
	down        bool        // look-ups fail, as they do while any cluster is down
	losesAnswer atomic.Bool // the outcome of the next transfer is reported as unknown
	skipped     client.ID   // a marker that is not written
}

func (b *faultyBank) LookUp(ctx context.Context, ts []client.Transfer) ([]client.Known, error) {
	if b.down {
		return nil, &client.Error{Code: client.CodeUnavailable, Message: "C3 does not answer"}
	}
	return b.Backend.LookUp(ctx, ts)
}

func (b *faultyBank) Transfer(ctx context.Context, t client.Transfer) (client.Result, error) {
	result, err := b.Backend.Transfer(ctx, t)
	if b.losesAnswer.Swap(false) {
		return client.Result{Transfer: t, Outcome: client.Unknown}, client.ErrUnknownOutcome
	}
	return result, err
}

func (b *faultyBank) Cancel(ctx context.Context, id client.ID) (client.Result, error) {
	if id == b.skipped {
		return client.Result{}, nil
	}
	return b.Backend.Cancel(ctx, id)
}
