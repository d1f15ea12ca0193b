package sim

import (
	"fmt"
	"maps"

	"raftbank/internal/core/ledger"
)

// revocation returns the revocation of an id or a name for a random number. Names and requests are
// few, so that both repeat.
func revocation(n int) ledger.Change {
	if n%2 == 0 {
		return ledger.Revocation{Token: fmt.Sprintf("token-%d", n), Until: 1 << 40}.Change()
	}
	return ledger.RevokeName(fmt.Sprintf("name-%d", n%4), uint64(n%3))
}

// refRevocation is the reference for a revoked name. It is zero for an id.
type refRevocation struct {
	request string
	cutoff  int64
}

// revokeName is the reference for ChangeRevokeName.
func (s *refShard) revokeName(c ledger.Change) {
	request, name := string(c[1:9]), string(c[9:])
	if s.revoked[name].request != request {
		s.revoked[name] = refRevocation{request: request, cutoff: s.timeNs/1e9 + 62}
		s.noteRevocation()
	}
}

// revocationsAreRight checks that a server at the end of its log has the reference's revocations,
// and all that were acknowledged.
func (k *checker) revocationsAreRight(t *shardTruth, s *server) {
	cutoffs := map[string]int64{}
	for _, v := range s.machine.State().Revoked() {
		if v.Name == "" {
			cutoffs[v.Token] = 0
		} else {
			cutoffs[v.Name] = v.Cutoff()
		}
	}
	if !maps.EqualFunc(cutoffs, t.ref.revoked, func(cutoff int64, want refRevocation) bool { return cutoff == want.cutoff }) {
		k.w.fail(CheckModel, "%s has the revocations %v, want %#v", s.name(), cutoffs, t.ref.revoked)
	}
	for _, acked := range k.w.load.clerks.revoked {
		subject := string(acked.change[9:])
		if _, has := cutoffs[subject]; !has && k.w.ancestor(t.id, acked.version) == acked.shard {
			k.w.fail(CheckDurable, "%s has forgotten that %s was revoked", s.name(), subject)
		}
	}
}
