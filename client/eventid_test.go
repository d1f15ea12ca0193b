package client

import (
	"crypto/sha256"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/serverapi"
)

func sampleEvent() *serverapi.Event {
	return &serverapi.Event{
		Row: 7, TimeNs: 9, ID: "01ARZ3NDEKTSV4RRFFQ69G5FAV", From: "1", To: "3", Amount: "50",
		Text: `{"id":"order-1","reference":"Invoice 100000"}`,
	}
}

// Readers have stored these ids to recognize duplicates.
func TestEventIDStaysAsReleased(t *testing.T) {
	sum := sha256.Sum256([]byte("raftbank event 2 7 9 01ARZ3NDEKTSV4RRFFQ69G5FAV 3"))
	require.Equal(t, "evt_"+ID(sum[:16]).String(), eventID(2, sampleEvent()))
}

func BenchmarkEventOf(b *testing.B) {
	row := sampleEvent()
	for b.Loop() {
		if _, err := eventOf(2, row); err != nil {
			b.Fatal(err)
		}
	}
}
