package serverapi

// Decimals is what one server knows about the decimal places of currencies. The keys are currency codes.
type Decimals struct {
	Confirmed  bool           `json:"confirmed"`        // the shard's log has a table
	Recorded   map[string]int `json:"recorded"`         // in the shard's log
	Configured map[string]int `json:"configured"`       // in the server's configuration
	InUse      []string       `json:"in_use,omitempty"` // the currencies of the shard's accounts, if requested
}
