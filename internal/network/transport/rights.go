package transport

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
	"raftbank/internal/network/keys"
	"raftbank/internal/serverapi/query"
)

// noToken is the refusal that a client without a token receives.
const noToken = "this bank requires a token: pass --token-file FILE or set RAFTBANK_TOKEN. " +
	"Create one on a machine that has bank.key: raftbank token create NAME --rights RIGHTS"

// rights maps each request to the right that it needs. A key is a wire.Type or, for the three types
// that have kinds, a wire.QueryKind, a ledger.ChangeKind or the Kind of a wire.AdminRequest. A
// request that is not listed is refused, except for a query (see rightFor).
var rights = map[any]keys.Rights{
	wire.TypeBalance:  keys.Read,
	wire.TypeStatus:   keys.Read,
	wire.TypeTransfer: keys.Transfer, // but see operationRight
	wire.TypePrepare:  keys.Transfer, // likewise
	wire.TypeFinish:   keys.Transfer,
	wire.TypeInquire:  keys.Transfer, // with poison, it can abort a transfer
	wire.TypeCancel:   keys.Transfer,
	wire.TypeAudit:    keys.Operate,
	wire.TypeTable:    keys.Read, // tables are signed, and a reader must be able to update a shard's table

	query.Statement.Number: keys.Read,
	query.Transfer.Number:  keys.Read,
	query.Events.Number:    keys.Read,
	query.Accounts.Number:  keys.Read,
	query.Holds.Number:     keys.Read,
	query.Refunds.Number:   keys.Read,
	query.HoldsFor.Number:  keys.Read,
	query.Decimals.Number:  keys.Read,
	query.Closing.Number:   keys.Operate, // may read all history since the audit
	query.Rows.Number:      keys.Operate, // the whole history, for backups

	query.AccountChanges.Number: keys.Read,
	query.Related.Number:        keys.Read,

	ledger.ChangeOpenWithMetadata: keys.Accounts,
	ledger.ChangeSetWithMetadata:  keys.Accounts,
	ledger.ChangeEraseMetadata:    keys.Accounts,

	query.Finality.Number:     keys.Read,
	query.PastAccounts.Number: keys.Read,
	query.Period.Number:       keys.Read,
	query.PastTotals.Number:   keys.Operate, // like an audit

	query.Search.Number:        keys.Read,
	query.PaymentTotals.Number: keys.Read,
	query.AccountSearch.Number: keys.Read,
	query.Ranking.Number:       keys.Read,

	query.Chart.Number:        keys.Read,
	query.TrialBalance.Number: keys.Read,
	query.Journal.Number:      keys.Read,
	query.Dated.Number:        keys.Read,
	query.Group.Number:        keys.Read,
	query.Overdrawn.Number:    keys.Read,
	query.CustomerSums.Number: keys.Read,

	ledger.ChangeChart: keys.Accounts, // but see changeRight

	ledger.ChangeCap:    keys.Accounts,
	ledger.ChangeFreeze: keys.Support, // or keys.Accounts

	ledger.ChangeRevokeRecordedName: keys.Operate,
	ledger.ChangeKeys:               keys.Operate, // but the replica refuses it from any client

	ledger.ChangeRefuse:          keys.Transfer,
	ledger.ChangeOpen:            keys.Accounts,
	ledger.ChangeSet:             keys.Accounts,
	ledger.ChangeErase:           keys.Accounts,
	ledger.ChangeAddDecimals:     keys.Accounts,
	ledger.ChangeConfirmDecimals: keys.Operate,
	ledger.ChangeRevoke:          keys.Operate,
	ledger.ChangeRevokeName:      keys.Operate,
	ledger.ChangeLevel:           keys.Operate,
	ledger.ChangeName:            keys.Operate,
	ledger.ChangeBackup:          keys.Operate,
	ledger.ChangeBackupCut:       keys.Operate,

	wire.AdminStatus:    keys.Read,
	wire.AdminDatastore: keys.Read,
	wire.AdminExplain:   keys.Read,
	wire.AdminInDoubt:   keys.Read,
	wire.AdminCheck:     keys.Read,
	wire.AdminAddresses: keys.Read,
	wire.AdminHello:     keys.Read,
	wire.AdminAbandon:   keys.Operate,
	wire.AdminReplace:   keys.Operate,
	wire.AdminGrow:      keys.Operate,
	wire.AdminScrub:     keys.Operate,
	wire.AdminRepair:    keys.Operate,
	wire.AdminTrace:     keys.Operate,
	wire.AdminFault:     keys.Operate,
}

