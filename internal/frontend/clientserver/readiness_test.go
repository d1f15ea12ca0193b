package clientserver

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"raftbank/client"
)

func TestOutageIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var down atomic.Bool
		ready := func(context.Context) error {
			if down.Load() {
				return &client.Error{Code: client.CodeUnavailable, Cause: client.CauseNoServer, Message: "no server of the bank answers"}
			}
			return nil
		}
		var log strings.Builder
		stop := logReadiness(ready, &log)
		for _, isDown := range []bool{false, true, false} {
			down.Store(isDown)
			<-time.After(10 * logReadinessEvery)
		}
		stop()
		const want = "error: this client server is not ready: no server of the bank answers\nThis client server reaches the bank again\n"
		if log.String() != want {
			t.Errorf("the log:\n%s\nwant this log:\n%s", log.String(), want)
		}
	})
}
