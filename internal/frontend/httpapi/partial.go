package httpapi

import (
	"context"

	"raftbank/client"
)

// PartialOption is the parameter of the routes whose answer can lack the payments of a cluster.
type PartialOption struct {
	AllowPartial bool `query:"allow_partial" doc:"Accept a response that may lack the payments of the clusters in 'silent' and 'behind'. Without it, the request waits for them, and gets 503 at its deadline."`
}

// incompleteProblem returns the problem of a read whose error is due to its coverage.
func incompleteProblem(ctx context.Context, v client.Coverage) *Problem {
	if v.Obstacles.NeedRepair() { // the message says what to do
		return newProblem(codeUnavailable, "%v", v.Incomplete())
	}
	if ctx.Value(exportKey{}) != nil {
		return newProblem(codeUnavailable, "%v; retry later", v.Incomplete())
	}
	return newProblem(codeUnavailable, "%v; retry, or pass allow_partial=true to accept that", v.Incomplete())
}
