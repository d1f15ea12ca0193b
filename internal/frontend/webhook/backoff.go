package webhook

import (
	"math/rand/v2"
	"time"
)

// firstBackoff is also the shortest delay. Receivers commonly limit the requests per second, so an
// earlier retry would fail again.
const firstBackoff = time.Second

// backoff is a delay that doubles with each failure in a row. The zero value is ready to use.
type backoff struct {
	delay time.Duration // of the last failure, without jitter; 0 after a success
}

// next records a failure, and returns the delay before the next attempt, which is at most limit.
func (b *backoff) next(limit time.Duration) time.Duration {
	b.delay = min(max(2*b.delay, firstBackoff), limit)
	// The jitter keeps endpoints with the same receiver from retrying together.
	return max(b.delay-rand.N(b.delay/4), firstBackoff)
}

// reset records a success, and reports whether it follows a failure.
func (b *backoff) reset() (recovered bool) {
	recovered = b.delay != 0
	b.delay = 0
	return recovered
}
