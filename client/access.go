package client

import (
	"errors"
	"fmt"

	"raftbank/internal/client/route"
	"raftbank/internal/client/session"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
)

// notAuthorised begins the text of everything that a client may not do, or not without another token.
const notAuthorised = "not authorised: "

// turnedAway words the error of a connection that was refused for want of a good token; nil: it is about something else.
func turnedAway(err error) error {
	switch refused := (*transport.RefusedError)(nil); {
	case errors.As(err, &refused):
		return errors.New(notAuthorised + refused.Reason)
	case errors.Is(err, keys.ErrStranger):
		return fmt.Errorf("%sthe token was not signed with the servers' key: it belongs to another bank, or the bank's key was changed. "+
			"Create a new token on a machine that has bank.key: raftbank token create NAME --rights RIGHTS", notAuthorised)
	}
	return nil
}

// unauthorised is the error of a client whose token is not accepted.
func unauthorised(message, phase string) *Error {
	return &Error{Code: CodeUnauthorised, Cause: CauseUnauthorised, Message: message, Phase: phase}
}

// turnAway ends every call: clusters share their keys, so what one refuses, all do.
func (l *loop) turnAway(why string) {
	for _, s := range l.driver.Topology().Servers() {
		l.driver.ConnFailed(s.ID, route.CauseUnauthorised, why)
	}
	l.driver.Calls(func(op session.OpID, _ *call) { l.driver.Abandon(op) })
}

// forbidden says why the client's token does not allow a call; "" if it does. The servers would say the same, each of them.
func (c *Client) forbidden(k *call) string {
	token := c.token
	if c.o.credential != nil {
		token = c.o.credential.current.Load().claims
	}
	if token == nil {
		return ""
	}
	if k.asks == nil {
		records := k.op
		if k.batch != nil {
			records = k.batch.records
		}
		k.asks = &wire.TransferRequest{Records: records}
	}
	if why := transport.Refusal(token.Name, token.Rights, k.asks); why != "" {
		return notAuthorised + why
	}
	return ""
}

// refuse ends a call before anything is sent.
func (k *call) refuse(why string) session.Result {
	r := session.Result{Decision: txn.DecidedUnavailable, Cause: route.CauseUnauthorised, Detail: why, Operation: k.op}
	if k.batch != nil {
		k.batch.end(&r, 0)
	}
	return r
}