// operationRight returns the right that op requires of a token, given the rights that the token
// holds. If that is more than keys.Transfer, the string gives the reason, for the error message.
func operationRight(held keys.Rights, op ledger.Operation) (need keys.Rights, what string) {
	terms := func(r ledger.Record) bool { return r.Terms() != ledger.Terms{} }
	_, refund := op.RefundOf()
	switch {
	case slices.ContainsFunc(op, func(r ledger.Record) bool { return r.Forced() }):
		return keys.Accounts, " with force"
	case op.Terms().Overdraw:
		return keys.Accounts, " with overdraw"
	case slices.ContainsFunc(op, terms):
		return keys.Accounts, " with an effective date"
	case op.IsCompanyRefund() && !(op.HasAnchor() && held.Allow(keys.Refund)):
		return keys.Accounts, " that refunds a part between company accounts"
	case releases(op) && held.Allow(keys.Support):
		return keys.Support, ""
	case refund && held.Allow(keys.Refund): // the leader checks its accounts; see Restrict
		return keys.Refund, ""
	case slices.ContainsFunc(op, func(r ledger.Record) bool { return r.Accounts()[0].OfBank() }): // paying from a company account creates money
		return keys.Accounts, " from a company account"
	}
	return keys.Transfer, ""
}

// releases reports whether an operation does nothing but release a hold.
func releases(op ledger.Operation) bool {
	return len(op) == 1 && ledger.TransferOf(&op[0]).Kind == ledger.KindRelease
}

// operationsRight returns the result of operationRight for the first operation that the token's
// rights do not allow. If they allow all operations, it returns one of the token's rights.
func operationsRight(held keys.Rights, records []ledger.Record) (need keys.Rights, what string) {
	need = orRefund(held, keys.Transfer)
	if held.Allow(keys.Accounts) {
		return need, ""
	}
	for len(records) > 0 {
		var op ledger.Operation
		op, records = ledger.First(records)
		need, what = operationRight(held, op)
		if !held.Allow(need) {
			return need, what
		}
	}
	return need, ""
}

// orRefund replaces a need for keys.Transfer by keys.Refund if the token has that right. The
// requests that finish, resolve and cancel transfers move no money by themselves, and a refund
// needs them too.
func orRefund(held, need keys.Rights) keys.Rights {
	if need == keys.Transfer && held.Allow(keys.Refund) {
		return keys.Refund
	}
	return need
}

// chartChanges names the changes of the chart for messages.
var chartChanges = map[ledger.ChartKind]string{
	ledger.ChartOpen:    "opening a company account",
	ledger.ChartType:    "setting an account's type",
	ledger.ChartZone:    "setting the time zone",
	ledger.ChartLock:    "closing the books",
	ledger.ChartReopen:  "reopening the books",
	ledger.ChartConfirm: "completing a change of the books",
	ledger.ChartOffset:  "closing the books",

	ledger.ChartNoRefund:    "setting an account to not refundable",
	ledger.ChartAllowRefund: "setting an account to refundable",
	ledger.ChartPayout:      "marking a payout account",
	ledger.ChartNoPayout:    "unmarking a payout account",
	ledger.ChartGroup:       "setting a group of accounts",
	ledger.ChartNoGroup:     "removing a group of accounts",
}

// changeRight returns the right that a change needs. ok is false if no right allows it.
func changeRight(c ledger.Change) (need keys.Rights, ok bool) {
	if e, _, _ := c.ChartEntry(); e.Kind == ledger.ChartReopen {
		return keys.Operate, true
	}
	need, ok = rights[c.Kind()]
	return need, ok
}

