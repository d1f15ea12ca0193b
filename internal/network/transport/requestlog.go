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

// These limits bound the number of a connection's requests that wait for a reply before they are
// logged, and the size of their details. A request beyond them is logged at once, with an unknown
// outcome.
const (
	maxUnanswered      = 1 << 14
	maxUnansweredBytes = 64 << 20
)

// maxStepBytes is how much of a wire.AdminGrow request is kept in order to recognize a repeated
// step.
const maxStepBytes = 256

// A clientLog writes the request log's entries for one client connection. It logs each request that
// changes the bank when its last reply is sent. The goroutine that sends replies only counts
// results. Describing the request is left to the connection's goroutine, and writing to that of the
// log. A nil clientLog logs nothing.
type clientLog struct {
	log    *requestlog.Log
	caller requestlog.Entry // the fields that all entries of this connection share
	// delegated is set if the client keeps a request log of its own callers. Its payments are then
	// not logged here.
	delegated bool

	mu sync.Mutex
	// guarded by mu
	open      map[uint64]*openRequest // unanswered requests, by request number
	openBytes int                     // total size of their details
	announced bool                    // an entry has recorded that this client's payments are omitted
	lastStep  openRequest             // the last step of a split that was logged
}

// An openRequest is the log entry of a request whose replies are still being counted.
type openRequest struct {
	requestlog.Entry
	answered int    // items that have a result so far
	step     string // for a step of a split, the start of the request's body
}

// newClientLog returns nil if the server has no request log. Any client can claim to log its own
// callers, so a protected bank accepts that claim only from a token with the rights accounts and
// operate.
func newClientLog(log *requestlog.Log, remote string, h *wire.Hello, token *keys.Token) *clientLog {
	if log == nil {
		return nil
	}
	l := &clientLog{log: log, caller: requestlog.Entry{Remote: remote}, delegated: h.LogsCallers, open: map[uint64]*openRequest{}}
	if token != nil {
		l.caller.Token = token.Name
		l.delegated = l.delegated && token.Rights.Allow(keys.Accounts) && token.Rights.Allow(keys.Operate)
	}
	return l
}

// forbidden logs a request that was refused because the token lacks the right.
func (l *clientLog) forbidden(m wire.Message) {
	if l == nil {
		return
	}
	if r := (openRequest{Entry: l.caller}); r.describe(m) {
		r.Outcome = requestlog.Refused
		r.Reason = "forbidden"
		r.Refused = r.Items
		r.Details = detailsOf(l.log, m)
		l.add(&r)
	}
}

// request records a request. It must be called before the request is passed to the Handler.
func (l *clientLog) request(m wire.Message) {
	if l == nil || l.delegated && l.skipPayment(m) {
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

// skipPayment reports whether m is a payment, which is not logged for a delegated client. On the
// first payment it logs an entry that points to the client's own log.
func (l *clientLog) skipPayment(m wire.Message) bool {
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

// reply counts the results in a reply, and logs the request if this is its last reply.
func (l *clientLog) reply(m *wire.Reply) {
	if l == nil || m.Request == 0 { // 0: a heartbeat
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

// close logs all requests that are not fully answered, with an unknown outcome.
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

// describe fills in the operation and subject of a request. It returns false if the request is not
// logged, because it changes nothing or only passes on a decision that the clusters have made.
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
	r.Operation = operation
	r.Payments = true
	r.Items = ledger.Operations(records)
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
	ledger.ChangeRevokeName: "revoke_token", ledger.ChangeRevokeRecordedName: "revoke_token", ledger.ChangeKeys: "record_keys",
	ledger.ChangeBackup: "record_backup", ledger.ChangeBackupCut: "record_backup", ledger.ChangeName: "record_name",
	ledger.ChangeAddDecimals: "record_decimals", ledger.ChangeConfirmDecimals: "record_decimals",
}

var chartNames = map[ledger.ChartKind]string{
	ledger.ChartOpen: "open_company_account", ledger.ChartType: "set_account_type", ledger.ChartZone: "set_time_zone",
	ledger.ChartLock: "close_books", ledger.ChartReopen: "reopen_books", ledger.ChartConfirm: "confirm_chart",
	ledger.ChartOffset: "record_zone_offset", ledger.ChartNoRefund: "set_not_refundable", ledger.ChartAllowRefund: "set_refundable",
	ledger.ChartPayout: "set_payout", ledger.ChartNoPayout: "set_not_payout", ledger.ChartGroup: "set_group", ledger.ChartNoGroup: "remove_group",
}

func changeName(c ledger.Change) string {
	if e, _, ok := c.ChartEntry(); ok {
		return cmp.Or(chartNames[e.Kind], "change")
	}
	return cmp.Or(changeNames[c.WithoutCap().Kind()], "change")
}

// describeChanges records every kind of change in the request, so that one change cannot hide
// behind another. It records the subject of only the first change.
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

// count adds the results of a reply to the entry, and reports whether it was the request's last
// reply.
func (r *openRequest) count(m *wire.Reply) bool {
	for _, run := range m.Committed {
		r.Committed += int(run.Count)
		r.answered += int(run.Count)
		r.Outcome = requestlog.OK
	}
	for _, run := range m.Voted {
		r.Prepared += int(run.Count)
		r.answered += int(run.Count)
		r.Outcome = requestlog.Prepared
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
	case r.Payments && r.answered < r.Items: // their results may arrive in several replies
		return false
	case r.Items > 1:
		r.Outcome, r.Reason = requestlog.Answered, ""
	case r.answered == 0:
		r.Outcome = requestlog.OK
	}
	return true
}

var statusNames = map[wire.Status]string{
	wire.StatusNotLeader: "not_leader", wire.StatusBusy: "busy", wire.StatusWrongShard: "wrong_shard",
	wire.StatusNotReady: "not_ready", wire.StatusBadRequest: "bad_request",
}

func (r *openRequest) countResult(x *wire.Result) {
	r.answered++
	ends := r.Operation == "cancel" || r.Operation == "resolve" // these succeed by aborting
	switch {
	case x.Code == ledger.ResultState && x.State == ledger.Prepared:
		r.Prepared, r.Outcome = r.Prepared+1, requestlog.Prepared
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
