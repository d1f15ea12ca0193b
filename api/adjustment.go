package api

// Statuses of a HoldInfo whose hold was never placed. Its id cannot be used again.
const (
	HoldDeclined  = "declined"
	HoldCancelled = "cancelled"
)

// Placed reports whether the hold has set money aside, now or earlier.
func (h HoldInfo) Placed() bool { return h.Status != HoldDeclined && h.Status != HoldCancelled }

// AdjustmentInfo is an accepted adjustment of a hold. One of Increase and Decrease is set.
type AdjustmentInfo struct {
	ID       ID     `json:"id"`
	Increase Amount `json:"increase,omitzero"`
	Decrease Amount `json:"decrease,omitzero"` // as applied: at most what was left of the hold
	Forced   bool   `json:"forced,omitempty"`
	TimeNs   int64  `json:"time_ns"`
	Text     string `json:"text,omitempty"` // the adjustment's note; decode it with client.ParseNote
	Actor    Actor  `json:"actor,omitzero"`
}
