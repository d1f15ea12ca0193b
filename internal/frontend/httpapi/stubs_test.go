package httpapi

// This file has the stubs that several tests share. Use newBank unless a test needs a failure, or
// runs on the clock of synctest, which cannot wait for a real socket.

import (
	"context"
	"errors"

	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
)

var errOutage = &client.Error{Code: client.CodeUnavailable, Message: "no leader\nin C1"}

// outage is a bank whose batches and lookups of transfers fail, without waiting for a deadline.
type outage struct{ Bank }

func (outage) TransferBatch(_ context.Context, ts []client.Transfer) (rs []client.Result, err error) {
	for _, t := range ts {
		rs = append(rs, client.Result{Transfer: t, Outcome: client.Unavailable})
	}
	return rs, errOutage
}

func (outage) GetTransfer(context.Context, client.ID) (client.TransferRecord, error) {
	return client.TransferRecord{}, errOutage
}

// cannotRefuse is a bank that cannot confirm that an id is used up.
type cannotRefuse struct{ Bank }

func (cannotRefuse) RefuseMissing(_ context.Context, _ client.ID, cause error) error {
	if errors.Is(cause, client.ErrRefused) {
		return client.ErrUnknownOutcome
	}
	return cause
}

// stuckTransfer is a bank that reports one transfer as an outage has left it.
type stuckTransfer struct {
	Bank
	key    client.ID
	record client.TransferRecord
}

func (b stuckTransfer) GetTransfer(ctx context.Context, id client.ID) (client.TransferRecord, error) {
	if id == b.key {
		return b.record, nil
	}
	return b.Bank.GetTransfer(ctx, id)
}

// withStatus is a bank whose servers are in a given condition.
type withStatus struct {
	Bank
	status opsapi.Status
}

func (b withStatus) Status(context.Context) (opsapi.Status, error) { return b.status, nil }

// feed is a bank that returns given pages of events.
type feed struct {
	instantBank
	events []client.Events // one page per call, followed by empty pages
	err    error           // the error with which every call fails
	ended  chan struct{}   // closing it ends the feed; may be nil
}

func (b *feed) EventsOf(_ context.Context, q client.EventQuery) (client.Events, error) {
	after := q.After
	select {
	case <-b.ended:
		return client.Events{Next: after}, client.ErrClosed
	default:
	}
	if b.err != nil || len(b.events) == 0 {
		return client.Events{Next: after}, b.err
	}
	e := b.events[0]
	b.events = b.events[1:]
	return e, nil
}

// instantBank does no work, for benchmarks and for tests of connections and timers. It has only
// numbered accounts, and answers every transfer with "committed".
type instantBank struct{ Bank }

func (instantBank) FindAll(_ context.Context, texts ...string) (found []client.Account, err error) {
	for _, text := range texts {
		account, err := client.ParseAccount(text)
		if err != nil {
			return nil, err
		}
		found = append(found, account)
	}
	return found, nil
}

func (instantBank) Names(_ context.Context, accounts ...client.Account) map[client.Account]string {
	names := map[client.Account]string{}
	for _, account := range accounts {
		names[account] = account.String()
	}
	return names
}

func (instantBank) Transfer(_ context.Context, t client.Transfer) (client.Result, error) {
	return client.Result{Transfer: t, Kind: client.Cross, Outcome: client.Committed}, nil
}

func (instantBank) TransferBatch(_ context.Context, ts []client.Transfer) ([]client.Result, error) {
	rs := make([]client.Result, len(ts))
	for i := range ts {
		rs[i] = client.Result{Transfer: ts[i], Kind: client.Cross, Outcome: client.Committed}
	}
	return rs, nil
}
