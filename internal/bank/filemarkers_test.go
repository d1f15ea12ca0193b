package bank

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// Marker ids must never change, or a later release would not recognize the files that this release
// has paid.
func TestMarkersKeepTheirIDs(t *testing.T) {
	var m FileMarkers
	m.payments.Add("shop:eur", "ana:eur", "1e1", "")
	m.payments.Add("@world", "@fees", "25e-1", "EUR")
	lateInBerlin := time.Date(2026, 5, 2, 1, 0, 0, 0, time.FixedZone("", 2*60*60))
	got := m.named("pay.csv").String() + " " + m.paid(markerDay(lateInBerlin)).String()
	if want := "287Q6CADGJ271QMV8Z07WNP03Y 4M9XF9PP8WM10QJ8N6HRDZTDMT"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestMarkersOfCopiesAndFailedUndosKeepTheirIDs(t *testing.T) {
	now := time.Date(2026, 5, 1, 12, 0, 0, 0, time.UTC)
	var sample LineSample
	sample.Add(HashLine("shop:eur", "ana:eur", "1e1", ""))
	var digests IDDigests
	digests.Lines.Add("shop:eur", "ana:eur", "1e1", "", "May")
	digests.WithIDs.Add("shop:eur", "ana:eur", "1e1", "", "May", "7")
	failed := FailedUndo{Payment: client.ID{1}, From: 1, To: 2, Reference: "May", day: markerDay(now)}

	require.Equal(t, "[14FYMJWV6PCM8EE194NFNSXH4D 3SCN1AE8QABGWKD873A5WAT1W0 2A4BMBA0T8482HMP8NYZH3CJY2 2Z7GB754V601TD59QCCF970Z8Y]", fmt.Sprint(sample.Markers(NewFileBatch("may"), now)))
	require.Equal(t, "[3THZED1ZCYH5P3JV8NNKSZ1GX9 2W72P4Q7DDM4BAQKYZ3TV93D0H]", fmt.Sprint(digests.Markers(now)))
	require.Equal(t, "449A05R9PYP9DRWNW23TBYG0PD", failed.marker(failed.Payment).String())
}
