package client

import (
	"errors"

	"raftbank/internal/core/shard"
)

// oldLeaderError explains the refusal of a leader that does not know a kind of query. action
// completes "cannot ...". Other errors, and nil, are returned unchanged.
func oldLeaderError(err error, s shard.ID, action string) error {
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Code != CodeRefused {
		return err
	}
	explained := *e
	explained.Message = "cannot " + action + " until the servers of " + s.String() + " are upgraded"
	explained.Detail = e.Message
	return &explained
}
