package client_test

import (
	"errors"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/lab/fixtures/sessiontest"
)

// TestEventsReportEachCommitOnce reads from the beginning and from a saved position. It also checks
// that invalid positions and those of another bank are rejected.
func TestEventsReportEachCommitOnce(t *testing.T) {
	bank, stop := sessiontest.Serve()
	defer stop()
	c, err := client.Open(t.Context(), bank.Topology.Clusters[0].Servers[0].Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	now, err := c.Events(t.Context(), client.Now)
	if err != nil || len(now.Events) != 0 {
		t.Fatalf("got %v, %+v; want no events", err, now)
	}
	want := map[client.ID]bool{}
	for _, x := range []client.Transfer{{From: 1, To: 2}, {From: 1001, To: 1002}, {From: 1, To: 1001}, {From: 1001, To: 1}, {From: 3, To: 4, Amount: client.Units(99)}} {
		x.ID, x.Amount = client.NewID(), client.Units(max(x.Amount.Lo, 1))
		if r, err := c.Transfer(t.Context(), x); err == nil {
			want[x.ID] = true
		} else if r.Outcome != client.Aborted {
			t.Fatal(err)
		}
	}
	for _, start := range []string{"", now.Next} {
		got, after := map[client.ID]bool{}, start
		for len(got) < len(want) { // a cluster may learn an outcome later than the client
			e, err := c.Events(t.Context(), after)
			if err != nil {
				t.Fatal(err)
			}
			after = e.Next
			if len(e.Events) == 0 {
				continue
			}
			for _, x := range e.Events {
				if got[x.ID] || !want[x.ID] || x.Amount != client.Units(1) || x.Time.IsZero() {
					t.Errorf("from %q: %+v", start, x)
				}
				got[x.ID] = true
			}
			if again, err := c.Events(t.Context(), e.Events[0].After); err != nil || len(again.Events) < len(e.Events)-1 ||
				len(again.Events) > 0 && again.Events[0].ID == e.Events[0].ID {
				t.Errorf("behind the first of %d events: %v, %+v", len(e.Events), err, again)
			}
		}
	}
	other := strings.Repeat("0", 32) + now.Next[32:]
	if _, err := c.Events(t.Context(), other); !errors.Is(err, client.ErrOtherBank) {
		t.Errorf("a position of another bank: %v", err)
	}
	for _, wrong := range []string{"x", now.Next + ".1", now.Next[:32] + "..", now.Next[:32] + ".9999.9999", now.Next[:32] + ".-1.0"} {
		if _, err := c.Events(t.Context(), wrong); !errors.Is(err, client.ErrRefused) {
			t.Errorf("the position %q: %v", wrong, err)
		}
	}
}
