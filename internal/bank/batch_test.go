package bank

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// slowRefuser is the client of a bank without accounts, which needs some time to use up an id.
type slowRefuser struct {
	Client
	takes time.Duration
}

const refusalDeadline = 4 * time.Second

func (slowRefuser) FindAll(context.Context, ...string) ([]client.Account, error) {
	return nil, missing(client.ReasonNoAccount, "there is no account nobody:eur")
}

func (c slowRefuser) RefuseMissing(ctx context.Context, _ client.ID, cause error) error {
	ctx, cancel := context.WithTimeout(ctx, refusalDeadline)
	defer cancel()
	select {
	case <-time.After(c.takes):
		return cause
	case <-ctx.Done():
		return &client.Error{Code: client.CodeUnknown, Message: "C1 did not answer"}
	}
}

// blamesQuota refuses more orders than fit into a batch's time, and reports whether one names the quota.
func blamesQuota(t *testing.T, takes time.Duration) bool {
	orders := make([]Order, 400)
	for i := range orders {
		orders[i] = Order{ID: ID{Key: client.NewID()}, Parts: []Part{{From: "1", To: "nobody:eur"}}}
	}
	b := &Bank{client: slowRefuser{takes: takes}}
	_, refusals, err := b.refuseMissing(t.Context(), operator, orders, make([]client.Transfer, len(orders)))
	require.NoError(t, err)
	return slices.ContainsFunc(refusals, func(r *refusal) bool { return r.result.Cause == client.CauseQuota })
}

func TestBatchBlamesTheQuotaIfRefusalsSucceed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { require.True(t, blamesQuota(t, refusalDeadline-time.Second)) })
}

func TestBatchDoesNotBlameTheQuotaIfRefusalsTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { require.False(t, blamesQuota(t, refusalDeadline+time.Second)) })
}
