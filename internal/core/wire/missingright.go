package wire

import (
	"fmt"
	"regexp"

	"raftbank/internal/core/ledger"
)

// A server refuses a request for a missing right with StatusBadRequest, because released clients
// retry any status that they do not know. Only the first words of the text identify such a refusal.
// Released servers send the same words, so they are wire format, like those in frozen.go.
var missingRight = regexp.MustCompile(`^(token .+ has the rights |transfer \w+: the right refund cannot pay from )`)

// LacksRight reports whether the reply refuses a request because its token lacks a right. The text
// is that of ForbiddenRefund, or of the transport's check of rights.
func (m *Reply) LacksRight() bool {
	return m.Status == StatusBadRequest && missingRight.MatchString(m.Text)
}

// ForbiddenRefund is the text with which a leader refuses a refund. from describes the paying account.
func ForbiddenRefund(id ledger.TransferID, from string) string {
	return fmt.Sprintf("transfer %s: the right refund cannot pay from %s; that requires the right accounts", id, from)
}
