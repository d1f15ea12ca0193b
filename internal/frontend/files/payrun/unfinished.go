package payrun

import (
	"slices"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/files/payfile"
)

// maxFirstUnfinished is the number of lines in Unfinished.First.
const maxFirstUnfinished = 10

// Unfinished describes the lines that a run has sent without getting an outcome. They are not refused:
// resuming the batch finishes them under their own ids.
type Unfinished struct {
	First []UnfinishedLine // the first few, in the order of the file
	// Silent has the clusters that did not answer, in ascending order. It omits overloaded ones.
	Silent []int
}

// UnfinishedLine is a line that was not applied, or whose outcome is unknown.
type UnfinishedLine struct {
	payfile.Payment
	Why string
}

// unanswered is what a line keeps of a result without an outcome.
type unanswered struct {
	outcome client.Outcome // client.Unavailable or client.Unknown
	silent  int            // the cluster that did not answer, or 0
	detail  string
}

func unansweredOf(result client.Result) *unanswered {
	u := &unanswered{outcome: result.Outcome, detail: result.Detail}
	if result.Cause == "" || result.Cause == client.CauseNoServer || result.Cause == client.CauseNotServing {
		u.silent = result.Shard
	}
	return u
}

func (u *unanswered) why() string {
	what := "not applied"
	if u.outcome == client.Unknown {
		what = "unknown"
	}
	if u.silent == 0 {
		return what + ": " + u.detail
	}
	return what + ": no answer from " + shard.ID(u.silent).String()
}

// noteUnfinished adds the lines of a finished window that got no outcome to the summary.
func (r *Run) noteUnfinished(window []line) {
	all := &r.unfinished
	for i := range window {
		p := &window[i]
		if p.unanswered == nil {
			continue
		}
		why := p.unanswered.why()
		if len(all.First) < maxFirstUnfinished {
			all.First = append(all.First, UnfinishedLine{p.Payment, why})
		}
		if len(r.summary.Unfinished) < maxListed {
			r.summary.Unfinished = append(r.summary.Unfinished, r.listedLine(p, why))
		}
		cluster := p.unanswered.silent
		at, found := slices.BinarySearch(all.Silent, cluster)
		if cluster != 0 && !found {
			all.Silent = slices.Insert(all.Silent, at, cluster)
		}
	}
}