// rightFor returns the right that a request requires of a token, given the rights that the token
// holds, and the request's name for error messages. ok is false if no right allows the request.
func rightFor(held keys.Rights, m wire.Message) (need keys.Rights, what string, ok bool) {
	what = wire.TypeOf(m).String()
	switch m := m.(type) {
	case *wire.AdminRequest:
		need, ok = rights[m.Kind]
		return need, m.Kind, ok
	case *wire.QueryRequest:
		// An unknown kind is let through, so that the replica can report to a newer client that it
		// does not support the query.
		return rights[m.Kind] | keys.Read, queryName(m.Kind), true
	case *wire.ChangeRequest:
		for _, c := range m.Changes {
			one, known := changeRight(c)
			if !known {
				return 0, what, false
			}
			if e, _, _ := c.ChartEntry(); e.Kind == ledger.ChartOffset && held.Allow(keys.Operate) {
				one = keys.Operate // finishing an upgrade records the time zone's offsets for closed periods
			}
			if one == keys.Support && held.Allow(keys.Accounts) {
				one = keys.Accounts
			}
			// A request may carry several chart entries, including earlier ones that the cluster
			// lacks. Name the entry that the token may not make. Refusal reports only the highest
			// right that is needed, and a reopening needs the highest, so no later entry replaces
			// its name.
			if e, _, ok := c.ChartEntry(); ok && !held.Allow(one) && what != chartChanges[ledger.ChartReopen] {
				what = cmp.Or(chartChanges[e.Kind], what)
			}
			need |= orRefund(held, one)
		}
		return need, what, need != 0
	case *wire.TransferRequest:
		need, detail := operationsRight(held, m.Records)
		return need, what + detail, true
	case *wire.PrepareRequest:
		need, detail := operationsRight(held, m.Records)
		return need, what + detail, true
	}
	need, ok = rights[wire.TypeOf(m)]
	return orRefund(held, need), what, ok
}

// Restrict marks the payments of a token that may debit company accounts only through refunds. The
// replica completes the check, because only it knows which company accounts are refundable. It also
// marks the lookups of a token that cannot pay.
func Restrict(held keys.Rights, m wire.Message) {
	restricted := held.Allow(keys.Refund) && !held.Allow(keys.Accounts)
	switch m := m.(type) {
	case *wire.TransferRequest:
		m.Restricted = restricted
	case *wire.PrepareRequest:
		m.Restricted = restricted
	case *wire.StatusRequest:
		m.ReadOnly = !held.Allow(orRefund(held, keys.Transfer))
	}
}

// queryName returns a query's name for error messages. Only queries that need more than keys.Read
// can be refused, so only they have names.
func queryName(kind wire.QueryKind) string {
	switch kind {
	case query.Closing.Number:
		return "closing"
	case query.PastTotals.Number:
		return "audit"
	case query.Rows.Number:
		return "rows"
	}
	return "query"
}

// Refusal returns the reason why the token with the given name and rights may not send m, or "" if
// it may. Clients call it too, to avoid sending a request that would be refused.
func Refusal(name string, held keys.Rights, m wire.Message) string {
	need, what, ok := rightFor(held, m)
	switch {
	case !ok:
		return fmt.Sprintf("no right allows a %q request", what)
	case !held.Allow(need):
		names := need.Names()
		right := names[len(names)-1]
		return fmt.Sprintf("token %s has the rights %s, but %q requires %s%s%s", name, held, what, right, adviceOnRights, held|need)
	}
	return ""
}

// forbiddenReply returns the reply to a request that a token may not send, or nil.
func forbiddenReply(t *keys.Token, m wire.Message) *wire.Reply {
	why := RefusalOf(t, m)
	if why == "" {
		return nil
	}
	reply := &wire.Reply{Request: wire.HeaderOf(m).Request, Status: wire.StatusBadRequest, Text: why}
	if _, _, known := rightFor(t.Rights, m); known { // no right would help with a later release's request
		reply.Code = wire.CodeMissingRight
	}
	return reply
}

// RefusalOf is Refusal for a whole token. It does not advise more rights for a token with limits,
// because the new token would lose them.
func RefusalOf(t *keys.Token, m wire.Message) string {
	why := Refusal(t.Name, t.Rights, m)
	if why == "" || t.Owner == "" && t.PaysFrom == "" {
		return why
	}
	why, _, _ = strings.Cut(why, adviceOnRights)
	if t.Owner != "" {
		return why + ". A token with an owner works only with the HTTP API"
	}
	return why + ". This token pays only through the HTTP API and the console"
}

const adviceOnRights = ". Create a new token on a machine that has bank.key: raftbank token create NAME --rights "

// authenticate verifies a client's token. In an open bank it returns nil, nil.
func (s *Server) authenticate(h *wire.Hello) (*keys.Token, error) {
	switch {
	case s.o.Authority == nil:
		return nil, nil
	case h.Token == "":
		return nil, fmt.Errorf("%s", noToken)
	}
	t, err := s.o.Authority.Check(h.Token, time.Now())
	if err != nil {
		return nil, err
	}
	if err := s.revocations().Check(t); err != nil {
		return nil, err
	}
	if t.Owner != "" {
		return nil, fmt.Errorf("token %s is restricted to the accounts of %s: it works only with the HTTP API, not on a server's port", t.Name, t.Owner)
	}
	return t, nil
}
