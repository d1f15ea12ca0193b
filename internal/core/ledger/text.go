package ledger

import (
	"slices"
	"strconv"
)

// reasonNames holds the stable text forms, by Reason.
var reasonNames = [...]string{
	ReasonNone:              "none",
	ReasonInsufficientFunds: "insufficient_funds",
	ReasonNoAccount:         "no_account",
	ReasonSameAccount:       "same_account",
	ReasonBadAmount:         "bad_amount",
	ReasonOverflow:          "overflow",
	ReasonAccountClosed:     "account_closed",
	ReasonIDConflict:        "id_conflict",
	ReasonCancelled:         "cancelled",
	ReasonTimedOut:          "timed_out",
	ReasonBadCurrency:       "bad_currency",
	ReasonBadFlags:          "bad_flags",
	ReasonBadID:             "bad_id",
	ReasonFull:              "full",
	ReasonNoDebits:          "no_debits",
	ReasonNoCredits:         "no_credits",
	ReasonBadParts:          "bad_parts",
	ReasonTooManyShards:     "too_many_shards",
	ReasonPayersApart:       "payers_apart",
	ReasonNoHold:            "no_hold",
	ReasonHoldExceeded:      "hold_exceeded",
	ReasonBadName:           "bad_name",
	ReasonSettings:          "other_settings",
	ReasonNotEmpty:          "not_empty",
	ReasonRestored:          "restored",
	ReasonNoPayment:         "no_payment",
	ReasonNotRefundable:     "not_refundable",
	ReasonBadRefund:         "bad_refund",
	ReasonPartialExchange:   "partial_exchange",
	ReasonRefundExceeded:    "refund_exceeded",
	ReasonTooManyRefunds:    "too_many_refunds",
	ReasonMoved:             "moved",
	ReasonPeriodLocked:      "period_locked",
	ReasonMaxBalance:        "max_balance",
	ReasonConditionFailed:   "condition_failed",
}

// String returns the stable text form, for example "insufficient_funds"; "none" for ReasonNone.
func (r Reason) String() string {
	if int(r) < len(reasonNames) {
		return reasonNames[r]
	}
	return "reason_" + strconv.Itoa(int(r))
}

var accountStateNames = [...]string{
	AccountOpen: "open", AccountNoDebits: "no_debits", AccountNoCredits: "no_credits", AccountFrozen: "frozen", AccountClosed: "closed",
}

// AccountStateName returns the public name of an account's state, or "" if the state is unknown.
func AccountStateName(s AccountState) string {
	if !s.Known() {
		return ""
	}
	return accountStateNames[s]
}

// ParseAccountState is the inverse of AccountStateName.
func ParseAccountState(name string) (s AccountState, ok bool) {
	i := slices.Index(accountStateNames[:], name)
	if i < 0 || name == "" {
		return 0, false
	}
	return AccountState(i), true
}

var stateNames = [...]string{None: "none", Prepared: "prepared", Committed: "committed", Aborted: "aborted"}

// String returns "none", "prepared", "committed" or "aborted".
func (s TransferState) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return "state_" + strconv.Itoa(int(s))
}

var rowKindNames = [...]string{
	RowGenesis: "genesis", RowIntra: "intra", RowPrepare: "prepare",
	RowCommit: "commit", RowAbort: "abort", RowTombstone: "tombstone",
	RowHold: "hold", RowHoldEnd: "hold-end", RowOpen: "open", RowSet: "set", RowErase: "erase",
	RowExtend: "hold-extend", RowSplit: "split", RowHandover: "handover", RowMoved: "moved",
	RowName: "name", RowAncestor: "ancestor", RowChart: "chart", RowAdjust: "hold-adjust", RowResize: "hold-resize", RowHoldLowered: "hold-lowered",
	RowActor: "actor", RowRevoke: "revoke",
}

// String returns the kind as PrintDatastore shows it, for example "prepare".
func (k RowKind) String() string {
	if k != 0 && int(k) < len(rowKindNames) {
		return rowKindNames[k]
	}
	return "kind_" + strconv.Itoa(int(k))
}

var factNames = [...]string{FactNone: "none", FactYes: "yes", FactAborted: "aborted", FactCommitted: "committed", FactNumber: "number"}

// String returns "none", "yes", "aborted", "committed" or "number".
func (f Fact) String() string {
	if int(f) < len(factNames) {
		return factNames[f]
	}
	return "fact_" + strconv.Itoa(int(f))
}

var codeNames = [...]string{
	ResultState: "state", ResultDefer: "defer", ResultConflict: "conflict",
	ResultUnknownHere: "unknown_here", ResultNoEffect: "no_effect",
	ResultAllocated: "allocated", ResultWithholding: "withholding", ResultReleased: "released", ResultVoid: "void", ResultGreeted: "greeted", ResultChanged: "changed",
	ResultWrongShard: "wrong_shard", ResultStale: "stale",
}

// String returns a short word for logs and test scripts, for example "defer".
func (c ResultCode) String() string {
	if int(c) < len(codeNames) {
		return codeNames[c]
	}
	return "code_" + strconv.Itoa(int(c))
}

var commandNames = [...]string{
	CmdGenesis: "genesis", CmdTransfer: "transfer", CmdPrepare: "prepare",
	CmdFinish: "finish", CmdFinishVotes: "finish-votes", CmdPoison: "poison", CmdCancel: "cancel",
	CmdBarrier: "barrier", CmdVoid: "void", CmdRelease: "release", CmdAllocate: "allocate", CmdGreet: "greet", CmdChange: "change",
	CmdPlacement: "placement",
}

// String returns the kind's name, for example "prepare".
func (k CommandKind) String() string {
	if k != 0 && int(k) < len(commandNames) {
		return commandNames[k]
	}
	return "command_" + strconv.Itoa(int(k))
}
