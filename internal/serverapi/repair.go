package serverapi

// RepairRequest is one step of a repair from a backup. The server keeps nothing between steps.
type RepairRequest struct {
	// Before limits RepairReply.Needed to rows before that position.
	Before uint64 `json:"before"`
	// Scan asks for the erasures among a range of rows. The server may stop early; see
	// RepairReply.Scanned.
	Scan *RowRange `json:"scan,omitempty"`
	// Write replaces damaged blocks.
	Write *BackupRows `json:"write,omitempty"`
}

// BackupRows are whole blocks of a cluster's history, taken from a backup.
type BackupRows struct {
	First uint64 `json:"first"` // the position of the first row
	Rows  []byte `json:"rows"`
	// Applied says that the erasures in the first Applied rows of the history have already been
	// applied to Rows.
	Applied uint64 `json:"applied"`
	// Previous and Next are the backup's rows on either side, if it has them.
	Previous []byte `json:"previous,omitempty"`
	Next     []byte `json:"next,omitempty"`
}

// RepairReply answers a RepairRequest.
type RepairReply struct {
	// Needed are the newest damaged rows that no peer has supplied, up to 1 MB; nil: there are none.
	Needed *RowRange `json:"needed,omitempty"`
	Rows   uint64    `json:"rows"` // the length of the history

	// Scanned is the position at which the scan has stopped. It does not pass a damaged block.
	Scanned uint64   `json:"scanned,omitempty"`
	Erased  []uint64 `json:"erased,omitempty"` // the positions of the text that those rows erase

	Repaired int    `json:"repaired,omitempty"` // blocks that were written
	Refusal  string `json:"refusal,omitempty"`  // why the rows were not used
}
