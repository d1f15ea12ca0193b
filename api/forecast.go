package api

import "time"

// Forecast estimates from recent payments what splitting a cluster would give. It assumes payments
// in batches, servers that are limited by CPU time, and new machines for the new cluster.
type Forecast struct {
	// CannotTell says why there is no estimate. The fields after Sample are then empty.
	CannotTell string          `json:"cannot_tell,omitempty"`
	Sample     int             `json:"sample"`           // how many of the newest payments were read
	Since      time.Time       `json:"since,omitzero"`   // the commit time of the oldest
	CrossShare float64         `json:"cross_share"`      // of the payments that cross clusters now, from 0 to 1
	Splits     []SplitForecast `json:"splits,omitempty"` // for each cluster that can be split
	All        *SplitForecast  `json:"all,omitempty"`    // for splitting each of several clusters once
}

// SplitForecast describes the whole bank after a split.
type SplitForecast struct {
	Cluster    string  `json:"cluster,omitempty"` // the one that is split
	CrossShare float64 `json:"cross_share"`       // of the payments that would cross clusters, from 0 to 1
	Capacity   float64 `json:"capacity"`          // in payments a second, as a multiple of today's
}

// Of returns the forecast for splitting a cluster, such as C1, or nil.
func (f *Forecast) Of(cluster string) *SplitForecast {
	for i := range f.Splits {
		if f.Splits[i].Cluster == cluster {
			return &f.Splits[i]
		}
	}
	return nil
}
