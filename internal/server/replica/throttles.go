package replica

import "raftbank/internal/server/raftgroup"

// throttleLogTicks is the least time between two log lines about one quota: a minute.
const throttleLogTicks = 1200

// Names of the quotas that are not a class of queries, as metrics and logs show them.
const (
	queuedQuota  = "queued_queries"
	cancelsQuota = "cancellations"
	refundsQuota = "refunds"
	scansQuota   = "scans"
)

// quota returns the name of a class's allowance.
func (c queryClass) quota() string {
	return [queryClasses]string{
		poisonQuery:    "aborts",
		idQuery:        "id_lookups",
		nameQuery:      "name_lookups",
		eventQuery:     "events",
		rowQuery:       "history_rows",
		expensiveQuery: "expensive_queries",
	}[c]
}

// throttles counts the requests that each quota has delayed or refused.
type throttles struct {
	counts  map[string]uint64
	nextLog map[string]uint64 // tick
}

func newThrottles() throttles {
	counts := map[string]uint64{queuedQuota: 0, cancelsQuota: 0, refundsQuota: 0, scansQuota: 0}
	for class := cheapQuery + 1; class < queryClasses; class++ {
		counts[class.quota()] = 0
	}
	return throttles{counts: counts, nextLog: map[string]uint64{}}
}

// throttled counts a request that a quota has delayed or refused. The token's name appears only in
// the log, because metrics can be read without authentication.
func (r *Replica) throttled(conn uint64, quota string) {
	t := &r.queries.throttles
	t.counts[quota]++
	token := r.queries.tokens[conn]
	if token == "" || r.Group.Now() < t.nextLog[quota] {
		return
	}
	t.nextLog[quota] = r.Group.Now() + throttleLogTicks
	r.out.Events = append(r.out.Events, raftgroup.Event{
		Level: raftgroup.LevelInfo, Text: "throttling a token", Attrs: []any{"token", token, "quota", quota},
	})
}
