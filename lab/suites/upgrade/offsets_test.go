//go:build upgrade

package upgrade

import "testing"

// TestFinishRecordsOffsetsOfEarlierCloses upgrades a bank in which 0.3.0 has closed a period.
func TestFinishRecordsOffsetsOfEarlierCloses(t *testing.T) {
	u := storedBank(t, "3-closed")
	u.run(0, "upgrade finish", "The upgrade is finished")
	u.run(0, "datastore --all -o json", "offset of the time zone")
	u.run(0, "totals -o json --from 2027-01-04 --to 2027-01-07", `"revenue":"1"`)
	u.run(0, "books close 2026-12-06")
	u.run(0, "books trial-balance")
}
