package replica

import (
	"fmt"
	"slices"

	"raftbank/internal/core/wire"
	"raftbank/internal/server/view"
	"raftbank/internal/support/invariant"
)

// Questions of clients are paid for by what they cost, not by their number: a few bytes may ask for thousands of rows. So they
// wait in lines, one for each connection and kind, and a turn answers as many as it has work to give. The lines take turns, and a
// newcomer comes first: who asks little is served at once, however much others ask. Transfers and their ends do not wait here.
//
// Work is counted in about microseconds of the loop's time.
const (
	// turnWork is for the questions of each kind in a turn.
	turnWork = 500
	// smallWork is what a small question costs at most. Others are dear.
	smallWork = 40
	// dearWork is for dear questions in each tick: a fiftieth of the time. While the log stands still for quietTicks there is nobody
	// whom they could hold up, and they get quietWork.
	dearWork   = 1_000
	quietWork  = 25_000
	quietTicks = 20
	// poisonWork is for poison in each tick. It writes rows for ever, so it has a share of its own. After an outage honest
	// clients end with it all that they had under way: as much may be saved up as 32,768 transfers take.
	poisonWork  = 2_000
	poisonSaved = 32_768 * poisonedWork
	// maxDear is how many dear questions of one connection wait; above: BUSY.
	maxDear = 64
	// maxUnsent is how many bytes of answers a connection may leave unread before its questions wait: 256 KiB.
	maxUnsent = 256 << 10
)

// questionKind says out of which share of the time a question is answered.
type questionKind uint8

const (
	smallQuestion questionKind = iota
	poisonQuestion
	dearQuestion
	questionKinds
)

// questions are those that clients have asked and that no turn had room for yet.
type questions struct {
	kinds [questionKinds]lines
	bytes int // of all that wait
	// applied is the log's state at the last tick, moved the tick at which it changed last.
	applied, moved uint64
}

// lines are the questions of one kind, by connection.
type lines struct {
	all   map[uint64]*line
	order []*line // that have questions; the first one is next
	// allowance is the work that is left for them. Below 0 it is owed.
	allowance int
	// unread says that nobody in order reads its answers, until the next tick.
	unread bool
}

// line holds the questions of one connection.
type line struct {
	conn      uint64
	questions []wire.Message
	bytes     int
}

func (q *questions) init() {
	for i := range q.kinds {
		q.kinds[i].all = map[uint64]*line{}
	}
	q.kinds[dearQuestion].allowance, q.kinds[poisonQuestion].allowance = dearWork, poisonSaved
}

// waits reports whether a turn would answer something.
func (q *questions) waits() bool {
	for i := range q.kinds {
		if l := &q.kinds[i]; len(l.order) > 0 && !l.unread && (questionKind(i) == smallQuestion || l.allowance > 0) {
			return true
		}
	}
	return false
}

// tick gives each kind its next share of the time.
func (q *questions) tick(now, applied uint64) {
	if applied != q.applied {
		q.applied, q.moved = applied, now
	}
	work := dearWork
	if now-q.moved >= quietTicks {
		work = quietWork
	}
	dear, poison := &q.kinds[dearQuestion], &q.kinds[poisonQuestion]
	dear.allowance = min(dear.allowance+work, work)
	poison.allowance = min(poison.allowance+poisonWork, poisonSaved)
	for i := range q.kinds {
		q.kinds[i].unread = false
	}
}

// conns returns the connections that wait for an answer.
func (q *questions) conns() (conns []uint64) {
	for i := range q.kinds {
		for _, at := range q.kinds[i].order {
			conns = append(conns, at.conn)
		}
	}
	return conns
}

// close drops what a connection asked that has ended.
func (q *questions) close(conn uint64) {
	for i := range q.kinds {
		l := &q.kinds[i]
		if at := l.all[conn]; at != nil {
			q.bytes -= at.bytes
			delete(l.all, conn)
			l.order = slices.DeleteFunc(l.order, func(other *line) bool { return other == at })
		}
	}
}

// add puts a question into its connection's line.
func (l *lines) add(conn uint64, m wire.Message, bytes int) {
	at := l.all[conn]
	switch {
	case at == nil:
		at = &line{conn: conn}
		l.all[conn] = at
		l.order = slices.Insert(l.order, 0, at)
	case len(at.questions) == 0:
		l.order = append(l.order, at)
	}
	at.questions = append(at.questions, m)
	at.bytes += bytes
	l.unread = false
}

// next takes a question of the first line whose answers are read; nil: there is none. unsent may be nil.
func (l *lines) next(unsent func(conn uint64) int) (conn uint64, m wire.Message) {
	for range l.order {
		at := l.order[0]
		l.order = l.order[1:]
		if unsent != nil && unsent(at.conn) > maxUnsent {
			l.order = append(l.order, at)
			continue
		}
		m, at.questions = at.questions[0], at.questions[1:]
		at.bytes -= wire.MemoryOf(m)
		if len(at.questions) > 0 {
			l.order = append(l.order, at)
		}
		return at.conn, m
	}
	l.unread = true
	return 0, nil
}

