package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/opsapi"
)

// Timing of the conservation check.
const (
	checkPause = 250 * time.Millisecond // between two passes
	checkBound = 10 * time.Second
	// maxMinorityPasses is how many passes may find a cluster without a majority before the check
	// gives up.
	maxMinorityPasses = 4
)

// noteRunning is the check's result while transfers are running.
const noteRunning = "cannot compare totals while transfers are running"

// CheckConservation compares the hashes and totals of all replicas. Totals can be compared only
// while the bank is idle, so it retries until no transfer is prepared and the log indexes are the
// same in two consecutive passes, for up to 10 s or until ctx ends. Use Audit on a busy bank.
//
// Check.OK is false only for a proven violation: two replicas with different hashes at the same
// index, an account below its credit line without a recorded cause, or a wrong total while the bank
// was idle. It is nil if no violation was found but the totals could not be compared. If some
// servers of a cluster are down, the others are checked as long as they are a majority, and Note
// says so.
//
// Errors: ErrClosed.
func (au Auditor) CheckConservation(ctx context.Context) (opsapi.Check, error) {
	out, err := au.checkConservation(ctx)
	hideInCheck(au.Topology, &out)
	return out, err
}

func (au Auditor) checkConservation(ctx context.Context) (opsapi.Check, error) {
	end := time.Now().Add(checkBound)
	var out opsapi.Check
	var before *pass
	minority := 0
	for {
		now, err := conn.Follow(au.View, func(v *conn.View) (*pass, error) { return Auditor{v}.checkPass(ctx) })
		if err != nil {
			return opsapi.Check{}, err
		}
		if ctx.Err() != nil && before != nil {
			return out, nil // this pass was cut short
		}
		out = now.judge(before)
		if out.OK != nil || time.Now().After(end) {
			return out, nil
		}
		if now.minority {
			minority++
		}
		before = now
		select {
		case <-time.After(checkPause):
			if minority < maxMinorityPasses {
				continue
			}
		case <-ctx.Done():
		}
		return out, nil
	}
}

// leaderless returns the name of the first cluster without a leader, or "".
func (p *pass) leaderless() string {
	for i := range p.shards {
		if p.shards[i].leader == nil {
			return p.shards[i].check.Cluster
		}
	}
	return ""
}

// pass is one round of answers from all servers.
type pass struct {
	shards   []shardPass
	down     int
	minority bool // some cluster had no majority of answers
	silent   *api.Error
	setupErr *api.Error // set if a server has another configuration or rejects the token
	currency string     // the currency of the founding accounts
}

// shardPass is one cluster's part of a pass.
type shardPass struct {
	check opsapi.ShardCheck
	// leader is the leader with the highest term, whose totals the check uses. It is nil unless a
	// majority answered.
	leader    *opsapi.ServerCheck
	up        int
	rejected  bool // a server has another configuration or rejects the token
	violation string
}

func (au Auditor) checkPass(ctx context.Context) (*pass, error) {
	all, err := conn.Survey[opsapi.ServerCheck](ctx, au.View, wire.AdminCheck, nil)
	if err != nil {
		return nil, err
	}
	p := &pass{silent: conn.Silent(all, wire.AdminCheck), currency: au.Topology.Currency.String()}
	for _, cluster := range all {
		s := shardPass{check: opsapi.ShardCheck{Shard: int(cluster.Shard), Cluster: cluster.Shard.String(), Totals: []api.Total{}}}
		for _, a := range cluster.Servers {
			v := a.Value
			v.Server = int(a.Server.ID)
			v.Shard = int(cluster.Shard)
			v.Up = a.Err == nil
			if v.Up {
				s.up++
			} else {
				p.down++
			}
			if e := conn.AsSetupError(a.Err); e != nil {
				p.setupErr = e
				s.rejected = true
			}
			s.check.Servers = append(s.check.Servers, v)
		}
		s.inspect()
		p.minority = p.minority || !s.hasMajority()
		p.shards = append(p.shards, s)
	}
	return p, nil
}

// hasMajority reports whether a majority of the cluster has answered. Pending servers do not count.
func (s *shardPass) hasMajority() bool {
	newest := slices.MaxFunc(s.check.Servers, func(a, b opsapi.ServerCheck) int { return cmp.Compare(a.Applied, b.Applied) })
	up := 0
	for i := range s.check.Servers {
		if v := &s.check.Servers[i]; v.Up && !slices.Contains(newest.Pending, v.Server) {
			up++
		}
	}
	return 2*up > len(s.check.Servers)-len(newest.Pending)
}

