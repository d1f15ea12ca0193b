package wire

import (
	"bufio"
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestTicketsOutOfOrderAreRefused(t *testing.T) {
	frame := Append(nil, &TransferRequest{Tickets: Tickets{{1, Ticket{7, 1}}, {1, Ticket{7, 2}}}})
	_, err := ReadFrame(bufio.NewReader(bytes.NewReader(frame)))
	require.ErrorIs(t, err, ErrMalformed)
}

func TestEachItemKeepsItsTicket(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := rapid.SliceOf(rapid.SampledFrom([]Ticket{{}, {7, 1}, {7, 2}, InvalidTicket()})).Draw(t, "tickets")
		var tickets Tickets
		for i, ticket := range want {
			tickets.Set(i, ticket)
		}
		for i, ticket := range want {
			require.Equal(t, ticket, tickets.At(uint32(i)), "item %d", i)
		}
	})
}
