package wire

import (
	"fmt"
	"strings"

	"raftbank/internal/core/shard"
)

// CancelQuota is how many unknown ids a shard cancels per second, for all its clients together. The
// limit is needed because each id becomes a permanent row at no cost to its sender.
const CancelQuota = 1000

// Only the first words of its text identify a refusal because of CancelQuota. Released servers send
// the same words, so they are wire format, like those in frozen.go.
const frozenCancelQuota = "rate limit reached: "

// CancelQuotaReached is the text of the BUSY with which a leader enforces CancelQuota.
func CancelQuotaReached(s shard.ID) string {
	return fmt.Sprintf("%s%s cancels at most %d unknown ids per second", frozenCancelQuota, s, CancelQuota)
}

// ExceedsCancelQuota reports whether the reply refuses a request because of CancelQuota.
func (m *Reply) ExceedsCancelQuota() bool {
	return m.Status == StatusBusy && strings.HasPrefix(m.Text, frozenCancelQuota)
}
