package replica

// loadTicks is about how many ticks the load is averaged over, since batches arrive unevenly.
const loadTicks = 16

// load measures how busy a replica is, for the allowances that depend on it.
type load struct {
	applied, rowCount uint64 // at the last tick
	accepted          int    // payments that the leader has accepted since then

	entries, rows, payments average
}

// tick adds the last tick to the averages.
func (l *load) tick(applied, rowCount uint64) {
	l.entries.add(int(applied - l.applied))
	l.rows.add(int(rowCount - l.rowCount))
	l.payments.add(l.accepted)
	l.applied, l.rowCount = applied, rowCount
	l.accepted = 0
}

// average is an exponential moving average of a count per tick.
type average struct {
	sum int // loadTicks times the average
}

func (a *average) add(count int) {
	a.sum -= (a.sum + loadTicks - 1) / loadTicks // rounded up, so that it reaches 0
	a.sum += count
}

// times returns the average multiplied by work, which is the cost of one counted item.
func (a *average) times(work int) int { return a.sum * work / loadTicks }