// inspect compares the cluster's replicas with each other.
func (s *shardPass) inspect() {
	all := len(s.check.Servers)
	s.compareHashes()
	for i := range s.check.Servers {
		v := &s.check.Servers[i]
		if !v.Up {
			continue
		}
		if v.Negative > 0 {
			s.violation = fmt.Sprintf("server %d of %s: %d accounts have exceeded their credit line at index %d",
				v.Server, s.check.Cluster, v.Negative, v.Applied)
		}
		if v.Leader && (s.leader == nil || v.Term > s.leader.Term) {
			s.leader = v
		}
	}
	switch {
	case s.up == 0 && s.rejected:
		s.check.Note = "the servers refuse this client's token or configuration"
	case s.up == 0:
		s.check.Note = "no server answers"
	case !s.hasMajority():
		s.leader = nil
		s.check.Note = fmt.Sprintf("%d of %d servers answer: no majority", s.up, all)
	case s.leader == nil:
		s.check.Note = "no leader"
	case s.up < all:
		s.check.Note = fmt.Sprintf("%d of %d servers answer", s.up, all)
	}
	if s.leader != nil {
		s.check.Totals, s.check.InFlight = s.leader.Totals, s.leader.Prepared
	}
}

// compareHashes compares the replicas' hashes at every log index that at least two of them have
// reported. HashesOK becomes false if any differ. It becomes true only if several replicas are up,
// and each one after the first could be compared with an earlier one. Otherwise it stays nil.
func (s *shardPass) compareHashes() {
	type point struct {
		server int
		hash   opsapi.HashAt
	}
	seen := map[uint64]point{}
	compared := 0
	first := 0
	for i := range s.check.Servers {
		v := &s.check.Servers[i]
		if !v.Up {
			continue
		}
		if first == 0 {
			first = v.Server
		}
		met := v.Server == first
		for _, h := range append(v.Hashes[:len(v.Hashes):len(v.Hashes)], v.Hash) {
			p, known := seen[h.Index]
			if !known {
				seen[h.Index] = point{server: v.Server, hash: h}
				continue
			}
			met = met || p.server != v.Server
			if p.hash.State != h.State || p.hash.Chain != h.Chain {
				s.violation = fmt.Sprintf("servers %d and %d of %s differ at index %d: state %s and %s",
					p.server, v.Server, s.check.Cluster, h.Index, p.hash.State, h.State)
			}
		}
		if met {
			compared++
		}
	}
	ok := s.violation == ""
	if !ok || (s.up > 1 && compared == s.up) {
		s.check.HashesOK = &ok
	}
}

// judge returns the result that this pass and the previous one prove. before is nil in the first
// pass. Totals are compared only if every cluster was at rest between the two.
func (p *pass) judge(before *pass) opsapi.Check {
	out := opsapi.Check{Shards: []opsapi.ShardCheck{}, Total: "0", Expected: "0"}
	all := sums{}
	violation := ""
	exact := before != nil && len(before.shards) == len(p.shards) && !p.minority // a split between the passes changes the number of shards
	for i := range p.shards {
		s := &p.shards[i]
		out.Shards = append(out.Shards, s.check)
		out.InFlight += s.check.InFlight
		if s.violation != "" {
			violation = s.violation
		}
		if s.leader == nil {
			exact = false
			continue
		}
		if err := all.add(s.leader.Totals); err != nil {
			violation = err.Error()
		}
		exact = exact && s.atRest(before.shards[i].leader)
	}
	totals, wrong := all.totals()
	out.Totals = totals
	for i := range totals {
		if totals[i].Currency == p.currency {
			out.Total, out.Expected = totals[i].Customers, owed(&totals[i])
		}
	}
	if exact && wrong != nil && violation == "" {
		violation = fmt.Sprintf("customer accounts hold %s, but the company accounts show %s", Money(wrong.Customers, wrong.Currency), Money(owed(wrong), wrong.Currency))
	}
	switch {
	case violation != "":
		out.OK, out.Note = new(bool), violation
		out.Error = &api.Error{Code: api.CodeViolation, Message: violation, Phase: wire.AdminCheck, Hint: "do not change any data directory; see docs/operate/audit.md"}
	case exact:
		ok := true
		out.OK, out.Note = &ok, p.downNote()
	case p.setupErr != nil:
		out.Note, out.Error = p.setupErr.Message, p.setupErr
	case p.silent != nil:
		out.Note, out.Error = p.silent.Message, p.silent
	case p.minority || p.leaderless() != "":
		out.Note = "cannot compare totals: a cluster has no majority"
		if !p.minority {
			out.Note = fmt.Sprintf("cannot compare totals: %s has no leader", p.leaderless())
		}
		out.Error = &api.Error{Code: api.CodeUnavailable, Message: out.Note, Phase: wire.AdminCheck, Retryable: true, Hint: "check the servers: raftbank status"}
	default:
		out.Note = noteRunning
		out.Error = &api.Error{Code: api.CodeUnavailable, Message: noteRunning, Phase: wire.AdminCheck, Retryable: true, Hint: "to get a consistent total under load: raftbank audit"}
	}
	return out
}

// atRest reports whether the cluster is idle: no transfer is prepared, every committed entry is
// applied, and the leader, its term and its applied index are those of the previous pass.
func (s *shardPass) atRest(before *opsapi.ServerCheck) bool {
	a := s.leader
	return before != nil && before.Server == a.Server && before.Term == a.Term && before.Applied == a.Applied &&
		a.Prepared == 0 && a.Applied == a.Commit
}

func (p *pass) downNote() string {
	if p.down == 0 {
		return ""
	}
	return fmt.Sprintf("%d servers do not answer and were not checked", p.down)
}
