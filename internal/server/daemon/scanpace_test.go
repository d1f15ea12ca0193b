package daemon

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestScansPauseOnlyDuringPayments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p scanPace
		pause := p.pauses(10)
		for _, step := range []struct{ work, rest time.Duration }{{scanBurst / 2, 0}, {scanBurst / 2, scanRest}, {scanBurst / 2, 0}} {
			<-time.After(step.work)
			began := time.Now()
			pause()
			if time.Since(began) != step.rest {
				t.Errorf("the scan rested for %s, want %s", time.Since(began), step.rest)
			}
		}
		if p.pauses(10) == nil {
			t.Error("a scan shortly after a payment does not rest")
		}
		<-time.After(quietAfter)
		if p.pauses(10) != nil {
			t.Error("a scan of an idle server rests")
		}
		if p.pauses(11) == nil {
			t.Error("a scan after a new payment does not rest")
		}
	})
}
