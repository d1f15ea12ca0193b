package client

import (
	"context"
	"errors"
	"strings"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/query"
)

const (
	// partialWait is how long a cluster has to answer if the caller accepts a partial result.
	partialWait = 2 * time.Second
	// behindPause is the time between requests to a cluster that is behind.
	behindPause = 100 * time.Millisecond
)

// Coverage names the clusters whose payments may be missing from an answer. If both lists are
// empty, the answer includes every payment that was acknowledged before it was requested.
type Coverage struct {
	Silent []string `json:"silent,omitempty" doc:"Only with allow_partial: clusters that did not respond. Their payments are missing from this response."`
	Behind []string `json:"behind,omitempty" doc:"Only with allow_partial: clusters whose search index is not up to date, for example while it is rebuilt. For totals, also clusters with unfinished transfers that could count. Some of their payments may be missing."`

	Obstacles Obstacles `json:"-"` // of the clusters in Silent
}

// Incomplete returns an error that matches ErrUnavailable if payments may be missing, and otherwise
// nil. Beside the error of a search or of totals, it tells a partial answer from none.
func (v Coverage) Incomplete() error {
	var reasons []string
	for _, cluster := range v.Silent {
		reasons = append(reasons, v.Obstacles.Explain(cluster, "did not respond"))
	}
	for _, cluster := range v.Behind {
		reasons = append(reasons, cluster+" is behind with its search index or with unfinished transfers")
	}
	if reasons == nil {
		return nil
	}
	e := &Error{Code: CodeUnavailable, Phase: "read", Retryable: true, Message: "the result may be incomplete: " + strings.Join(reasons, "; ")}
	if v.Obstacles.NeedRepair() {
		e.Cause = CauseDamaged
	}
	return e
}

// check returns the error that accompanies an answer.
func (v Coverage) check(ctx context.Context, allowPartial bool) error {
	if allowPartial {
		return nil
	}
	err := v.Incomplete()
	if e, ok := errors.AsType[*Error](err); ok {
		e.ContextErr = ctx.Err()
	}
	return err
}

// add records whether a cluster was silent or behind. It returns err, or nil if err is
// ErrUnavailable.
func (v *Coverage) add(cluster shard.ID, behind bool, err error) error {
	switch {
	case errors.Is(err, ErrUnavailable):
		v.Silent = append(v.Silent, cluster.String())
		v.Obstacles.add(cluster.String(), err)
		return nil
	case behind:
		v.Behind = append(v.Behind, cluster.String())
	}
	return err
}

// indexRead is a query to the search index of a cluster's leader.
type indexRead[T any] struct {
	cluster shard.ID
	request query.Request[T]
	behind  func(*T) bool
	partial bool // an answer that is behind will do
}

// ask sends the query. Unless r.partial is set, it repeats it while the cluster is behind, and returns
// the last such answer at the client's deadline.
func (r indexRead[T]) ask(ctx context.Context, c *Client) (T, error) {
	wait := c.o.Deadline
	if r.partial {
		wait = partialWait
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	answer, err := conn.Query(ctx, c.view, r.cluster, 0, r.request)
	for err == nil && !r.partial && r.behind(&answer) {
		select {
		case <-ctx.Done():
			return answer, nil
		case <-time.After(behindPause):
		}
		again, err := conn.Query(ctx, c.view, r.cluster, 0, r.request)
		if errors.Is(err, ErrUnavailable) {
			return answer, nil
		}
		if err != nil {
			return again, err
		}
		answer = again
	}
	return answer, err
}
