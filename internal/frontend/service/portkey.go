package service

import (
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"raftbank/client"
	"raftbank/internal/network/keys"
)

// PortKey checks that the key with which a client server serves TLS belongs to the bank that it
// uses. Callers authenticate the port by the key that their tokens name, so they reject any other
// key, and the client server never sees their requests. The methods of a nil PortKey do nothing.
type PortKey struct {
	Authority *keys.Authority
	File      string
	Optional  bool // the port also has a certificate of its own
	Log       io.Writer

	mismatch atomic.Pointer[client.Error] // the last result of follow
}

// compare returns an error if none of the keys has signed a token. Other faults of the token are
// for the bank to report.
func (k *PortKey) compare(token string) *client.Error {
	_, err := k.Authority.Check(token, time.Now())
	if !errors.Is(err, keys.ErrForeign) && !errors.Is(err, keys.ErrOldKey) {
		return nil
	}
	return &client.Error{Code: client.CodeUnavailable, Retryable: true, Phase: "token",
		Message: fmt.Sprintf("no key that was read from %s has signed this client server's token, so callers that verify the bank's key cannot connect. "+
			"After a restore or a key change, install the bank's current key file and a token created with it, and start the client server again", k.File)}
}

// CheckStart fails if a client server with this token would be of no use to its callers.
func (k *PortKey) CheckStart(token string) error {
	if k == nil || k.Optional {
		return nil
	}
	if e := k.compare(token); e != nil {
		return usageErrorf("%s", e.Message)
	}
	return nil
}

// follow compares the key with the current token, and logs a mismatch once.
func (k *PortKey) follow(token string) {
	if k == nil {
		return
	}
	e := k.compare(token)
	if was := k.mismatch.Swap(e); e == nil || was != nil {
		return
	}
	level := "error"
	if k.Optional {
		level = "warning"
	}
	_, _ = fmt.Fprintf(k.Log, "%s: %s\n", level, e.Message)
}

// Ready returns the mismatch, unless callers can use the port's own certificate.
func (k *PortKey) Ready() error {
	if k == nil || k.Optional {
		return nil
	}
	if e := k.mismatch.Load(); e != nil {
		return e
	}
	return nil
}
