package bank

import "testing"

func TestBatchIDs(t *testing.T) {
	named, again := NewFileBatch("payday"), NewFileBatch("payday")
	if named.ID(7) != again.ID(7) || named.ID(7) == named.ID(8) || named.ID(7) == NewFileBatch("payday-2").ID(7) {
		t.Error("ids must depend on the name and the line, and on nothing else")
	}
	drawn := NewFileBatch("01j9zq6x3k4m8n2p5r7t9v1w3y")
	if drawn.Name != "01J9ZQ6X3K4M8N2P5R7T9V1W3Y" {
		t.Errorf("batch is called %s", drawn.Name)
	}
	if got := drawn.ID(1).String(); got[:9] != "01J9ZQ6X3" {
		t.Errorf("id %s does not begin with the batch's time", got)
	}
	if drawn.ID(1) == drawn.ID(2) {
		t.Error("two lines have the same id")
	}
}
