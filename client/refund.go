package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/refund"
)

// Refund asks to pay back all or part of a committed payment. Set exactly one of Amount, Total,
// Amounts and All. docs/guide/refunds.md, "Refunds of several parts", explains how Amount and
// Total are divided over the parts.
type Refund struct {
	ID      ID // the refund's own id, as in Transfer
	Payment ID
	// Amount is what the payment's source gets back. A source is an owner whose accounts paid more
	// than they received. Every part, such as a fee, is refunded in proportion.
	//
	// If the payment has several sources, Amount is what the first part's payer gets back, provided
	// that it is the largest source and the refund includes no parts between company accounts.
	// Otherwise the refund fails with ErrAmountAmbiguous.
	Amount Amount
	// Total is what all sources get back together. It is divided among them in proportion.
	Total Amount
	// Amounts has one amount for each part of the payment. A zero leaves that part out.
	Amounts []Amount
	All     bool // refunds what is left of every part; see CompanyParts
	Note    Note
	From    Account // as in RefundQuery

	// Owner is for programs that execute other people's requests. If it is set, the payment consists
	// only of the parts that RefundQuery.Owner selects, and Amount, Total and All apply only to the
	// parts that this owner received.
	Owner string
	// Allow, if set, is called before anything is sent with each account that may have to pay. Its
	// error is returned as it is.
	Allow func(from Account) error
	// EffectiveDate, Overdraw and Force are as in Transfer. A refund does not inherit them.
	EffectiveDate string
	Overdraw      bool
	Force         bool
	// Conditions are as in Transfer. Their owner must be in a part that the refund pays back.
	Conditions []Condition
	// CompanyParts also refunds the parts between two company accounts, and LeaveCompanyParts leaves
	// them. If the payment has such parts beside others, a caller that may refund them must set one
	// of the two, or give Amounts. Otherwise it gets ErrAmountAmbiguous.
	CompanyParts      bool
	LeaveCompanyParts bool
	// Restricted is for programs that execute the request of a caller without the right "accounts".
	// It applies the limits of the right "refund": the refund fails with ErrNeedsAccounts if no part
	// of the payment involves a customer. It also fails if it pays from a company account that is not
	// refundable, or that passed money on to a non-refundable account in this payment. A refund that
	// the bank has already accepted still gets its outcome.
	Restricted bool
}

// ErrNeedsAccounts is wrapped by the error of a refund that Refund.Restricted rules out.
var ErrNeedsAccounts = refund.ErrNeedsAccounts

// ErrNotPayee means that an owner tried to refund a part of a payment that it did not receive.
var ErrNotPayee = refund.ErrNotPayee

// Refund pays back all or part of a committed payment. The refunds of a part never add up to more
// than that part, however many run at once. A refund is a transfer with its own id: a retry gets the
// first outcome, and Result.Transfer has the parts that were paid back. A payment in several
// currencies can only be refunded whole.
//
// Errors: as those of Transfer and Refunds; ErrRefundExceeded, with what is left in
// Error.Available; ErrAmountAmbiguous; ErrNotPayee; ErrNeedsAccounts; the error of Allow.
func (c *Client) Refund(ctx context.Context, q Refund) (res Result, err error) {
	if err := q.Note.checkID(q.ID); err != nil {
		return Result{err: err}, err
	}
	start, drawn := time.Now(), q.ID.IsZero()
	if drawn {
		q.ID = NewID()
	}
	r := refundCall{c: c, q: &q, drawn: drawn}
	if err = r.run(ctx, &res); err != nil && res.Outcome == "" {
		res.Transfer = Transfer{ID: q.ID, Amount: cmp.Or(q.Amount, q.Total), Note: q.Note, EffectiveDate: q.EffectiveDate, Overdraw: q.Overdraw, Force: q.Force}
		res.Transfer.Conditions = q.Conditions
		err = failUnsent(&res, &res.Transfer, err)
		if res.Outcome == Aborted && res.Reason != ReasonIDConflict {
			res.why = err.Error()
		}
		mayTryAnother := res.Reason == ReasonNoPayment && clienthook.KeepsIDOfMissingPayment(ctx)
		if !drawn && !mayTryAnother {
			err = recordRefusal(ctx, c, &res)
		}
	}
	res.RefundOf, res.Latency = q.Payment, time.Since(start)
	err = res.checkReference(err)
	return res, err
}

// Reverse refunds what is left of a payment: it is Refund with All. A retry with the
// same id reports what the first call paid back.
//
// Errors: as those of Refund; ErrRefundExceeded if nothing is left.
func (c *Client) Reverse(ctx context.Context, q Refund) (Result, error) {
	q.All = true
	return c.Refund(ctx, q)
}

func (q *Refund) query() RefundQuery {
	return RefundQuery{Payment: q.Payment, From: q.From, Owner: q.Owner, Refund: q.ID}
}

// check validates a request without asking the bank.
func (q *Refund) check() error {
	given := 0
	for _, set := range []bool{!q.Amount.IsZero(), !q.Total.IsZero(), q.Amounts != nil, q.All} {
		if set {
			given++
		}
	}
	switch {
	case given != 1:
		return badRefund("a refund needs exactly one of a positive amount, a positive total, amounts by part, and all")
	case q.Amounts != nil && !slices.ContainsFunc(q.Amounts, func(a Amount) bool { return !a.IsZero() }):
		return badRefund("at least one of the amounts must be positive")
	case q.CompanyParts && q.LeaveCompanyParts:
		return badRefund("a refund cannot have both CompanyParts and LeaveCompanyParts")
	case q.CompanyParts && q.Owner != "":
		return badRefund("an owner cannot refund the parts between company accounts")
	}
	return q.Note.Check()
}

// These messages are the same whether the client or the bank refuses the refund.
const (
	noPaymentText     = "there is no committed payment with this id"
	notRefundableText = "holds and refunds cannot be refunded"
)

func refusedRefund(reason Reason, message string) *Error {
	return &Error{Code: CodeRefused, Phase: "route", Reason: reason, Message: message}
}

func badRefund(format string, args ...any) *Error {
	return &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf(format, args...)}
}

func errRefundsNeedUpgrade(which string) *Error {
	return badRefund("%s are possible only after an upgrade: run %s, then send the refund again; its id is still unused", which, conn.FinishUpgrade)
}
