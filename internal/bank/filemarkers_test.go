package bank

import (
	"testing"
	"time"
)

// Marker ids must never change, or a later release would not recognize the files that this release
// has paid.
func TestMarkersKeepTheirIDs(t *testing.T) {
	var m FileMarkers
	m.payments.Add("shop:eur", "ana:eur", "1e1", "")
	m.payments.Add("@world", "@fees", "25e-1", "EUR")
	lateInBerlin := time.Date(2026, 5, 2, 1, 0, 0, 0, time.FixedZone("", 2*60*60))
	got := m.named("pay.csv").String() + " " + m.paid(lateInBerlin).String()
	if want := "287Q6CADGJ271QMV8Z07WNP03Y 4M9XF9PP8WM10QJ8N6HRDZTDMT"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
