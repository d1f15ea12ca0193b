package tokens

import (
	"slices"
	"sync"
	"time"

	"raftbank/internal/client/conn"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/network/transport"
)

const (
	// keysRefreshEvery is how often the servers are asked for the bank's keys and revoked tokens. An
	// answer is valid for keysMaxAge from the time of the request.
	keysRefreshEvery = 5 * time.Second
	keysMaxAge       = 10 * time.Second
	// keysRetryEvery separates the attempts while a refresh is overdue, and keysUrgentEvery while no
	// token can be accepted.
	keysRetryEvery  = time.Second
	keysUrgentEvery = 50 * time.Millisecond
	// leaderWait is how long a call waits for a leader's list. It is a payment's default deadline.
	leaderWait = 3 * time.Second
	// otherListsWait is how long a new client waits for the other clusters' lists once it has one.
	// The lists differ if a revocation has failed halfway.
	otherListsWait = time.Second
)

// tokenLists has what the servers have said about tokens: the bank's keys, and the lists of
// revocations. Only a leader's list is complete. The methods ask and close take mu, and the caller
// of any other holds it.
type tokenLists struct {
	mu sync.Mutex
	// guarded by mu
	keys       *keys.Verifier           // nil until a server has answered; replaced, never modified
	known      map[[32]byte]*keys.Token // tokens that are valid under keys, by their SHA-256
	revoked    transport.Revocations
	answeredAt time.Time // when the newest request that was answered began
	completeAt time.Time // the same for a complete list
	// complete has the clusters that have ever sent a complete list. The others are awaited until
	// othersBy, which is zero before the first such list.
	complete     map[shard.ID]bool
	othersBy     time.Time
	asking       map[shard.ServerID]bool // a request is in progress
	failed       map[shard.ServerID]bool // the last request has failed
	firstAskedAt time.Time
	askedAt      time.Time
	answered     chan struct{} // closed and replaced whenever a request ends
	closed       bool
}

func newTokenLists() *tokenLists {
	return &tokenLists{
		complete: map[shard.ID]bool{},
		asking:   map[shard.ServerID]bool{},
		failed:   map[shard.ServerID]bool{},
		answered: make(chan struct{}),
	}
}

// confirms reports whether a complete list is recent enough to accept tokens.
func (l *tokenLists) confirms(now time.Time) bool { return now.Sub(l.completeAt) < keysMaxAge }

// refresh asks the servers if that is due. Without a recent complete list, it releases mu and waits
// for one, unless the session knows that no leader can be reached.
// It returns the time at which it last looked at the lists.
func (l *tokenLists) refresh(v *conn.View) (now time.Time) {
	began := time.Now()
	for now = began; !l.closed; now = time.Now() {
		usable := l.confirms(now) && !l.awaitsOthers(v, now)
		if l.due(now, usable) {
			l.askAll(v.Latest(), now)
		}
		if usable {
			return now
		}
		if !l.confirms(now) && (l.futile(v, now) || now.Sub(began) >= leaderWait) {
			return now
		}
		answered := l.answered
		l.mu.Unlock()
		select {
		case <-answered:
		case <-time.After(keysUrgentEvery):
		}
		l.mu.Lock()
	}
	return now
}

// due reports whether it is time to ask the servers again.
func (l *tokenLists) due(now time.Time, usable bool) bool {
	sinceAsked := now.Sub(l.askedAt)
	if !usable {
		return sinceAsked >= keysUrgentEvery
	}
	return now.Sub(l.completeAt) >= keysRefreshEvery && sinceAsked >= keysRetryEvery
}

// awaitsOthers reports whether a new client still waits for the list of a cluster that may answer.
func (l *tokenLists) awaitsOthers(v *conn.View, now time.Time) bool {
	if !now.Before(l.othersBy) {
		return false
	}
	mayAnswer := func(s shard.Server) bool { return !l.failed[s.ID] }
	return slices.ContainsFunc(v.Latest().Topology.Clusters, func(c shard.Cluster) bool {
		return !l.complete[c.Shard] && slices.ContainsFunc(c.Servers, mayAnswer)
	})
}

// futile reports whether a payment would not wait for a leader either. The first requests get their
// time in any case, because a follower's keys are enough to show the status.
func (l *tokenLists) futile(v *conn.View, now time.Time) bool {
	why := v.Unready()
	if why == nil || now.Sub(l.firstAskedAt) < conn.DialTimeout {
		return false
	}
	return v.Options.FailFast || conn.IsSetupError(why)
}

// askAll asks every server that is not being asked, so that a silent one delays no other.
func (l *tokenLists) askAll(v *conn.View, now time.Time) {
	if l.firstAskedAt.IsZero() {
		l.firstAskedAt = now
	}
	l.askedAt = now
	for _, s := range v.Topology.Servers() {
		if !l.asking[s.ID] {
			l.asking[s.ID] = true
			v.Go(func() { l.ask(v, s, now) })
		}
	}
}

// ask asks one server, and wakes the waiting calls.
func (l *tokenLists) ask(v *conn.View, s shard.Server, began time.Time) {
	hello, err := v.AskHello(v.Context(), s)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.asking[s.ID] = false
	l.failed[s.ID] = err != nil
	if err == nil {
		l.add(hello, began)
	}
	close(l.answered)
	l.answered = make(chan struct{})
}

// add stores the keys and revocations that a server was asked for at the given time. That server may
// lag behind the others, so revocations are only added, never removed.
func (l *tokenLists) add(hello *wire.HelloReply, askedAt time.Time) {
	if l.keys == nil || !slices.Equal(l.keys.Keys, hello.Keys) {
		l.keys = &keys.Verifier{Bank: hello.Bank, Keys: hello.Keys}
		l.known = map[[32]byte]*keys.Token{}
	}
	l.revoked.Add(hello.Revoked)
	if askedAt.After(l.answeredAt) {
		l.answeredAt = askedAt
	}
	if hello.PartialList {
		return
	}
	if askedAt.After(l.completeAt) {
		l.completeAt = askedAt
	}
	if l.othersBy.IsZero() {
		l.othersBy = time.Now().Add(otherListsWait)
	}
	l.complete[hello.Shard] = true
}

// close keeps further requests from starting.
func (l *tokenLists) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
}
