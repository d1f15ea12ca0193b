package httpapi

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/bank"
)

// pacedRecorder takes some time for each flush.
type pacedRecorder struct {
	*httptest.ResponseRecorder
	delay time.Duration
}

func (r pacedRecorder) Flush() { <-time.After(r.delay) }

func TestSlowStreamDropsTheRestOfABulkPage(t *testing.T) {
	page := bank.Events{Next: "end", More: true}
	for i := range 2500 {
		page.Events = append(page.Events, bank.Event{After: fmt.Sprint(i + 1)})
	}
	for delay, want := range map[time.Duration]eventStream{
		0:            {after: "end", sent: 2500, wantsBulk: true},
		pageLifetime: {after: "1000", sent: 1000},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := pacedRecorder{httptest.NewRecorder(), delay}
			s := eventStream{w: w}
			err := s.send(page)
			s.w = nil
			written := strings.Count(w.Body.String(), "\ndata: ")
			require.NoError(t, err, "delay %s", delay)
			require.Equal(t, want, s, "delay %s", delay)
			require.Equal(t, want.sent, written, "delay %s", delay)
		})
	}
}
