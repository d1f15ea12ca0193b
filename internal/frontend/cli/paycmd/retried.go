package paycmd

import (
	"context"
	"errors"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/report"
)

// findRetry returns a *bank.RetriedError if a retry has paid a refused line of a file, and otherwise
// nil. It gives up quickly and silently, because the command has its answer already.
func findRetry(ctx context.Context, c app.Backend, refused client.ID) error {
	paid, _ := bank.New(c, nil).Files(app.Operator).PaidRetries(ctx, refused)
	return paid.Explain(refused, nil)
}

// tellRetry names the retry that findRetry finds, and reports whether there is one.
func tellRetry(ctx context.Context, a *app.App, c app.Backend, refused client.ID) bool {
	retried := findRetry(ctx, c, refused)
	if retried != nil {
		a.Tellf("%v", retried)
	}
	return retried != nil
}

// withRetry replaces the reason and the advice of a refusal, if err is a *bank.RetriedError.
func withRetry(t report.Transfer, err error) report.Transfer {
	if nameRetry(t.Error, err) {
		t.Detail = t.Error.Message
	}
	return t
}

// nameRetry is withRetry for the error alone. It reports whether it has changed the refusal.
func nameRetry(refusal *client.Error, err error) bool {
	retried, ok := errors.AsType[*bank.RetriedError](err)
	if ok {
		refusal.Message = retried.Error()
		refusal.Hint = ""
	}
	return ok
}
