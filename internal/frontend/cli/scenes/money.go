package scenes

import (
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/server/trace"
)

// maxAccounts is the most accounts that a scene shows.
const maxAccounts = 4

// Account is a payer or a payee as its cluster has it: on the server that has applied the most.
type Account struct {
	Number uint64 `json:"number,string"`
	// Amounts is nil while no event says what they are.
	Amounts *Amounts `json:"amounts,omitzero"`
	// Effect is what the scene's transfers last did to it: "reserved", "pending", "moved", "released",
	// "refused", or "".
	Effect string `json:"effect"`
}

// Amounts are copied from a trace.Account.
type Amounts struct {
	Cluster   string `json:"cluster"`
	Unit      string `json:"unit"` // the currency's code, which may be empty
	Balance   string `json:"balance"`
	Reserved  string `json:"reserved"`
	PendingIn string `json:"pending_in"`
	Available string `json:"available"`

	applied uint64
}

// money follows a few accounts through the events.
type money struct {
	topology *shard.Topology
	accounts []Account
	clusters map[string]progress
	steps    []*Step // those that have their accounts
}

// progress says how far the record of a cluster's accounts goes.
type progress struct {
	commit uint64 // the highest commit index of its servers
	// An entry up to blindIndex may have changed an account without a record of that. The event at
	// blindPosition is the latest that revealed this.
	blindIndex    uint64
	blindPosition int
}

// addMoney gives each step the accounts of some transfers. The scene has the events from first to end.
func (h *History) addMoney(scene *Scene, transfers map[string]bool, first, end int) {
	m := money{topology: h.bank.Topology(), accounts: accountsOf(transfers, h.events[:end]), clusters: map[string]progress{}}
	scene.TooManyAccounts = len(m.accounts) > maxAccounts
	if scene.TooManyAccounts || len(m.accounts) == 0 {
		return
	}
	for _, s := range h.base { // their events are dropped
		m.forget(clusterOf(m.topology, s.Server), s.Commit, 0)
	}
	next := 0
	for _, step := range scene.Steps {
		for ; next <= step.position; next++ {
			e := &h.events[next]
			if m.apply(e, next) && next >= first {
				m.setEffects(e, transfers)
			}
		}
		step.Accounts = slices.Clone(m.accounts)
		m.steps = append(m.steps, step)
	}
}

// accountsOf returns the payers and payees of some transfers, but at most one more than maxAccounts.
func accountsOf(transfers map[string]bool, events []event) (list []Account) {
	for i := range events {
		for _, t := range events[i].Transfers {
			for _, number := range []uint64{t.Payer, t.Payee} {
				a := Account{Number: number}
				if number != 0 && transfers[t.ID] && len(list) <= maxAccounts && !slices.Contains(list, a) {
					list = append(list, a)
				}
			}
		}
	}
	return list
}

// apply takes the amounts from the event at a position. It reports whether the event is the first of
// its cluster to commit an entry.
func (m *money) apply(e *event, position int) (commitsFirst bool) {
	if e.fault != nil {
		return false
	}
	cluster := clusterOf(m.topology, e.Server)
	p := m.clusters[cluster]
	if e.State.Commit > p.commit {
		commitsFirst = e.Kind == trace.Committed
		if !commitsFirst || e.Partial || e.Index > p.commit { // some of the changes have no record
			m.forget(cluster, e.State.Commit, position)
		} else {
			p.commit = e.State.Commit
			m.clusters[cluster] = p
		}
	}
	for i := range m.accounts {
		for _, recorded := range e.Accounts {
			if recorded.Number == m.accounts[i].Number {
				m.take(i, recorded, e.Kind == trace.Received)
			}
		}
	}
	return commitsFirst
}

// forget drops the amounts of a cluster that has committed entries of unknown effect, up to an index.
func (m *money) forget(cluster string, index uint64, position int) {
	index = max(index, m.clusters[cluster].commit)
	m.clusters[cluster] = progress{commit: index, blindIndex: index, blindPosition: position}
	for i, a := range m.accounts {
		if a.Amounts != nil && a.Amounts.Cluster == cluster {
			m.accounts[i] = Account{Number: a.Number}
		}
	}
}

// take sets the amounts of m.accounts[i], unless they come from a server that lags. The amounts that
// a request finds are also those of the earlier steps that have none, because any change in between
// would have been recorded, or would have moved blindPosition.
func (m *money) take(i int, a trace.Account, ofRequest bool) {
	p := m.clusters[a.Cluster]
	known := m.accounts[i].Amounts
	if a.Applied < p.blindIndex || known != nil && a.Applied <= known.applied {
		return
	}
	amounts := &Amounts{
		Cluster: a.Cluster, Unit: a.Currency, applied: a.Applied,
		Balance: a.Balance, Reserved: a.Reserved, PendingIn: a.PendingIn, Available: a.Available,
	}
	m.accounts[i].Amounts = amounts
	if known != nil || !ofRequest {
		return
	}
	for _, step := range m.steps {
		if step.position >= p.blindPosition && step.Accounts[i].Amounts == nil {
			step.Accounts[i].Amounts = amounts
		}
	}
}

// setEffects notes what the results in an event have done to the accounts of the event's cluster.
func (m *money) setEffects(e *event, transfers map[string]bool) {
	cluster := clusterOf(m.topology, e.Server)
	for _, t := range e.Transfers {
		for i, a := range m.accounts {
			here := a.Amounts != nil && a.Amounts.Cluster == cluster
			if here && transfers[t.ID] && (a.Number == t.Payer || a.Number == t.Payee) {
				m.accounts[i].Effect = effectOn(a.Number, t)
			}
		}
	}
}

func effectOn(account uint64, t trace.Transfer) string {
	switch {
	case t.State == "prepared" && account == t.Payer:
		return "reserved"
	case t.State == "prepared":
		return "pending"
	case t.State == "committed":
		return "moved"
	case t.Row == "abort":
		return "released"
	}
	return "refused"
}
