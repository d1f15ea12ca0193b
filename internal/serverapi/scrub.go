package serverapi

import "raftbank/internal/serverapi/opsapi"

// StorageStatus is returned by the client as the servers send it.
type StorageStatus = opsapi.StorageStatus

// RowRange is a part of StorageStatus.
type RowRange = opsapi.RowRange

// ScrubRequest makes a server scrub at full speed for the next ten seconds.
type ScrubRequest struct {
	Pass int64 `json:"pass"` // from the last reply; 0 begins a new pass
}

// ScrubReply says how far a pass is.
type ScrubReply struct {
	Pass    int64         `json:"pass"`
	Done    bool          `json:"done"` // that pass or a later one is complete
	Storage StorageStatus `json:"storage"`
}
