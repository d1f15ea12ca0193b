package client

import (
	"errors"
	"fmt"
	"testing"
)

func TestReadOptions(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, _ *network, c *Client) {
		id := mustTransfer(t, c, 1, 11, 3).Transfer.ID
		h, err := c.History(t.Context(), 1, HistoryOptions{ReadOptions: ReadOptions{Server: 2}})
		if err != nil || h.Server != 2 || h.Strong {
			t.Errorf("history from server 2: %+v, %v", h.Freshness, err)
		}
		for _, o := range []ReadOptions{{}, {Stale: true}} {
			r, err := c.GetTransferWith(t.Context(), id, o)
			if err != nil || r.Outcome != Committed || len(r.Shards) != len(c.Topology().Clusters) {
				t.Fatalf("%+v: %+v, %v", o, r, err)
			}
			if s := r.Shards[0]; s.Strong == o.Stale || o.Stale && s.Heard != 3 {
				t.Errorf("%+v: %+v", o, s.Freshness)
			}
		}
		r, err := c.GetTransferWith(t.Context(), NewID(), ReadOptions{Server: 2})
		if err != nil || r.Outcome != NotFound || len(r.Shards) != 1 || r.Shards[0].Server != 2 {
			t.Errorf("an unknown id at server 2: %+v, %v", r, err)
		}
		cancelled := NewID()
		if _, err := c.Cancel(t.Context(), cancelled); err != nil {
			t.Fatal(err)
		}
		if r, err := c.GetTransferWith(t.Context(), cancelled, ReadOptions{Server: 1}); err != nil || r.Outcome != Undecided {
			t.Errorf("one server cannot know that every shard has cancelled an id: %+v, %v", r, err)
		}
		if _, err := c.GetTransferWith(t.Context(), id, ReadOptions{Server: 99}); !errors.Is(err, &Error{Code: CodeUsage}) {
			t.Errorf("server 99: %v, want a usage error", err)
		}
	})
}

// TestOptionsTopology: with a topology in the options, opening a client needs no server.
func TestOptionsTopology(t *testing.T) {
	o := Options{Topology: smallTopology()}
	c, err := OpenWith(t.Context(), "", o)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if c.Topology() != o.Topology || o.Validate() != nil {
		t.Errorf("topology %+v, %v", c.Topology(), o.Validate())
	}
	for _, bad := range []Options{{Topology: &Topology{}}, {CrashPoint: 3}} {
		if bad.Validate() == nil {
			t.Errorf("%+v is valid", bad)
		}
	}
}

func TestDeprecatedMethods(t *testing.T) {
	diff, ok := Units(5).Sub(Units(3))
	_, negative := Units(3).Sub(Units(5))
	got := fmt.Sprintln(Cross.String(), Aborted.String(), ReasonOverflow.String(), diff, ok, negative, ID{1}.Compare(ID{2}))
	if want := "cross aborted overflow 2 true false -1\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
