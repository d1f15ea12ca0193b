package httpapi

import (
	"encoding/json"
	"slices"
	"testing"

	"raftbank/lab/fixtures/sessiontest"
)

// Parent and child both have the rows from before their split, and the steps list each row once.
func TestStepsListInheritedRowsOnce(t *testing.T) {
	bank, stop := sessiontest.Serve()
	t.Cleanup(stop)
	api, path := newAPI(clientOf(t, bank)), "/v1/transfers/"+idA
	steps := func() (rows []uint64) {
		t.Helper()
		var answer struct{ Steps []struct{ Row uint64 } }
		status, text, _ := send(t, api, request("GET", path, ""))
		if err := json.Unmarshal([]byte(text), &answer); status != 200 || err != nil {
			t.Fatalf("got %d %s and decoding error %v, want 200 with valid JSON", status, text, err)
		}
		for _, s := range answer.Steps {
			rows = append(rows, s.Row)
		}
		return rows
	}
	// The split separates the two accounts.
	if status, text, _ := send(t, api, request("PUT", path, `{"parts":[{"from":"1","to":"900","amount":"5"}]}`)); status != 200 {
		t.Fatalf("the transfer got %d %s, want 200", status, text)
	}
	before := steps()
	bank.Split(1)
	if after := steps(); len(before) != 1 || !slices.Equal(after, before) {
		t.Errorf("the steps have the rows %v before the split and %v after it, want the same single row", before, after)
	}
}
