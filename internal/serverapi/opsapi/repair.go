package opsapi

import "time"

// RepairOptions configure a repair of the history from a backup.
type RepairOptions struct {
	// Time selects a backup by its Backup.Time. The zero value selects the newest.
	Time time.Time
	// Verify, if not nil, is called once before the first row of the backup is used. Its error ends
	// the repair.
	Verify func() error
	// Progress, if not nil, is called while the servers check their storage.
	Progress func(StorageCheck)
}

// Repair is the result of a repair of the history from a backup.
type Repair struct {
	Point string `json:"point"` // the backup's name
	// Blocks counts the blocks that servers took from the backup, and not from each other.
	Blocks int `json:"blocks"`
	// StorageCheck is the check that followed the repair. If damage remains, its Error says why the
	// backup did not help.
	StorageCheck
}
