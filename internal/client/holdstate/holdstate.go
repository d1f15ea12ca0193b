package holdstate

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftbank/api"
)

var errNoHold = &api.Error{Code: api.CodeRefused, Reason: api.ReasonNoHold}

// IsHold reports whether what the clusters have under an id is a hold, which moves no money.
func IsHold(shards []api.ShardTransfer) bool {
	return slices.ContainsFunc(shards, func(s api.ShardTransfer) bool {
		return slices.ContainsFunc(s.Entries, func(e api.Entry) bool { return strings.HasPrefix(e.Kind, "hold") })
	})
}

// Adjustable converts the results of Client.SelectHold with HoldQuery.Unplaced to the error that AdjustHold
// returns without sending anything.
func Adjustable(h api.HoldInfo, err error) error {
	switch {
	case errors.Is(err, errNoHold):
		return &api.Error{Code: api.CodeUnavailable, Cause: api.CauseHoldNotPlaced, Phase: "route", Retryable: true,
			Message: fmt.Sprintf("%v; if it is still on its way, retry with the same id", err)}
	case err == nil && !h.Placed():
		return &api.Error{Code: api.CodeRefused, Reason: api.ReasonNoHold, Phase: "route", Message: "cannot adjust the hold: it was " + h.Status}
	}
	return err
}
