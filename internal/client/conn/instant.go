package conn

import (
	"math"
	"time"
)

// MaxAhead is how far in the future a time in a request may be, since clocks differ.
const MaxAhead = 5 * time.Second

// UnixNs returns a time in Unix nanoseconds. Unlike UnixNano, it saturates.
func UnixNs(t time.Time) int64 {
	return max(t.Sub(time.Unix(0, 0)).Nanoseconds(), math.MinInt64+1)
}

// InstantText formats a time for a message.
func InstantText(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }
