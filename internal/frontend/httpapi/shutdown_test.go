package httpapi

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// lateBank has no events, and answers a transfer after a delay.
type lateBank struct {
	instantBank
	delay time.Duration
}

func (b lateBank) Transfer(ctx context.Context, t client.Transfer) (client.Result, error) {
	<-time.After(b.delay)
	return b.instantBank.Transfer(ctx, t)
}

func (lateBank) EventsOf(context.Context, client.EventQuery) (client.Events, error) {
	return client.Events{}, nil
}

func (lateBank) Names(context.Context, ...client.Account) map[client.Account]string {
	return nil
}

func TestShutdownAnswersRequestsInProgress(t *testing.T) {
	const get = " HTTP/1.1\r\nHost: localhost\r\n\r\n"
	for _, x := range []struct {
		name, request string
		delay         time.Duration // how long a transfer takes
		stalls        bool          // the caller does not read the response
		answered      bool
		took          time.Duration
	}{
		{"a transfer at its deadline", payment("/v1/transfers/"+idA, five), 4 * time.Second, false, true, 4 * time.Second},
		{"a longer change", payment("/v1/transfers/"+idA, five), time.Minute, false, true, time.Minute},
		{"a wait for events", "GET /v1/events/page?wait=30" + get, 0, false, true, 0},
		{"a stream of events", "GET /v1/events" + get, 0, false, true, 0},
		{"a stalled download", "GET /v1/openapi.json" + get, 0, true, false, readGrace},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, l := newAPI(lateBank{delay: x.delay}).Server(nil), make(pipes)
			go func() { _ = s.Serve(l) }()
			near, far := net.Pipe()
			l <- near
			_, _ = io.WriteString(far, x.request)
			answered, over := make(chan bool, 1), make(chan struct{})
			go func() {
				if x.stalls {
					<-over
				}
				status, err := answerOn(far)
				answered <- status == 200 && err == nil
			}()

			// Shut down while the request is in progress.
			synctest.Wait()
			began := time.Now()
			s.Shutdown(t.Context())
			close(over)
			took, got := time.Since(began), <-answered
			require.Equal(t, x.answered, got, x.name)
			require.GreaterOrEqual(t, took, x.took, x.name)
			require.LessOrEqual(t, took, x.took+time.Second, x.name)
		})
	}
}
