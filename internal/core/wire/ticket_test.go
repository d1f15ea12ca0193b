package wire

import (
	"bufio"
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/internal/core/ledger"
)

// samples10 returns messages with tickets, and the same messages without them.
func samples10() (with, without []Message) {
	tickets := Tickets{{0, Ticket{7, 1}}, {1, Ticket{}}, {3, InvalidTicket()}}
	signed := Header{Actors: ledger.Actors{{Actor: ledger.Actor{By: "ann"}}}}
	with = []Message{
		&TransferRequest{Tickets: tickets}, &PrepareRequest{Header: signed, Tickets: tickets}, &Reply{Request: 1, Ticket: Ticket{7, 1}},
	}
	return with, []Message{&TransferRequest{}, &PrepareRequest{Header: signed}, &Reply{Request: 1}}
}

func TestTicketsInFrames(t *testing.T) {
	with, _ := samples10()
	for _, m := range with {
		frame := Append(nil, m)
		got, err := ReadFrame(bufio.NewReader(bytes.NewReader(frame)))
		require.NoError(t, err)
		require.EqualValues(t, TicketsVersion, frame[prefixBytes])
		require.Equal(t, m, got)
	}
}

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
