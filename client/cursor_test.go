package client

import (
	"errors"
	"reflect"
	"testing"
	"time"
)

func TestStatementCursorKeepsItsFilters(t *testing.T) {
	inBubble(t, Options{}, func(t *testing.T, n *network, c *Client) {
		n.set(func() { n.bank.StepNs = 1_500_000_001 })
		for range 8 {
			mustTransfer(t, c, 1, 2, 1)
		}
		read := func(o HistoryOptions) History {
			t.Helper()
			h, err := c.History(t.Context(), 1, o)
			if err != nil {
				t.Fatal(err)
			}
			return h
		}
		all := read(HistoryOptions{}).Lines
		from := time.Unix(0, all[4].TimeNs)
		first := read(HistoryOptions{Limit: 2, From: from, To: time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)})
		second := read(HistoryOptions{Limit: 2, Cursor: first.Next})
		bare := read(HistoryOptions{Limit: 2}).Next // as raftbank 0.2.0 returned it
		for name, x := range map[string]struct {
			o    HistoryOptions
			want []HistoryLine
		}{
			"second page":           {HistoryOptions{Cursor: first.Next}, all[2:5]},
			"third page":            {HistoryOptions{Cursor: second.Next}, all[4:5]},
			"another filter":        {HistoryOptions{Cursor: first.Next, From: time.Unix(0, all[3].TimeNs)}, all[2:4]},
			"bare cursor":           {HistoryOptions{Cursor: bare}, all[2:]},
			"bare cursor with from": {HistoryOptions{Cursor: bare, From: from}, all[2:5]},
		} {
			if got := read(x.o); !reflect.DeepEqual(got.Lines, x.want) || got.Next != "" {
				t.Errorf("%s: %d lines and next %q, want %d and none", name, len(got.Lines), got.Next, len(x.want))
			}
		}
		for n := 1; n < len(first.Next); n++ {
			if _, err := c.History(t.Context(), 1, HistoryOptions{Cursor: first.Next[:n]}); !errors.Is(err, ErrRefused) {
				t.Errorf("truncated cursor %s: %v", first.Next[:n], err)
			}
		}
	})
}

func TestCursorOfABankAccount(t *testing.T) {
	first := HistoryOptions{Cluster: 2, Currency: "USD"}
	next := HistoryOptions{Cursor: first.cursorAt(Fees, "AQ")}
	if err := next.resume(); err != nil || next.Cursor != "AQ" || next.Cluster != 2 || next.Currency != "USD" {
		t.Errorf("got %+v, %v", next, err)
	}
}

func TestAccountCursor(t *testing.T) {
	for _, want := range []AccountQuery{{}, {Owner: "ann"}, {Prefix: "a"}, {Owner: "ann", Prefix: "ann:e"}} {
		want.After = "ann:eur"
		got := AccountQuery{After: want.cursorAt(want.After)}
		if got.After >= "ann:eur-" {
			t.Errorf("%s sorts after the next possible name", got.After)
		}
		if err := got.resume(); err != nil || got != want {
			t.Errorf("got %+v, %v, want %+v", got, err, want)
		}
	}
	for _, after := range []string{"ann,", "ann,3", "ann,4,0", "ann,0,-1", ",0,0"} {
		if q := (AccountQuery{After: after}); !errors.Is(q.resume(), ErrRefused) {
			t.Errorf("%s was accepted", after)
		}
	}
}
