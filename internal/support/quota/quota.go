package quota

// Holder is the party that a cost is charged to. The zero Holder stands for callers that cannot be
// told apart: together they may use the whole quota.
type Holder struct {
	token string
	conn  uint64
}

// HolderOf returns the holder of a request. All connections with tokens of one name are one holder,
// so opening more connections gains nothing. Without a token, each connection is its own holder;
// conn is 0 if the connection is not known either.
func HolderOf(token string, conn uint64) Holder {
	if token != "" {
		return Holder{token: token}
	}
	return Holder{conn: conn}
}

// Quota counts how much of a resource each holder uses. Its user chooses the unit.
type Quota struct {
	size, used int
	held       map[Holder]int // has no zero values and no zero Holder
}

// New returns an unused quota.
func New(size int) *Quota { return &Quota{size: size, held: map[Holder]int{}} }

// Size returns the amount that all holders share.
func (q *Quota) Size() int { return q.size }

// Free returns the unused amount. It is negative if Charge has overdrawn the quota.
func (q *Quota) Free() int { return q.size - q.used }

// Held returns the amount that is charged to h.
func (q *Quota) Held(h Holder) int { return q.held[h] }

// Take charges cost to h if the package's rule allows it, and reports whether it did.
func (q *Quota) Take(h Holder, cost int) bool {
	if q.held[h]+cost > q.Free() {
		return false
	}
	q.Charge(h, cost)
	return true
}

// Charge charges a cost that has been incurred already and so cannot be refused.
func (q *Quota) Charge(h Holder, cost int) {
	q.used += cost
	if h == (Holder{}) {
		return
	}
	switch held := q.held[h] + cost; {
	case held < 0:
		panic("quota: a holder released more than it held")
	case held == 0:
		delete(q.held, h)
	default:
		q.held[h] = held
	}
}

// Release returns a cost that was charged to h.
func (q *Quota) Release(h Holder, cost int) { q.Charge(h, -cost) }

// Reset releases everything. A quota that is reset at intervals limits a rate.
func (q *Quota) Reset() {
	q.used = 0
	clear(q.held)
}
