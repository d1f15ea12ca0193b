package audit

import (
	"testing"

	"raftbank/api"
)

func TestListOfReusedIDsIsBounded(t *testing.T) {
	s := &idScan{limit: 2, reused: map[api.ID]api.ReusedID{}}
	a, b, c := api.ReusedID{ID: api.ID{1}}, api.ReusedID{ID: api.ID{2}}, api.ReusedID{ID: api.ID{3}}
	if !s.add(5, []api.ReusedID{a, b}) || !s.add(5, []api.ReusedID{b}) || s.more {
		t.Fatal("the scan stopped although every id is listed")
	}
	if s.add(5, []api.ReusedID{c}) || !s.more || len(s.reused) != 2 || s.payments != 15 {
		t.Errorf("beyond the limit: more %t, %d ids, %d payments", s.more, len(s.reused), s.payments)
	}
}
