//go:build e2e && linux

package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// TestGrowForecast pays only between the two halves of C1, which a split would separate.
func TestGrowForecast(t *testing.T) {
	b := newBank(t)
	b.want(0, "grow -o table", "cannot tell", "found 0")
	b.want(0, "balance @fees --at 2099-01-01 -o json", `"provisional":true`)
	var file strings.Builder
	for i := range 1000 {
		fmt.Fprintf(&file, "%d,%d,1\n", 1+i/2, 501+i/2)
	}
	b.want(0, "file-transfer "+b.write("pay.txt", file.String()))
	b.untilText(`{"cluster":"C1","cross_share":1,"capacity":0.`, func() string { return b.want(0, "grow -o json").Out })
	const warning = "Warning: this split would lower the bank's capacity"
	b.want(2, "grow C1", warning, "was not confirmed")
	if o := b.want(2, "grow C2", "+0%"); strings.Contains(o.Err, warning) {
		t.Errorf("an idle cluster gets the warning: %s", o)
	}
	b.want(0, "grow C1 -q --prepare --data-dir "+b.DataDir(1), warning)
}
