package client

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

func TestAudit(t *testing.T) {
	n := newNetwork()
	c := n.open(t, Options{})
	if r, err := c.Transfer(t.Context(), Transfer{From: 1, To: 11, Amount: Units(4)}); err != nil || r.Outcome != Committed {
		t.Fatalf("got %+v %v, want committed", r, err)
	}
	a, err := c.Audit(t.Context())
	if err != nil || a.OK == nil || !*a.OK || a.Error != nil {
		t.Fatalf("got %+v %v, want a successful audit", a, err)
	}
	if a.Total != "200" || a.Expected != "200" || a.Accounts != 20 || a.Epoch != 1 || len(a.Shards) != 2 ||
		a.Shards[0].Totals[0].Customers != "96" || a.Shards[1].Totals[0].Customers != "104" {
		t.Errorf("%+v", a)
	}
}

// C2's reply is changed to report 103 instead of 100, so the totals at the cut do not add up.
func TestAuditReportsAWrongTotalAsAViolation(t *testing.T) {
	n := newNetwork()
	n.editReply = func(_ shard.ServerID, r *wire.Reply) error {
		if len(r.Body) == 0 {
			return nil
		}
		var v ShardAudit
		err := json.Unmarshal(r.Body, &v)
		if v.Shard == 2 {
			v.Totals[0].Customers = "103"
			r.Body, _ = json.Marshal(&v)
		}
		return err
	}
	a, err := n.open(t, Options{}).Audit(t.Context())
	if err != nil || a.OK == nil || *a.OK || a.Error == nil || a.Error.Code != "violation" ||
		a.Error.Message != "at cut 1 customer accounts hold 203, but the company accounts show 200" {
		t.Errorf("%+v %v %v", a, a.Error, err)
	}
}

func TestAuditWithoutACut(t *testing.T) {
	n := newNetwork()
	for s := shard.ServerID(4); s <= 6; s++ {
		n.down[s] = true
	}
	c := n.open(t, Options{})
	a, err := c.Audit(t.Context())
	if err != nil || a.OK != nil || a.Error == nil || a.Error.Code != "unavailable" || a.Error.Shard != 2 ||
		!strings.Contains(a.Error.Message, "the audit could not take a consistent snapshot: no server of C2 answers") {
		t.Errorf("%+v %v", a.Error, err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if a, err = c.Audit(ctx); err != nil || a.OK != nil || !strings.HasPrefix(a.Error.Message, "the audit was cancelled or timed out") {
		t.Errorf("got %+v %v, want a cancelled audit without a verdict", a.Error, err)
	}
	c.Close()
	if _, err = c.Audit(t.Context()); err != ErrClosed {
		t.Errorf("a closed client: %v", err)
	}
}