// lineUp lets a question wait for its turn, which may be this one.
func (r *Replica) lineUp(conn uint64, m wire.Message) {
	q, c := &r.questions, call{conn: conn, request: wire.HeaderOf(m).Request}
	bound := wire.MaxAsked
	if wire.TypeOf(m) == wire.TypeCancel {
		bound = wire.MaxCancels
	}
	if n := wire.Items(m); n > bound {
		r.answers.status(c, wire.StatusBadRequest, fmt.Sprintf("%d ids or accounts in one request: at most %d", n, bound))
		return
	}
	kind, bytes := r.kindOf(m), wire.MemoryOf(m)
	l, waits := &q.kinds[kind], line{}
	if at := l.all[conn]; at != nil {
		waits = *at
	}
	switch {
	case kind == dearQuestion && len(waits.questions) >= maxDear:
		r.refuse(c, fmt.Sprintf("too many expensive queries from this connection: %d are queued", maxDear))
	case waits.bytes+bytes > maxQuestionBytes-q.bytes: // nobody may take more than what is left for others
		r.refuse(c, "too many queries are queued")
	default:
		q.bytes += bytes
		l.add(conn, m, bytes)
	}
}

// refuse answers BUSY, and has the connection paused: who does not pause by itself would only get more of the same.
func (r *Replica) refuse(c call, why string) {
	invariant.Sometimes("replica: refused one question too many")
	r.busy(c, why)
	r.out.Pause = append(r.out.Pause, c.conn)
}

// answerQuestions works at questions, as long as this turn has work to give.
func (r *Replica) answerQuestions() {
	q := &r.questions
	q.kinds[smallQuestion].allowance = turnWork
	for i := range q.kinds {
		l := &q.kinds[i]
		for left := turnWork; left > 0 && l.allowance > 0; {
			conn, m := l.next(r.options.Unsent)
			if m == nil {
				break
			}
			work := r.workOf(m)
			left, l.allowance = left-work, l.allowance-work
			q.bytes -= wire.MemoryOf(m)
			r.serve(conn, m)
		}
	}
}

// Estimated work for parts of questions. What is looked up may have to be read from the disk.
const (
	askWork      = 2
	jsonWork     = 12
	lookupWork   = 2
	poisonedWork = 8   // an id that may get a row, on every replica, and a certificate
	statusWork   = 300 // of a server, which looks into the operating system too
	checkWork    = 60
	rowsWork     = 4  // of the datastore, with its JSON
	lineWork     = 1  // of a statement
	cutRowsWork  = 10 // rows of an audit's cut that are looked at in a microsecond
	accountsWork = 50 // accounts likewise
	rawRowsWork  = 3  // rows that are told as they are in a microsecond
)

func (r *Replica) kindOf(m wire.Message) questionKind {
	if q, ok := m.(*wire.InquireRequest); ok && q.Poison {
		return poisonQuestion
	}
	if r.workOf(m) > smallWork {
		return dearQuestion
	}
	return smallQuestion
}

// workOf estimates what a question costs.
func (r *Replica) workOf(m wire.Message) int {
	sum := r.state.Customers() / accountsWork // for adding up all accounts
	switch m := m.(type) {
	case *wire.InquireRequest:
		if m.Poison {
			return askWork + poisonedWork*len(m.Items)
		}
	case *wire.QueryRequest:
		if m.Kind == wire.QueryStatement {
			return jsonWork + lineWork*view.Lines(m)
		}
		if m.Kind == wire.QueryDecimals {
			return r.decimalsWork(m)
		}
		if m.Kind == wire.QueryRows {
			return askWork + min(int(m.Limit), maxRawRows)/rawRowsWork
		}
		if m.Kind == wire.QueryEvents {
			_, rows, _ := view.EventRows(r.state, m)
			return jsonWork + rowsWork*rows
		}
		if list := m.Kind == wire.QueryAccounts || m.Kind == wire.QueryHolds || m.Kind == wire.QueryHoldsFor || m.Kind == wire.QueryClosing; list {
			rows := 0
			if cut, known := r.state.Cut(view.CutOf(m)); known && m.Kind == wire.QueryClosing {
				rows = int(min(r.state.RowCount()-cut.Rows, maxCutRows)) / cutRowsWork
			}
			named := len(m.Names) + len(m.Accounts)
			if named == 0 && m.ID.IsZero() {
				named = view.Lines(m)
			}
			return jsonWork + rowsWork*max(1, named) + rows
		}
		return jsonWork + 4*lookupWork
	case *wire.AuditRequest:
		if cut, known := r.state.Cut(m.Number); known && m.Step == wire.AuditCollect {
			return askWork + int(min(r.state.RowCount()-cut.Rows, maxCutRows))/cutRowsWork + sum
		}
		return askWork
	case *wire.AdminRequest:
		switch m.Kind {
		case wire.AdminDatastore:
			return rowsWork * view.MaxRows
		case wire.AdminInDoubt:
			return jsonWork + rowsWork*min(r.state.PreparedCount(), view.MaxUnfinished)
		case wire.AdminCheck:
			return checkWork + sum
		case wire.AdminStatus:
			return statusWork
		}
		return jsonWork + 4*lookupWork
	}
	return askWork + lookupWork*wire.Items(m)
}
