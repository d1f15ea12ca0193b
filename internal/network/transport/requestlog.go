package transport

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/support/requestlog"
)

// These bound the requests of a connection that wait for their line, and their details. One more is
// logged at once, without an outcome.
const (
	maxUnanswered      = 1 << 14
	maxUnansweredBytes = 64 << 20
)

// maxStepBytes is how much of a request about a split is kept to recognize its repetition.
const maxStepBytes = 256

// clientLog logs the changing requests of one client's connection, each when its last answer is sent.
// The sender of an answer only counts; the goroutines of the connection and the log do the rest.
// A nil clientLog logs nothing.
type clientLog struct {
	log    *requestlog.Log
	caller requestlog.Entry // what all lines have in common
	// delegated says that the client logs its own callers, so that their payments are not logged here.
	delegated bool

	mu sync.Mutex
	// guarded by mu
	open      map[uint64]*openRequest // by request number
	openBytes int                     // of their details
	announced bool                    // a line has said that payments are left out
	lastStep  openRequest             // the last step of a split that was logged
}

type openRequest struct {
	requestlog.Entry
	payments bool // the answers can come in several replies
	answered int
	step     string // the body of a step of a split
}

// newClientLog returns nil if the server has no request log. Any client can claim to log its callers,
// so only a token with all rights is believed.
func newClientLog(log *requestlog.Log, remote string, h *wire.Hello, token *keys.Token) *clientLog {
	if log == nil {
		return nil
	}
	l := &clientLog{log: log, caller: requestlog.Entry{Remote: remote}, delegated: h.LogsCallers(), open: map[uint64]*openRequest{}}
	if token != nil {
		l.caller.Token = token.Name
		l.delegated = l.delegated && token.Rights.Allow(keys.Accounts) && token.Rights.Allow(keys.Operate)
	}
	return l
}

// forbidden logs a request that the token has no right to.
func (l *clientLog) forbidden(m wire.Message) {
	if l == nil {
		return
	}
	if r := (openRequest{Entry: l.caller}); r.describe(m) {
		r.Outcome, r.Reason, r.Refused = requestlog.Refused, "forbidden", r.Items
		r.Details = detailsOf(l.log, m)
		l.add(&r)
	}
}

// request notes a request before it is handed on.
func (l *clientLog) request(m wire.Message) {
	if l == nil || l.delegated && l.leavesOut(m) {
		return
	}
	r := openRequest{Entry: l.caller}
	if !r.describe(m) {
		return
	}
	r.Outcome = requestlog.Unknown
	r.Details = detailsOf(l.log, m)
	number := wire.HeaderOf(m).Request
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open[number] != nil || len(l.open) == maxUnanswered || l.openBytes > maxUnansweredBytes {
		l.add(&r)
	} else {
		l.open[number] = new(r)
		l.openBytes += r.Details.Size()
	}
}

// leavesOut reports whether a request is a payment. For the first one it logs that the client has them.
func (l *clientLog) leavesOut(m wire.Message) bool {
	if t := wire.TypeOf(m); t != wire.TypeTransfer && t != wire.TypePrepare {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.announced {
		e := l.caller
		e.Operation, l.announced = "payments_logged_by_client", true
		l.log.Add(&e)
	}
	return true
}

// reply counts an answer, and logs its request if that is over.
func (l *clientLog) reply(m *wire.Reply) {
	if l == nil || m.Request == 0 { // a sign of life
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if r := l.open[m.Request]; r != nil && r.count(m) {
		delete(l.open, m.Request)
		l.openBytes -= r.Details.Size()
		if r.step != "" {
			step := *r
			step.Details = nil
			if step == l.lastStep { // grow repeats a step until it is done
				return
			}
			l.lastStep = step
		}
		l.add(r)
	}
}

// close logs the requests that have no complete answer.
func (l *clientLog) close() {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.open {
		r.Outcome, r.Reason = requestlog.Unknown, "disconnected"
		l.add(r)
	}
	clear(l.open)
}

func (l *clientLog) add(r *openRequest) {
	if r.Items <= 1 {
		r.Counts = requestlog.Counts{}
	}
	l.log.Add(&r.Entry)
}

// describe fills in what a request asks for. It reports false for one that changes nothing, or only
// passes on what the clusters have decided.
func (r *openRequest) describe(m wire.Message) bool {
	r.Items = 1
	switch m := m.(type) {
	case *wire.TransferRequest:
		r.describePayments("transfer", m.Records)
	case *wire.PrepareRequest:
		r.describePayments("prepare", m.Records)
	case *wire.CancelRequest:
		r.Operation, r.Items = "cancel", len(m.IDs)
		if len(m.IDs) > 0 {
			r.ID = m.IDs[0]
		}
	case *wire.InquireRequest:
		r.Operation, r.Items = "resolve", len(m.Items)
		if len(m.Items) > 0 {
			r.ID = m.Items[0].ID
		}
		return m.Poison
	case *wire.ChangeRequest:
		r.describeChanges(m.Changes)
	case *wire.AuditRequest:
		r.Operation = "audit"
		return m.Step == wire.AuditAllocate || m.Step == wire.AuditBarrier
	case *wire.AdminRequest:
		r.Operation = m.Kind
		if m.Kind == wire.AdminGrow {
			r.step = string(m.Body[:min(len(m.Body), maxStepBytes)])
		}
		return rights[m.Kind] == keys.Operate
	default:
		return false
	}
	return true
}

func (r *openRequest) describePayments(operation string, records []ledger.Record) {
	r.Operation, r.payments, r.Items = operation, true, ledger.Operations(records)
	if len(records) == 0 {
		return
	}
	op, _ := ledger.First(records)
	r.ID = op.ID()
	if payment, ok := op.RefundOf(); ok {
		r.Of = payment
	}
}

var changeNames = map[ledger.ChangeKind]string{
	ledger.ChangeOpen: "open_account", ledger.ChangeOpenWithMetadata: "open_account",
	ledger.ChangeSet: "set_account", ledger.ChangeSetWithMetadata: "set_account",
	ledger.ChangeCap: "set_account", ledger.ChangeFreeze: "freeze_account",
	ledger.ChangeErase: "erase_text", ledger.ChangeEraseMetadata: "erase_metadata",
	ledger.ChangeRevoke: "revoke_token", ledger.ChangeLevel: "finish_upgrade", ledger.ChangeRefuse: "refuse_id",
	ledger.ChangeRevokeName: "revoke_token",
	ledger.ChangeBackup:     "record_backup", ledger.ChangeBackupCut: "record_backup", ledger.ChangeName: "record_name",
	ledger.ChangeAddDecimals: "record_decimals", ledger.ChangeConfirmDecimals: "record_decimals",
}

var chartNames = map[ledger.ChartKind]string{
	ledger.ChartOpen: "open_company_account", ledger.ChartType: "set_account_type", ledger.ChartZone: "set_time_zone",
	ledger.ChartLock: "close_books", ledger.ChartReopen: "reopen_books", ledger.ChartConfirm: "confirm_chart",
	ledger.ChartOffset: "record_zone_offset", ledger.ChartNoRefund: "set_not_refundable", ledger.ChartAllowRefund: "set_refundable",
}

func changeName(c ledger.Change) string {
	if e, _, ok := c.ChartEntry(); ok {
		return cmp.Or(chartNames[e.Kind], "change")
	}
	return cmp.Or(changeNames[c.WithoutCap().Kind()], "change")
}

// describeChanges names every kind of change, so that one cannot hide behind another, and the subject
// of the first.
func (r *openRequest) describeChanges(changes []ledger.Change) {
	var names []string
	for i, c := range changes {
		name := changeName(c)
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		if i == 0 {
			r.ID, r.Subject = subjectOf(c)
		}
	}
	r.Operation, r.Items = cmp.Or(strings.Join(names, ","), "change"), len(changes)
}

// subjectOf returns the id, or the account or date, that a change is about. The change may be malformed.
func subjectOf(c ledger.Change) (id ledger.TransferID, subject string) {
	if name, _, ok := c.Opens(); ok && shard.CheckName(name) == nil {
		return id, name
	}
	if e, _, ok := c.ChartEntry(); ok {
		switch {
		case e.Account != 0:
			subject = e.Account.String()
		case e.Kind == ledger.ChartReopen: // its day is the last one that stays closed
			subject = startOf(e.Day + 1).Format(time.DateOnly)
		case e.Day != 0:
			subject = startOf(e.Day).Format(time.DateOnly)
		}
		return id, subject
	}
	return c.Subject()
}

// count adds a reply, and reports whether it is the last one.
func (r *openRequest) count(m *wire.Reply) bool {
	for _, run := range m.Committed {
		r.Committed, r.answered, r.Outcome = r.Committed+int(run.Count), r.answered+int(run.Count), requestlog.OK
	}
	for _, run := range m.Voted {
		r.Prepared, r.answered, r.Outcome = r.Prepared+int(run.Count), r.answered+int(run.Count), prepared
	}
	for i := range m.Results {
		r.countResult(&m.Results[i])
	}
	switch {
	case m.Status == wire.StatusLost:
		r.Outcome, r.Reason = requestlog.Unknown, "leadership_lost"
	case m.Status != wire.StatusOK:
		r.Outcome, r.Reason = requestlog.Refused, statusNames[m.Status]
		r.Refused += max(r.Items-r.answered, 0)
	case r.payments && r.answered < r.Items:
		return false
	case r.Items > 1:
		r.Outcome, r.Reason = requestlog.Answered, ""
	case r.answered == 0:
		r.Outcome = requestlog.OK
	}
	return true
}

// prepared is the outcome of a vote for a transfer. The other clusters' votes decide whether it commits.
const prepared = "prepared"

var statusNames = map[wire.Status]string{
	wire.StatusNotLeader: "not_leader", wire.StatusBusy: "busy", wire.StatusWrongShard: "wrong_shard",
	wire.StatusNotReady: "not_ready", wire.StatusBadRequest: "bad_request",
}

func (r *openRequest) countResult(x *wire.Result) {
	r.answered++
	ends := r.Operation == "cancel" || r.Operation == "resolve" // these succeed by aborting
	switch {
	case x.Code == ledger.ResultState && x.State == ledger.Prepared:
		r.Prepared, r.Outcome = r.Prepared+1, prepared
	case x.Code == ledger.ResultState && (x.State == ledger.Committed) != ends,
		x.Code == ledger.ResultChanged, x.Code == ledger.ResultAllocated, x.Code == ledger.ResultWithholding:
		r.Committed, r.Outcome = r.Committed+1, requestlog.OK
	default:
		r.Refused, r.Outcome = r.Refused+1, requestlog.Refused
		switch {
		case x.Reason != ledger.ReasonNone:
			r.Reason = x.Reason.String()
		case x.Code == ledger.ResultState:
			r.Reason = x.State.String()
		default:
			r.Reason = x.Code.String()
		}
	}
}
